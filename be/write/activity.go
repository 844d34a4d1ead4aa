package write

import (
	"time"

	"dorisgo/internal/pulse"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// tableSeconds is for how many seconds Activity reports the loads of each table separately.
const tableSeconds = 30

// Count adds a load that has not passed through the Service to what Activity reports.
func (s *Service) Count(db, table string, start time.Time, rows int64, stored bool) {
	if t := s.w.Tables.Find(db, table); t != nil {
		s.w.Pulse.Add(t.ID, start, rows, stored)
	} else if !stored {
		s.w.Pulse.Add(pulse.NoTable, start, 0, false)
	}
}

// Activity returns what the web page shows of some tables. Times are relative to now, so that the clocks of the nodes
// need not agree.
func (s *Service) Activity(tableIDs []int64) (tables []*bepb.TableActivity, seconds []*bepb.LoadSecond) {
	loads := make(map[int64][]int64, len(tableIDs))
	for _, id := range tableIDs {
		loads[id] = nil
	}
	sums := make([]pulse.Second, pulse.Window)
	s.w.Pulse.Each(func(id int64, age int, s *pulse.Second) {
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
		seconds = append(seconds, &bepb.LoadSecond{Loads: s.Loads, Failed: s.Failed, Rows: s.Rows, Latencies: s.Latencies[:], Commits: s.Commits, DelayUs: s.DelayUs})
	}
	groups := s.w.Groups.Stats()
	for _, id := range tableIDs {
		s := groups[id]
		if loads[id] == nil && len(s.Open) == 0 && s.Waiting == 0 {
			continue
		}
		t := &bepb.TableActivity{TableId: id, Loads: loads[id], WaitingWals: int64(s.Waiting)}
		if s.Waiting > 0 && s.LastError != nil {
			t.Problem = peer.Clip(s.LastError.Error())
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
