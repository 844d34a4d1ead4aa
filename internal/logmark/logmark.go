// Package logmark stores how far the frontends' log has come, in a small file apart from that log.
// A log that does not reach its mark has lost entries (docs/internals/format/fe-dir.md#marks).
package logmark

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
	"dorisgo/rpc/fepb"
)

// Mark names an entry of the log. The zero Mark names none.
type Mark struct {
	MetaEpoch, Index uint64
	// WrittenNs is when the leader wrote the entry, in Unix nanoseconds. The time tells the entry from
	// one that got the same index after the log went back.
	WrittenNs int64
}

// After reports whether m names a later entry than other.
func (m Mark) After(other Mark) bool {
	return cmp.Or(cmp.Compare(m.MetaEpoch, other.MetaEpoch), cmp.Compare(m.Index, other.Index)) > 0
}

// Proto returns the mark as nodes send it.
func (m Mark) Proto() *fepb.LogMark {
	return &fepb.LogMark{MetaEpoch: m.MetaEpoch, Index: m.Index, WrittenNs: m.WrittenNs}
}

// FromProto returns a mark that was sent, and the zero Mark for nil.
func FromProto(m *fepb.LogMark) Mark { return Mark{m.GetMetaEpoch(), m.GetIndex(), m.GetWrittenNs()} }

const (
	magic     = "DGM\x01"
	fileBytes = len(magic) + 3*8 + 4
)

func (m Mark) encode() []byte {
	b := append(make([]byte, 0, fileBytes), magic...)
	b = binary.LittleEndian.AppendUint64(b, m.MetaEpoch)
	b = binary.LittleEndian.AppendUint64(b, m.Index)
	b = binary.LittleEndian.AppendUint64(b, uint64(m.WrittenNs))
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// Read returns the mark in a file. ok is false if the file is missing or damaged.
func Read(fs vfs.FS, path string) (m Mark, ok bool) {
	b, err := fsutil.ReadFile(fs, path)
	if err != nil || len(b) < fileBytes {
		return Mark{}, false
	}
	fields := b[len(magic):]
	m = Mark{binary.LittleEndian.Uint64(fields), binary.LittleEndian.Uint64(fields[8:]), int64(binary.LittleEndian.Uint64(fields[16:]))}
	if string(m.encode()) != string(b[:fileBytes]) {
		return Mark{}, false
	}
	return m, true
}

// File writes marks to one path. It is not safe for concurrent use. Close it.
type File struct {
	FS   vfs.FS
	Path string
	file vfs.File
}

// Write stores a mark without an fsync. A power failure may leave an earlier mark, which is still true.
func (f *File) Write(m Mark) error {
	if f.file == nil {
		file, err := f.FS.OpenReadWrite(f.Path, vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		f.file = file
	}
	_, err := f.file.WriteAt(m.encode(), 0)
	return err
}

// Lower durably replaces a mark that is about to become untrue.
func (f *File) Lower(m Mark) error {
	if err := f.Write(m); err != nil {
		return err
	}
	return f.file.SyncData()
}

// Close closes the file, if a write has opened it.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	file := f.file
	f.file = nil
	return file.Close()
}
