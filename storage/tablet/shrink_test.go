package tablet

import (
	"testing"

	"dorisgo/block"
	"dorisgo/storage/rowset"
)

// What a backend could not shrink, as on a full disk, must not count against a table.
func TestContents(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(second *Rowset)
		want Contents
	}{
		"two files":             {func(*Rowset) {}, Contents{Bytes: 2000, MostBytes: 2000, HasRows: true}},
		"unflushed":             {func(rs *Rowset) { rs.Kind = rowset.Inline }, Contents{Bytes: 1000, MostBytes: 1000 + 1<<30, HasRows: true}},
		"being merged":          {func(rs *Rowset) { rs.Merging = true }, Contents{Bytes: 1000, MostBytes: 2000, HasRows: true}},
		"not visible":           {func(rs *Rowset) { rs.Start, rs.End = 4, 4 }, Contents{Bytes: 1000, MostBytes: 1000, HasRows: true}},
		"many dead rows":        {func(rs *Rowset) { rs.Dead = 10 }, Contents{Bytes: 1000, MostBytes: 2000, HasRows: true}},
		"few dead rows":         {func(rs *Rowset) { rs.Dead = 9 }, Contents{Bytes: 1991, MostBytes: 2000, HasRows: true}},
		"grown by its flush":    {func(rs *Rowset) { rs.Bytes = 50 }, Contents{Bytes: 1050, MostBytes: 2000, HasRows: true}},
		"cold":                  {func(rs *Rowset) { rs.Object = &rowset.Object{Bytes: 5000} }, Contents{Bytes: 1000, MostBytes: 2000, HasRows: true, Cold: true}},
		"a DELETE":              {func(rs *Rowset) { rs.Rows, rs.Delete = 0, block.Predicate{{}} }, Contents{MostBytes: 1000}},
		"grown by a compaction": {func(rs *Rowset) { rs.Grown = 300 }, Contents{Bytes: 1700, Grown: 300, MostBytes: 1700, HasRows: true}},
	} {
		var g Graph
		for v := int64(2); v <= 3; v++ {
			g.live = append(g.live, &Rowset{Record: rowset.Record{Meta: rowset.Meta{Rows: 1000, Bytes: 1 << 30}, Kind: rowset.File, FileBytes: 1000, Start: v, End: v}})
		}
		c.edit(g.live[1])
		if got := g.Contents(CompactPolicy{UpTo: 3}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
