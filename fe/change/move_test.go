package change

import (
	"context"
	"fmt"
	"testing"

	"dorisgo/meta"
)

// AUTO_INCREMENT may have given a new key to a row that no read shows yet.
func TestAMoveWaitsForAutomaticIDs(t *testing.T) {
	w := newWorld(t, "v INT")
	w.tables["t"].Columns[0].AutoIncrement = true
	w.tables["t"].Indexes = []meta.Index{{Kind: meta.PrimaryKey, Columns: []string{"k"}}}
	w.env.AwaitIDs = func(_ context.Context, _ *meta.Table, lowest, highest int64) error {
		return fmt.Errorf("%d to %d", lowest, highest)
	}
	u := w.update("UPDATE t SET k = k + 1")
	before, after := w.values("t", "(1, 0), (5, 0), (9, 0)"), w.values("t", "(2, 0), (6, 0), (9, 1)")
	keys := u.newKeys()
	var saw, next []row
	for i := range before.Rows() {
		keys.add(row{before, i}, u.keyCols)
		saw, next = append(saw, row{before, i}), append(next, row{after, i})
	}
	if _, err := u.move(t.Context(), w, keys, saw, next); fmt.Sprint(err) != "2 to 6" {
		t.Errorf("got %v, want a wait for the ids from 2 to 6", err)
	}
}
