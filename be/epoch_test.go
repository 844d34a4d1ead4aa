package be

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/fe/backends"
	"dorisgo/meta"
	"dorisgo/txnmgr"
)

// TestTheMetadataWentBack while a group was being committed. Its rows were acknowledged, and
// are there once, whatever the metadata still know of the group, and whether its backend had
// published it. The backend notices by itself that it has to start again.
func TestTheMetadataWentBack(t *testing.T) {
	for _, tt := range []struct{ known, published bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("known %v, published %v", tt.known, tt.published), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := startFirstIncarnation(t)
				left := len(l.f.log)
				var once sync.Once
				var disk *vfs.MemFS
				l.f.setGate(func(_ context.Context, c meta.Command) error {
					_, committing := c.(*meta.CommitTxn)
					published := reportsPublish(c)
					if tt.published && published || !tt.published && committing {
						once.Do(func() {
							disk = l.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
						})
					}
					return nil
				})
				if _, err := send(t.Context(), l.f, l.n, meta.AsyncMode, 1, 3); err != nil {
					t.Fatal(err)
				}
				if err := l.f.idle(t.Context()); err != nil {
					t.Fatal(err)
				}
				for begun := false; tt.known && !begun; left++ {
					c, err := meta.DecodeCommand(l.f.log[left])
					if err != nil {
						t.Fatal(err)
					}
					_, begun = c.(*meta.BeginTxn)
				}

				f := newFrontend(t, l.f.log[:left])
				f.View(func(st *meta.State) { st.StartEpoch("fe") })
				l.f.grpc.Stop()
				const survivor = "survivor:9020"
				in := l.f.pipes.Listen(survivor)
				f.wg.Go(func() { _ = f.grpc.Serve(in) })
				l.n.cfg.Leader.Learn(survivor)
				if err := <-l.n.Failed(); !errors.Is(err, ErrOutdated) {
					t.Fatalf("the backend continues until %v", err)
				}
				kill(l.n)
				l.f.close()

				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				s := &txnmgr.Reconciler{Node: f, Held: backends.New(f.pools[0]), Logger: slog.New(slog.DiscardHandler)}
				f.wg.Go(func() { s.Lead(ctx, f.term) })
				l.f, l.disk, l.port = f, disk, secondPort
				l.start()
				time.Sleep(time.Minute)
				l.want(1000, 1001, 1002)
				if wals := l.n.WALs.Counts(); len(wals) > 0 {
					t.Errorf("WALs are left: %v", wals)
				}
				if _, err := send(t.Context(), l.f, l.n, meta.SyncMode, 2, 1); err != nil {
					t.Errorf("the next load: %v", err)
				}
				l.want(1000, 1001, 1002, 2000)
				stop()
				l.end()
			})
		})
	}
}
