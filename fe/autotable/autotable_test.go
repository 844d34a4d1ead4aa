package autotable

import (
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Backends of an older release would find other words, and could not read split files.
func TestNewTableOfLogsWaitsForTheLevel(t *testing.T) {
	r := &fepb.EnsureTableRequest{Db: "d", Table: "t", KeyColumns: 1, Time: "time", Searched: "message", Columns: []*fepb.WantedColumn{{Name: "time", Type: "DATETIME"}}}
	for level, want := range map[uint32]bool{4: false, 5: true} {
		statement := createTable(r, nil, level)
		for _, property := range []string{"'ansi_escapes' = 'ignore'", "'split_variants' = 'true'"} {
			if strings.Contains(statement, property) != want {
				t.Errorf("%s at level %d: %s", property, level, statement)
			}
		}
	}
}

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
