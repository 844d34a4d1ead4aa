package storage_test

import (
	"errors"
	"io/fs"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/storage"
)

// starvingFS refuses every call that needs a file descriptor, once a number of them have passed.
type starvingFS struct {
	errno syscall.Errno
	// left is negative while the calls are refused.
	left atomic.Int64
}

func (s *starvingFS) inject(op errorfs.Op) error {
	switch op.Kind {
	case errorfs.OpCreate, errorfs.OpOpen, errorfs.OpOpenDir, errorfs.OpList, errorfs.OpReuseForWrite:
		if s.left.Add(-1) < 0 {
			return &fs.PathError{Op: "open", Path: op.Path, Err: s.errno}
		}
	}
	return nil
}

// starve refuses calls for a second, from the n-th on.
func (s *starvingFS) starve(n int64) *time.Timer {
	s.left.Store(n)
	return time.AfterFunc(time.Second, s.feed)
}

func (s *starvingFS) feed() { s.left.Store(1 << 60) }

// Each kind of work meets the shortage at each of its first calls. It waits or fails, and nothing counts as damaged.
func TestNoFileDescriptors(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM} {
		synctest.Test(t, func(t *testing.T) {
			const calls, first = 8, 10
			s, ctx := &starvingFS{errno: errno}, t.Context()
			s.feed()
			r := newUnique(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(s.inject)), 2, first+calls)
			r.o.InlineLimitBytes, r.runs = 1, true
			r.start().load(2, first)
			defer func() { r.stop() }()
			for n := range int64(calls) {
				v := first + 1 + n
				p := order(v, v, r.rowsets(v)...)
				p.Visible, p.CountsAs, p.Forget = v, r.history[v-2].CountsAs, r.history[v-2].Forget
				for i, work := range []func() error{
					func() error { r.stop(); r.start(); return nil },
					func() error { return r.SetBootEpoch(ctx, uint64(v)) },
					func() error { return r.WritePending(ctx, v, 1, r.rowsets(v)) },
					func() error { _, err := r.Publish(ctx, p); return err },
					func() error { return r.Scrub(ctx, uniqueTablet) },
					func() error { return storage.MergeKeys(ctx, r.Engine, uniqueTablet) },
					func() error { _, err := r.Compact(ctx, uniqueTablet); return err },
					func() error { return errors.Join(r.Sweep(ctx), r.Trash(ctx)) },
				} {
					timer := s.starve(n)
					err := work()
					if err != nil && !strings.Contains(err.Error(), errno.Error()) {
						t.Errorf("%v at call %d of work %d: %v", errno, n, i, err)
					}
					timer.Stop()
					s.feed()
					time.Sleep(time.Second) // for Pebble's own work, which may have waited too
					if err != nil {
						noError(t, work())
					}
				}
				if r.hole() != 0 || !r.Disks()[0].InService {
					t.Fatalf("%v at call %d: %+v on %+v", errno, n, r.Replicas(), r.Disks())
				}
				r.check(v, v)
			}
		})
	}
}

// Pebble cannot do without its next log, so its write waits. The others are told why.
func TestAWriteWaitsForFileDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &starvingFS{errno: syscall.EMFILE}
		s.feed()
		e := opened(t, options(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(s.inject))))
		load(t, e, 2, 1, rows(1, 1, 11, 1))
		s.left.Store(0)
		flushed := make(chan error)
		go func() { flushed <- e.Roots()[0].DB.Flush() }()
		time.Sleep(time.Minute)
		err := e.WritePending(t.Context(), 2, 1, []storage.PendingRowset{rows(2, 2, 11, 2)})
		if d := e.Disks()[0]; err == nil || !strings.Contains(err.Error(), "too many open files") || !d.InService || d.Starved == nil {
			t.Errorf("a write gets %v on %+v", err, d)
		}
		s.feed()
		check(t, <-flushed)
		load(t, e, 3, 2, rows(2, 2, 11, 2))
	})
}
