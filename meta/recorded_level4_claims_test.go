package meta

import (
	"slices"
	"testing"
)

var claimSamples = []Command{&ClaimNames{TableID: 1, Sent: "a.b", Columns: []Claim{{Sent: "V", Tag: true, Name: "v", ColumnID: 2}}}}

// walkClaims has rivals ask for a table and a column, before and after both are renamed.
func walkClaims(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.tables[0]
	column := w.s.Table(id).Columns[0].Name
	claim := func(sent, wantTable, wantColumn string, tag bool) {
		t.Helper()
		w.send(&ClaimNames{TableID: id, Sent: sent, Columns: []Claim{{Sent: "none", Name: "none"}, {Sent: sent, Tag: tag, Name: column}}})
		got := w.s.Table(id)
		want := []Claim{{Sent: wantColumn, Name: column, ColumnID: got.Columns[0].UniqueID}}
		if got.ClaimedBy() != wantTable || !slices.Equal(got.ColumnClaims, want) {
			t.Errorf("after %s: %+v and %+v, want %s and %+v", sent, got.Claim, got.ColumnClaims, wantTable, want)
		}
	}
	claim("first", "first", "first", false)
	claim("first", "first", "first", true)
	claim("second", "first", "first", false)
	w.send(&RenameTables{Renames: []Rename{{"d", "p", "q"}}})
	claim("second", "second", "first", false)
	w.send(&AlterTableProps{TableID: id, Props: Properties{ReplicationNum: 1, LightSchemaChange: true}})
	def := *w.s.Table(id)
	def.Columns, column = slices.Clone(def.Columns), "renamed"
	def.Columns[0].Name = column
	w.send(&AlterTable{Table: &def})
	claim("second", "second", "second", false)
	return w.log
}

func TestFirstClaimWins(t *testing.T) { walkClaims(t) }
