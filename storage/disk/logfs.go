package disk

import (
	"errors"
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// padBytes is how far a log is filled ahead, once it has that length itself.
	padBytes = 128 << 10
	// padPiece is one write of zeros. Linux caches a larger one in larger pieces, which are slower to sync.
	padPiece = 4 << 10
)

// paddedLogs fills Pebble's logs with zeros ahead of small writes. Their fsyncs then need not write the file's
// metadata, and take half the time. Pebble gets the same from reusing logs, but only after several full memtables.
type paddedLogs struct {
	vfs.FS
	// While fresh is above 0, no log is reused, since it would keep its old bytes.
	fresh *atomic.Int32
}

// Create implements vfs.FS.
func (fs paddedLogs) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return &logWriter{File: f}, nil
}

// ReuseForWrite implements vfs.FS. Pebble reuses only logs.
func (fs paddedLogs) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if fs.fresh.Load() > 0 {
		if err := fs.Remove(old); err != nil {
			return nil, err
		}
		return fs.Create(name, category)
	}
	f, err := fs.FS.ReuseForWrite(old, name, category)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &logWriter{File: f, filled: info.Size()}, nil
}

// Unwrap implements vfs.FS.
func (fs paddedLogs) Unwrap() vfs.FS { return fs.FS }

// logWriter is a log, which one goroutine at a time writes from its start and syncs.
type logWriter struct {
	vfs.File
	synced, written, filled int64
}

// Write implements io.Writer.
func (w *logWriter) Write(p []byte) (int, error) {
	n, err := w.File.Write(p)
	w.written += int64(n)
	return n, err
}

// SyncData implements vfs.File.
func (w *logWriter) SyncData() error {
	if w.written > max(w.filled, padBytes) && w.written-w.synced <= smallWriteBytes {
		if err := w.pad(); err != nil && !Passing(err) {
			return err
		}
	}
	w.synced = w.written
	return w.File.SyncData()
}

func (w *logWriter) pad() error {
	zeros := make([]byte, padPiece)
	for w.filled = w.written; w.filled < w.written+padBytes; w.filled += padPiece {
		clear(zeros) // a vfs.File may change what it is given
		if _, err := w.WriteAt(zeros, w.filled); err != nil {
			return err
		}
	}
	return nil
}
