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
		DB: db, Prefix: prefix, Apply: func(b *pebble.Batch) error { return b.Commit(pebble.NoSync) }, Disk: dir, Cache: cache,
		Log: slog.New(slog.DiscardHandler), InlineBytes: inlineBytes, WantMerge: func(keyrun.Lane) {}, WantRepair: func() {},
	}
}

// RunDir is a directory that never crashes.
type RunDir struct {
	FS   vfs.FS
	Path string
}

func (d RunDir) file(id rowset.ID) string { return d.FS.PathJoin(d.Path, keyrun.FileName(id)) }

// Create implements keyrun.Disk.
func (d RunDir) Create() (id rowset.ID, f vfs.File, err error) {
	_, _ = rand.Read(id[:]) // it cannot fail
	f, err = d.FS.Create(d.file(id), vfs.WriteCategoryUnspecified)
	return id, f, err
}

// SyncDir implements keyrun.Disk.
func (RunDir) SyncDir() error { return nil }

// Open implements keyrun.Disk.
func (d RunDir) Open(id rowset.ID) (vfs.File, error) { return d.FS.Open(d.file(id)) }

// Remove implements keyrun.Disk.
func (d RunDir) Remove(id rowset.ID) { _ = d.FS.Remove(d.file(id)) }

// NoteReadError implements keyrun.Disk.
func (RunDir) NoteReadError(rowset.ID) bool { return false }

// AfterDurable implements keyrun.Disk.
func (RunDir) AfterDurable(fn func()) { fn() }
