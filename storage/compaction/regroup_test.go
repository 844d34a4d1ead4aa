package compaction

import (
	"encoding/binary"
	"testing"
	"time"

	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// TestRegroupBounds: files stay few and rows are regrouped few times, at any rate, and loads are not slowed.
func TestRegroupBounds(t *testing.T) {
	for name, c := range map[string]struct {
		rows     int64
		every    time.Duration
		read     bool
		regroups float64
		files    int
	}{
		"a backfill":        {10000, 50 * time.Millisecond, false, 1.05, 120},
		"under a dashboard": {40000, time.Second, true, 2.1, 30},
		"a trickle":         {256, time.Minute, true, 4, 20},
		"large loads":       {2 << 20, time.Second, false, 1, 60},
	} {
		const loads = 600
		policy, g := Policy{MinFiles: 8, GroupBytes: 16 << 20}, new(tablet.Graph)
		var ids, regrouped int64
		file := func(rows, start, end int64) *tablet.Rowset {
			rs := &tablet.Rowset{Record: rowset.Record{Meta: rowset.Meta{Rows: rows, Bytes: 200 * rows}, Kind: rowset.File, Start: start, End: end}}
			ids++
			binary.PutVarint(rs.ID[:], ids)
			return rs
		}
		now := time.Unix(1e9, 0)
		merged := now
		for version := int64(1); version <= loads; version++ {
			now = now.Add(c.every)
			if err := g.Add(file(c.rows, version, version)); err != nil {
				t.Fatal(err)
			}
			p := policy.ForSeries(g)
			p.UpTo = version
			for {
				run, urgent := policy.RegroupRun(g, p)
				if run == nil || !urgent && now.Before(RegroupAt(merged, now, c.read)) {
					break
				}
				rows := int64(0)
				for _, rs := range run {
					rows += rs.Rows
					if policy.open(rs) {
						regrouped += rs.Rows
					}
				}
				out := file(rows, run[0].Start, run[len(run)-1].End)
				out.Merges, merged = 1, now
				g.Replace(run, out, 1)
			}
			if g.Len() > c.files || policy.RegroupBacklog(g) > 0 {
				t.Fatalf("%s: %d files and a backlog of %d after %d loads", name, g.Len(), policy.RegroupBacklog(g), version)
			}
		}
		if times := float64(regrouped) / float64(loads*c.rows); times < 0.8 || times > c.regroups {
			t.Errorf("%s: a row was regrouped %.2f times, want at most %.2f", name, times, c.regroups)
		}
	}
}
