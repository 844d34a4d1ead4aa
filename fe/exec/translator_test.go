package exec

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dorisgo/sql/translate"
)

// TestLongQueriesWait: what is made of a long query takes much memory on the way, so
// only some are translated at a time. Short ones pass them.
func TestLongQueriesWait(t *testing.T) {
	w, _ := start(t)
	tl := &translator{caller: w.server.newCaller("root", "")}
	env := &translate.Env{Now: time.Now()}
	long := []byte("SELECT '" + strings.Repeat("x", longQuery) + "'")
	if _, err := tl.translate(t.Context(), long, nil, env); err != nil {
		t.Fatal(err)
	}
	for range maxLongQueries {
		if _, err := w.server.long.Enter(tl.asUser(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := tl.translate(ctx, long, nil, env); !errors.Is(err, context.Canceled) {
		t.Errorf("a long query among others: %v", err)
	}
	if _, err := tl.translate(t.Context(), []byte("SELECT 1"), nil, env); err != nil {
		t.Errorf("a short query: %v", err)
	}
	other := &translator{caller: w.server.newCaller("admin", "")}
	if _, err := other.translate(t.Context(), long, nil, env); err != nil {
		t.Errorf("another user's long query: %v", err)
	}
}
