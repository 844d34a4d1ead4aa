package wal

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestAFailingDirectoryIsReported(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpCreate, errorfs.OpFileSync, errorfs.OpFileWriteAt, errorfs.OpFileSyncData} {
		synctest.Test(t, func(t *testing.T) {
			var failing atomic.Bool
			m := openTest(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if failing.Load() && op.Kind == kind {
					return syscall.EIO
				}
				return nil
			})))
			var txn int64
			write := func(fails bool) {
				failing.Store(fails)
				txn++
				if w, err := m.Create(t.Context(), testHeader(txn), nil); err == nil {
					_, _ = w.Append(t.Context(), reqID(1), 1, payload(1)), w.Close() // Failures tells
				}
				if got := m.Failures(); fails != (len(got) == 1) || fails && (!errors.Is(got[0].Err, syscall.EIO) || got[0].Path != m.dirs[0].path) {
					t.Errorf("operation %d fails: %v, and the failures are %v", kind, fails, got)
				}
			}
			write(true)
			write(false)
			write(true)
			if time.Sleep(failureLasts); m.Failures() != nil {
				t.Errorf("an old failure is reported: %v", m.Failures())
			}
		})
	}
}
