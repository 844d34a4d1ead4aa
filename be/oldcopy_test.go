package be

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/fe/backends"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
	"dorisgo/txnmgr"
)

// TestAnAcceptedOldCopyStaysOne: a backend starts on an older copy of its directories, which
// is accepted, and dies before it has claimed the WAL in it. Its next start needs no
// --accept-loss any more. The WAL's group was committed long ago.
func TestAnAcceptedOldCopyStaysOne(t *testing.T) {
	for _, dies := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := startFirstIncarnation(t)
			var once sync.Once
			var older *vfs.MemFS
			l.f.setGate(func(_ context.Context, c meta.Command) error {
				if reportsPublish(c) {
					once.Do(func() {
						time.Sleep(5 * time.Second) // what is published is durable by then
						older = l.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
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
			time.Sleep(3 * time.Minute) // its directories count on
			l.want(1000, 1001, 1002)
			if _, err := l.f.Propose(t.Context(), &meta.CleanLabel{DBID: theTable(l.f).DBID}); err != nil {
				t.Fatal(err)
			}
			kill(l.n)
			log := l.f.log
			l.f.close()

			// dorisgo fe recover, with all that the frontends had.
			l.f, l.disk, l.port = newFrontend(t, log), older, secondPort
			l.f.View(func(st *meta.State) { st.StartEpoch("fe") })
			var uuid string
			l.f.View(func(st *meta.State) { uuid = st.Backends()[0].UUID })
			files, _ := older.List("/wal")
			t.Logf("the older copy has %v", files)
			if _, err := startNode(t.Context(), l.f, older.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))}), firstPort); err == nil {
				t.Fatal("the older copy was not refused")
			} else {
				t.Log(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			s := &txnmgr.Reconciler{Node: l.f, Held: backends.New(l.f.pools[0]), Logger: slog.New(slog.DiscardHandler)}
			l.f.wg.Go(func() { s.Lead(ctx, l.f.term) })

			n := accepting(l, uuid)
			if dies {
				if err := n.open(t.Context()); err != nil {
					t.Fatal(err)
				}
				if err := n.register(t.Context()); err != nil {
					t.Fatal(err)
				}
				_ = n.close()
				l.start() // without --accept-loss
			} else if err := n.begin(t.Context()); err != nil {
				t.Fatal(err)
			} else {
				l.n = n
			}
			time.Sleep(time.Minute)
			t.Logf("it dies before it claims the WAL: %t", dies)
			l.want(1000, 1001, 1002)
			stop()
			l.end()
		})
	}
}

func accepting(l *rig, uuid string) *Node {
	pool := l.f.pool()
	return newNode(Config{
		Place: Place{
			Host: "be", HeartbeatPort: 9050, RPC: l.f.backends[l.port], RPCPort: l.port, Leader: peer.NewLeader(pool, []string{feAddr}), Pool: pool, Logger: l.f.logger,
			AcceptLoss: []string{uuid},
		},
		FS: l.disk, Roots: []string{"/storage"}, WALDirs: []string{"/wal"}, Heartbeat: 20 * time.Second, NoQueries: true,
		WAL:    wal.Options{Limit: "1000000000"},
		Groups: groupcommit.Options{ReplayRetryInterval: time.Second},
		Storage: storage.Options{
			InlineLimitBytes: 512, MinFreeBytes: -1, MemTableBytes: 256 << 10, CacheBytes: 1 << 20,
			Fatal: func(string, string) {},
		},
	})
}
