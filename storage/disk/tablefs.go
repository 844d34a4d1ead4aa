package disk

import (
	"bufio"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableBufferBytes is how much of a table one system call reads or writes.
const tableBufferBytes = 128 << 10

// bufferedTables buffers the tables that Pebble writes or reads through. It would make a
// system call for each block of 4 kB.
type bufferedTables struct{ vfs.FS }

func isTable(name string) bool { return strings.HasSuffix(name, ".sst") }

// Create implements vfs.FS.
func (fs bufferedTables) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil || !isTable(name) {
		return f, err
	}
	return &tableWriter{f, bufio.NewWriterSize(f, tableBufferBytes)}, nil
}

// Open implements vfs.FS.
func (fs bufferedTables) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, opts...)
	if err != nil || !isTable(name) || !slices.Contains(opts, vfs.SequentialReadsOption) {
		return f, err
	}
	return &tableReader{File: f}, nil
}

// Unwrap implements vfs.FS.
func (fs bufferedTables) Unwrap() vfs.FS { return fs.FS }

// tableWriter is a new table, which Pebble only appends to, syncs and closes.
type tableWriter struct {
	vfs.File
	buf *bufio.Writer
}

// Write implements io.Writer.
func (w *tableWriter) Write(p []byte) (int, error) { return w.buf.Write(p) }

// Sync implements vfs.File.
func (w *tableWriter) Sync() error {
	if err := w.buf.Flush(); err != nil {
		return err
	}
	return w.File.Sync()
}

// SyncData implements vfs.File.
func (w *tableWriter) SyncData() error {
	if err := w.buf.Flush(); err != nil {
		return err
	}
	return w.File.SyncData()
}

// SyncTo implements vfs.File.
func (w *tableWriter) SyncTo(length int64) (fullSync bool, err error) {
	if err := w.buf.Flush(); err != nil {
		return false, err
	}
	return w.File.SyncTo(length)
}

// Close implements io.Closer.
func (w *tableWriter) Close() error { return errors.Join(w.buf.Flush(), w.File.Close()) }

// tableReader reads ahead for one pass over a table. What is mended meanwhile shows in the next pass.
type tableReader struct {
	vfs.File

	mu sync.Mutex
	// ahead are the bytes from start on.
	ahead []byte
	start int64
}

// ReadAt implements io.ReaderAt.
func (r *tableReader) ReadAt(p []byte, off int64) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.has(len(p), off) && len(p) < tableBufferBytes {
		// A failure counts only if it is within p, and then the read below meets it again.
		buf := slices.Grow(r.ahead[:0], tableBufferBytes)[:tableBufferBytes]
		n, _ := r.File.ReadAt(buf, off)
		r.ahead, r.start = buf[:n], off
	}
	if !r.has(len(p), off) {
		return r.File.ReadAt(p, off)
	}
	return copy(p, r.ahead[off-r.start:]), nil
}

func (r *tableReader) has(n int, off int64) bool {
	return r.start <= off && off+int64(n) <= r.start+int64(len(r.ahead))
}
