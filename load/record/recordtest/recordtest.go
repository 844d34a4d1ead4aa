// Package recordtest shows and checks batches in the tests of decoders.
package recordtest

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// New returns a batch that may take any amount of memory.
func New(body string) *record.Batch {
	return record.NewBatch([]byte(body), func(int) error { return nil })
}

// Rows are a batch's rows as text: the table and name=value for each value, or the table, "bad:"
// and the reason. It checks what every batch promises.
func Rows(t testing.TB, b *record.Batch) (rows []string) {
	t.Helper()
	for i := range b.Rows {
		r := &b.Rows[i]
		text := "?"
		if r.Table != nil {
			text = r.Table.Name
		}
		if r.Reason != "" {
			text += " bad: " + r.Reason
		}
		for _, v := range b.Values(r) {
			text += fmt.Sprintf(" %s=%s", r.Table.Columns[v.Column].Name, b.Bytes(v.Text))
		}
		if b.Bytes(r.Source) == nil || !utf8.ValidString(r.Reason) || (r.Reason == "") == (len(b.Values(r)) == 0) {
			t.Errorf("row %d is malformed: %q", i, text)
		}
		rows = append(rows, text)
	}
	for _, table := range b.Tables {
		seen := map[string]bool{}
		for _, name := range table.Bind(&meta.Table{}).Names {
			if ddl.CheckTableName(table.Name) != nil || ddl.CheckNewColumnName(name) != nil || seen[strings.ToLower(name)] {
				t.Errorf("table %q with column %q cannot be created", table.Name, name)
			}
			seen[strings.ToLower(name)] = true
		}
	}
	return rows
}
