package disk

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// heldCompactions is a disk on which a compaction cannot create its table before release is closed.
type heldCompactions struct {
	vfs.FS
	release chan struct{}
	broken  atomic.Bool
}

func (fs *heldCompactions) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.Contains(string(category), "compaction") {
		<-fs.release
	}
	if fs.broken.Load() {
		return nil, syscall.EIO
	}
	return fs.FS.Create(name, category)
}

func (fs *heldCompactions) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if fs.broken.Load() {
		return nil, syscall.EIO
	}
	return fs.FS.Open(name, opts...)
}

func TestAStalledWriteEnds(t *testing.T) {
	for _, cause := range []string{"a compaction", "the disk's failure"} {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fs := &heldCompactions{FS: vfs.NewMem(), release: make(chan struct{})}
				r, err := Open(t.Context(), "/r", testOptions(fs))
				must(t, err)
				defer r.Close()
				done := make(chan error, 1)
				go func() { done <- flushOverlapping(r, 3*maxSublevels) }()
				synctest.Wait()
				if len(done) > 0 || !r.Stalled() {
					t.Errorf("with %d sublevels, writes do not wait", r.DB.Metrics().Levels[0].Sublevels)
				}

				fails := cause != "a compaction"
				if fails {
					fs.broken.Store(true)
					_ = r.Fail("a write has failed")
					defer close(fs.release)
				} else {
					close(fs.release)
				}
				select {
				case err := <-done:
					if (err != nil) != fails || r.Stalled() {
						t.Errorf("the writes end with %v; stalled: %t", err, r.Stalled())
					}
				case <-time.After(time.Hour):
					t.Error("the write still waits")
				}
			})
		})
	}
}

// flushOverlapping makes n tables that have the same key.
func flushOverlapping(r *Root, n int) error {
	for range n {
		if err := r.SetSync([]byte("a"), []byte("1")); err != nil {
			return err
		}
		if err := r.DB.Flush(); err != nil {
			return err
		}
	}
	return nil
}
