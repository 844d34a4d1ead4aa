package dispatch

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

func (w *readWorld) Flush(ctx context.Context, _ *meta.Backend, r *bepb.FlushRequest) ([]string, error) {
	return w.flush(ctx, r)
}

// TestAwaitAll: table a has one group. Unless a case says otherwise, its origin answers, and calls no group empty.
func TestAwaitAll(t *testing.T) {
	type action = func(*readWorld, *txn.Txn)
	die := func(w *readWorld, _ *txn.Txn) { w.do(&meta.SetBackendAlive{ID: w.backends[0], BootEpoch: 1}) }
	lose := func(w *readWorld, _ *txn.Txn) {
		w.do(&meta.RegisterBackend{UUID: "be1", Host: "be1", HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel, LastBootEpoch: 1, WALsReported: true, WALFirst: true})
	}
	finish := func(w *readWorld, g *txn.Txn) {
		w.commit(g)
		w.publish(g)
	}
	later := func(f action) action {
		return func(w *readWorld, g *txn.Txn) { time.AfterFunc(time.Second, func() { f(w, g) }) }
	}
	emptyAfter := func(failures int32) action {
		return func(w *readWorld, g *txn.Txn) {
			var calls atomic.Int32
			w.flush = func(ctx context.Context, _ *bepb.FlushRequest) ([]string, error) {
				if calls.Add(1) <= failures {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return []string{g.Label}, nil
			}
		}
	}
	for _, tc := range []struct {
		name    string
		happens action
		// The read takes from least to most, which is least if it is 0.
		least, most time.Duration
		want        string
	}{
		{name: "visible", happens: func(w *readWorld, g *txn.Txn) {
			finish(w, g)
			w.flush = nil // it needs no message
		}},
		{name: "empty", happens: emptyAfter(0)},
		{name: "a lost request", happens: emptyAfter(1), least: time.Second, most: 2 * time.Second},
		{name: "a silent origin", happens: emptyAfter(100), least: 5 * time.Second, want: "backend 10002 has not committed it"},
		{name: "committed later", happens: later(finish), least: time.Second},
		{name: "aborted later", happens: later(func(w *readWorld, g *txn.Txn) { w.do(&meta.AbortTxn{TxnID: g.ID, Owner: g.Owner}) }), least: time.Second},
		{name: "never committed", least: 5 * time.Second, want: "within 5s: backend 10002 has not committed it"},
		{name: "never published", happens: func(w *readWorld, g *txn.Txn) { w.commit(g) }, least: 5 * time.Second, want: "not published"},
		{name: "a later group does not count", happens: later(func(w *readWorld, g *txn.Txn) {
			w.begin("a", w.backends[0])
			finish(w, g)
		}), least: time.Second},
		{name: "one of two origins has rows", happens: func(w *readWorld, g *txn.Txn) {
			emptyAfter(0)(w, g)
			later(finish)(w, w.begin("a", w.backends[1]))
		}, least: time.Second},
		{name: "so has the second table", happens: func(w *readWorld, g *txn.Txn) {
			emptyAfter(0)(w, g)
			later(finish)(w, w.begin("b", w.backends[0]))
		}, least: time.Second},
		{name: "dead", happens: die, want: "is not alive"},
		{name: "dies meanwhile", happens: later(die), least: time.Second, want: "is not alive"},
		{name: "lost", happens: lose},
		{name: "lost meanwhile", happens: later(lose), least: time.Second},
		{name: "behind a lease", happens: func(w *readWorld, g *txn.Txn) {
			finish(w, g)
			a := w.table("a")
			w.do(&meta.BeginTxn{
				DBID: a.DBID, TableID: a.ID, TableEpoch: a.Epoch, SchemaVersion: a.SchemaVersion, Label: "update", TimeoutMs: 5000,
				Uses: []txn.Use{{TableID: a.ID, SchemaVersion: a.SchemaVersion, Read: true}}, Barrier: g.ID + 1, RequestID: [16]byte{1},
			})
			w.begin("a", w.backends[0])
		}, least: 5 * time.Second, want: "holds the table's lease"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newReadWorld(t)
			w.flush = func(context.Context, *bepb.FlushRequest) ([]string, error) { return nil, nil }
			g := w.begin("a", w.backends[0])
			if tc.happens != nil {
				tc.happens(w, g)
			}
			start := time.Now()
			err := w.server.AwaitAll(t.Context(), 5*time.Second, w.table("a"), w.table("b"))
			took := time.Since(start)
			if took < tc.least || took > max(tc.least, tc.most) || (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s: after %s: %v", tc.name, took, err)
			}
		})
	}
}

func TestAwaitAllEndsWithItsStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newReadWorld(t)
		w.flush = func(context.Context, *bepb.FlushRequest) ([]string, error) { return nil, nil }
		w.begin("a", w.backends[0])
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if err := w.server.AwaitAll(ctx, time.Hour, w.table("a")); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}
