package wal

import (
	"errors"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// A caller that gets an error treats the file as still there, and would wait for ever for one that is not.
func TestWithoutFileDescriptorsAFileStays(t *testing.T) {
	for name, takeAway := range map[string]func(*Manager, string) error{
		"remove":     (*Manager).Remove,
		"quarantine": func(m *Manager, path string) error { _, err := m.Quarantine(path, Torn); return err },
	} {
		for passing := range 3 {
			left := -1
			fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind != errorfs.OpOpenDir {
					return nil
				}
				if left == 0 {
					return syscall.EMFILE
				}
				left--
				return nil
			}))
			m := openTest(t, fs)
			w, err := m.Create(t.Context(), testHeader(7), nil)
			if err != nil || w.Close() != nil {
				t.Fatal(err)
			}
			left = passing
			err = takeAway(m, w.Path())
			if _, gone := fs.Stat(w.Path()); (gone == nil) != errors.Is(err, syscall.EMFILE) {
				t.Errorf("%s after %d calls: %v, and the file: %v", name, passing, err, gone)
			}
			left = -1
		}
	}
}
