package wal

import (
	"encoding/binary"
	"hash/crc32"
	"strings"

	"github.com/cockroachdb/errors/oserror"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// A WAL file that has lost its last frames looks as it would after a crash. So a file without a
// second copy has a length file, which says where its fsynced frames end. That file is never
// fsynced: it may be behind or missing, but is never ahead. The WAL works without it.

// lengthsDir is beside the directories of databases.
const lengthsDir = "lengths"

// lengthPath is <wal_dir>/lengths/<db>_<table>_<name> for the WAL file at path.
func lengthPath(fs vfs.FS, path string) string {
	return fs.PathJoin(fs.PathDir(fs.PathDir(fs.PathDir(path))), lengthsDir, flatName(fs, path))
}

// flatName is <db>_<table>_<name> for the WAL file at path.
func flatName(fs vfs.FS, path string) string {
	tableDir := fs.PathDir(path)
	return fs.PathBase(fs.PathDir(tableDir)) + "_" + fs.PathBase(tableDir) + "_" + fs.PathBase(path)
}

// appendLength seeds the checksum with that of the WAL's header, so that the length fits no other file.
func appendLength(b []byte, length int64, seed uint32) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(length))
	return binary.LittleEndian.AppendUint32(b, crc32.Update(seed, castagnoli, b))
}

// createLength returns nil if the file cannot be made.
func (m *Manager) createLength(walPath string) vfs.File {
	f, err := m.fs.Create(lengthPath(m.fs, walPath), category)
	if err != nil {
		m.log.Warn("cannot create the length file of a WAL: a loss of its last frames would go unnoticed", "path", walPath, "err", err)
		return nil
	}
	return f
}

// noteLength follows the fsync of a frame, and comes before its acknowledgement.
func (w *Writer) noteLength() {
	if w.length != nil {
		_, _ = w.length.WriteAt(appendLength(w.lengthBuf[:0], w.off, w.seed), 0) // the earlier length stays true
	}
}

// readLength returns 0 if the WAL has no intact length file.
func readLength(fs vfs.FS, walPath string, seed uint32) int64 {
	b, err := fsutil.ReadFile(fs, lengthPath(fs, walPath))
	if err != nil || len(b) < 8 {
		return 0
	}
	length := int64(binary.LittleEndian.Uint64(b))
	if string(b) != string(appendLength(nil, length, seed)) {
		return 0
	}
	return length
}

// openLengths makes the directory, and removes the length files whose WALs are gone.
func (d *dir) openLengths() error {
	dir := d.fs.PathJoin(d.path, lengthsDir)
	if err := d.fs.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	names, err := d.fs.List(dir)
	for _, name := range names {
		if _, missing := d.fs.Stat(d.fs.PathJoin(d.path, strings.Replace(name, "_", "/", 2))); oserror.IsNotExist(missing) {
			_ = d.fs.Remove(d.fs.PathJoin(dir, name)) // the next start tries again
		}
	}
	return err
}
