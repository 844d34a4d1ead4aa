package exec

import (
	"runtime"
	"testing"

	"dorisgo/block"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
	"dorisgo/value/domain"
)

func TestProfileCountsWhatIsRead(t *testing.T) {
	const group = 122_880
	b, cols := newBoxes(t, 1, 4)[0], []value.Column{id1}
	ids := block.New(value.Types(cols))
	for i := range int64(3*group + 1000) {
		ids.Col(0).AppendInt64(i)
		ids.EndRow()
	}
	b.load(101, cols, ids.Slice(0, 3*group))
	b.load(101, cols, ids.Slice(3*group, ids.Rows()))
	first := []*bepb.ColumnDomain{schema.SetToPB(0, domain.Compared(id1.Type, domain.Less, ids.Col(0).Raw(5)))}
	for _, tc := range []struct {
		sql                              string
		domains                          []*bepb.ColumnDomain
		rows, groups, files, engineFiles int64
	}{
		{"SELECT sum(id) FROM t", nil, 3*group + 1000, 4, 2, 2},
		{"SELECT sum(id) FROM t WHERE id < 5", first, group, 1, 1, 0},
		{"SELECT sum(id) FROM t WHERE id < 5", nil, group, 1, 1, 2},
		{"SELECT sum(id) FROM t WHERE id < 0", nil, 0, 0, 0, 2},
		{"SELECT id FROM t LIMIT 1", nil, group, 1, 1, 2},
	} {
		if runtime.GOOS != "linux" && tc.engineFiles > 0 {
			tc.rows, tc.groups, tc.files = int64(ids.Rows()), 4, 2
		}
		in := table("t", columnsPB(cols...), b.on(101))
		in.Domains = tc.domains
		var p *bepb.FragmentProfile
		err := b.Query(t.Context(), &bepb.QueryRequest{Sql: tc.sql, Profile: true, Tables: []*bepb.QueryTable{in}}, func(c *bepb.QueryChunk) error {
			if c.Profiles != nil {
				p = c.Profiles[0]
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		got := [...]int64{p.RowsRead, p.RowGroups, p.RowGroupsSkipped, p.Files, p.FilesSkipped, p.EngineFiles, p.Partitions, min(p.BytesRead, 1)}
		if some := min(tc.rows, 1); got != [...]int64{tc.rows, tc.groups, 4 - tc.groups, tc.files, 2 - tc.files, tc.engineFiles, some, some} {
			t.Errorf("%s: %v", tc.sql, p)
		}
	}
}
