package testcluster

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/be"
)

// Under a heavy load the key-value store holds back writes for seconds, with the locks that they have taken.
func TestAStalledBackendSendsHeartbeats(t *testing.T) {
	t.Parallel()
	var tables sync.RWMutex
	c := startWith(t, Options{
		Frontends: 1, Backends: 1,
		TuneBackend: func(cfg *be.Config) { cfg.Storage.MemTableBytes = 256 << 10 },
		FS: func(int) vfs.FS {
			return errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") {
					tables.RLock()
					defer tables.RUnlock()
				}
				return nil
			}))
		},
	})
	s, writer, engine := connect(t, c, 0), connect(t, c, 0), c.BEs[0].Node.Engine
	created(s, "other", "k INT", "DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO t VALUES (1)")
	created(writer, "d", "k INT, v STRING", "DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")

	var writes sync.WaitGroup
	defer writes.Wait()
	tables.Lock()
	defer tables.Unlock()
	writes.Go(func() {
		for range 20 {
			if err := writer.try("INSERT INTO t VALUES (1, '" + strings.Repeat("x", 100<<10) + "')"); err != nil {
				t.Log(err) // a slow machine may stall it for too long
			}
		}
	})
	if !poll(t, time.Minute, engine.Stalled) {
		t.Fatal("the writes are not stalled")
	}
	// A drop holds its partition's lock while it writes, and an ordinary heartbeat needs that lock.
	partition := c.table(t, "other", "t").Partitions[0].ID
	writes.Go(func() {
		if err := engine.DropPartition(t.Context(), partition); err != nil {
			t.Error(err)
		}
	})
	heard := map[string]bool{}
	if !poll(t, time.Minute, func() bool {
		last, err := s.column("SHOW BACKENDS", "LastHeartbeat")
		must(t, err)
		heard[last] = true
		return len(heard) > 2
	}) {
		t.Errorf("the backend was last heard at %v", heard)
	}
}
