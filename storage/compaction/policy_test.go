package compaction

import (
	"testing"
	"time"

	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

func TestAnAddedUnionBoundsMerges(t *testing.T) {
	policy, g := Policy{GroupBytes: 2 << 20}, new(tablet.Graph)
	var columns []value.Column
	for i, added := range []value.Aggregation{value.Sum, value.BitmapUnion} {
		columns = append(columns, value.Column{UniqueID: int32(i), Aggregation: added})
		rs := &tablet.Rowset{Record: rowset.Record{Kind: rowset.File, Start: int64(i + 1), End: int64(i + 1)}}
		rs.ID[0], rs.Columns = byte(i+1), columns
		if err := g.Add(rs); err != nil {
			t.Fatal(err)
		}
		if most := policy.BySize(g).MaxBytes; (most < rowfile.MaxUnionBytes(policy.GroupBytes)) != added.Unites() {
			t.Errorf("with a column of %v, a merge may have %d bytes", added, most)
		}
	}
}

func TestUnionsBoundTheMergesOfATimeSeries(t *testing.T) {
	policy, series := Policy{GroupBytes: 2 << 20, MaxRowsets: 1000}, TimeSeries{GoalBytes: 1 << 30, FileCount: 10}
	for _, c := range []struct {
		how   value.Aggregation
		bytes int64
		files int
	}{{value.Sum, 10 << 20, 10}, {value.BitmapUnion, 1 << 20, 10}, {value.BitmapUnion, 10 << 20, 3}, {value.BitmapUnion, 40 << 20, 0}} {
		g := new(tablet.Graph)
		for i := range int64(12) {
			rs := &tablet.Rowset{Record: rowset.Record{Kind: rowset.File, FileBytes: 1000, Start: i + 1, End: i + 1}}
			rs.Meta = rowset.Meta{ID: rowset.ID{byte(i + 1)}, Bytes: c.bytes, Columns: []value.Column{{Aggregation: c.how}}}
			if err := g.Add(rs); err != nil {
				t.Fatal(err)
			}
		}
		if run := policy.SeriesRun(g, series, policy.BySize(g), time.Unix(1, 0), new(time.Time)); len(run) != c.files {
			t.Errorf("%+v: %d files are merged", c, len(run))
		}
	}
}
