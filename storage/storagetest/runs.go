package storagetest

import (
	"crypto/rand"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/keyrun"
	"dorisgo/storage/rowset"
)

// Runs returns an empty set without an engine. It is merged only when the test says so.
func Runs(db *pebble.DB, prefix []byte, cache *keyrun.Cache, dir RunDir, inlineBytes int) *keyrun.Set {
	return &keyrun.Set{
		DB: db, Prefix: prefix, Apply: func(b *pebble.Batch) error { return b.Commit(pebble.NoSync) }, Cache: cache,
		FS: dir.FS, Dir: dir.Path, NewFile: randomID, Disk: dir,
		Log: slog.New(slog.DiscardHandler), InlineBytes: inlineBytes, WantMerge: func(keyrun.Lane) {}, WantRepair: func() {},
	}
}

func randomID(id *rowset.ID) error {
	_, err := rand.Read(id[:])
	return err
}

// RunDir is a directory that never crashes.
type RunDir struct {
	FS   vfs.FS
	Path string
}

// Unlink implements keyrun.Disk.
func (d RunDir) Unlink(path string) { _ = d.FS.Remove(path) }

// NoteReadError implements keyrun.Disk.
func (RunDir) NoteReadError(string) bool { return false }

// AfterDurable implements keyrun.Disk.
func (RunDir) AfterDurable(fn func()) { fn() }
