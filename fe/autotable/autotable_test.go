package autotable

import (
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// A refusal would make the sender drop rows that the table takes a moment later.
func TestNewColumnWaitsForARewrite(t *testing.T) {
	table := &meta.Table{Columns: []meta.Column{{Name: "old"}}, Props: meta.Properties{LightSchemaChange: true}, Rewrite: &meta.Rewrite{}}
	for column, busy := range map[string]bool{"old": false, "new": true} {
		r := &fepb.EnsureTableRequest{Columns: []*fepb.WantedColumn{{Name: column, Type: "DOUBLE"}}}
		if p := planColumns(table, r, Limits{MaxColumns: 2}); p.busy != busy || p.refusal != "" || p.statements != nil {
			t.Errorf("column %s: %+v", column, p)
		}
	}
}
