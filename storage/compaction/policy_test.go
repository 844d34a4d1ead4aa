package compaction

import (
	"testing"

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
