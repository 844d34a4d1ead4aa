package be

import (
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/internal/pulse"
	"dorisgo/rpc/bepb"
)

// tableSeconds is for how many seconds each table's loads are told apart.
const tableSeconds = 30

func (n *Node) countStreamLoad(f *behttp.Finished) {
	if db, ok := n.Catalog.Database(f.DB); ok {
		if t, ok := n.Catalog.Table(db.ID, f.Table); ok {
			n.loads.pulse.Add(t.ID, f.Start, f.Counts.Loaded, f.Stored())
		}
	}
}

// activity is what the web page shows of some tables. Times are relative to now, so that
// the clocks of nodes need not agree.
func (n *Node) activity(tableIDs []int64) (tables []*bepb.TableActivity, seconds []*bepb.LoadSecond) {
	loads := make(map[int64][]int64, len(tableIDs))
	for _, id := range tableIDs {
		loads[id] = nil
	}
	sums := make([]pulse.Second, pulse.Window)
	n.loads.pulse.Each(func(id int64, age int, s *pulse.Second) {
		if _, asked := loads[id]; !asked {
			return
		}
		sums[age].Add(s)
		if age < tableSeconds {
			if loads[id] == nil {
				loads[id] = make([]int64, tableSeconds)
			}
			loads[id][age] = s.Loads
		}
	})
	for _, s := range sums {
		seconds = append(seconds, &bepb.LoadSecond{Loads: s.Loads, Failed: s.Failed, Rows: s.Rows, Latencies: s.Latencies[:]})
	}
	groups := n.Groups.Stats()
	for _, id := range tableIDs {
		s := groups[id]
		if loads[id] == nil && len(s.Open) == 0 && s.Waiting == 0 {
			continue
		}
		t := &bepb.TableActivity{TableId: id, Loads: loads[id], WaitingWals: int64(s.Waiting)}
		if s.Waiting > 0 && s.LastError != nil {
			t.Problem = cut(s.LastError.Error())
		}
		for _, g := range s.Open {
			t.Groups = append(t.Groups, &bepb.OpenGroup{
				Async: g.Async, Loads: int64(g.Loads), Rows: g.Rows, Bytes: g.Bytes, MaxBytes: g.MaxBytes,
				AgeMs: time.Since(g.First).Milliseconds(), SealInMs: max(time.Until(g.Due).Milliseconds(), 0),
			})
		}
		tables = append(tables, t)
	}
	return tables, seconds
}
