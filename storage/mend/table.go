package mend

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// ErrDamaged says that a file is missing, or has more wrong than single bits.
var ErrDamaged = errors.New("the file is damaged")

const (
	// A block ends with its checksum. The footer has one in its middle.
	sumBytes    = 4
	footerBytes = 57
	footerSumAt = 41
	// maxFlips is how many bits of a table are put back at a time.
	maxFlips = 64
)

// Table is a file of a Pebble's tree.
type Table struct {
	Path string
	Size int64
	// Keys are those that it may have.
	Keys Gap
}

// Tables lists the tables of a Pebble in a directory. It opens none, but fails if one was
// missing when the Pebble was opened.
func Tables(fs vfs.FS, dir string, db *pebble.DB) ([]Table, error) {
	levels, err := db.SSTables()
	var out []Table
	for _, t := range slices.Concat(levels...) {
		out = append(out, tableOf(fs, dir, t.TableInfo))
	}
	return out, err
}

// ListedTables are the tables in the MANIFEST of a closed Pebble, missing ones too.
func ListedTables(o *pebble.Options, dir string) (out []Table, err error) {
	o = o.Clone()
	o.ReadOnly, o.DisableConsistencyCheck = true, true
	db, err := pebble.Open(dir, o)
	if pebble.IsCorruptionError(err) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return nil, err
	}
	levels := &db.DebugCurrentVersion().Levels // nothing changes it while the Pebble is read-only
	for i := range levels {
		for t := range levels[i].All() {
			out = append(out, tableOf(o.FS, dir, t.TableInfo()))
		}
	}
	return out, db.Close()
}

// tableOf relies on each table having a file of its own: nothing here ingests or excises.
func tableOf(fs vfs.FS, dir string, t pebble.TableInfo) Table {
	keys := Gap{From: bytes.Clone(t.Smallest.UserKey), To: bytes.Clone(t.Largest.UserKey)}
	if !t.Largest.IsExclusiveSentinel() {
		keys.To = after(keys.To)
	}
	return Table{fs.PathJoin(dir, t.FileNum.String()+tableSuffix), int64(t.Size), keys}
}

// after is the least key above one.
func after(key []byte) []byte { return append(bytes.Clone(key), 0) }

// tableFile is a table as Pebble's reader wants it. It remembers the last read, which is
// that of the block at fault when the reader fails.
type tableFile struct {
	f    vfs.File
	size int64
	off  int64
	n    int
	// trouble is an error of the disk that says nothing about the file.
	trouble error
}

func openTable(fsys vfs.FS, path string) (*tableFile, error) {
	f, err := fsys.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &tableFile{f: f, size: info.Size()}, nil
}

// ReadAt implements objstorage.Readable.
func (t *tableFile) ReadAt(_ context.Context, p []byte, off int64) error {
	t.off, t.n = off, len(p)
	n, err := t.f.ReadAt(p, off)
	if n == len(p) {
		// Only blocks are read in such pieces. In a bad one Pebble would try bit after bit, with a
		// checksum of the whole for each, which takes up to minutes.
		if body := n - sumBytes; body > maxMendBytes && Checksum(p[:body]) != binary.LittleEndian.Uint32(p[body:]) {
			return fmt.Errorf("the block of %d bytes at byte %d does not match its checksum", n, off)
		}
		return nil
	}
	if !unreadable(err) {
		t.trouble = err
	}
	return err
}

// Close implements objstorage.Readable. The file outlives its readers.
func (t *tableFile) Close() error { return nil }

// Size implements objstorage.Readable.
func (t *tableFile) Size() int64 { return t.size }

// NewReadHandle implements objstorage.Readable.
func (t *tableFile) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	return new(objstorage.MakeNoopReadHandle(t))
}

// read gives use a reader, which has no cache.
func (t *tableFile) read(o *pebble.Options, use func(*sstable.Reader) error) error {
	o = o.Clone()
	o.EnsureDefaults()
	r, err := sstable.NewReader(context.Background(), t, o.MakeReaderOptions())
	if err != nil {
		return err
	}
	return errors.Join(use(r), r.Close())
}

// Check reads all of a table, and puts back bits that were flipped. It returns their number.
func Check(o *pebble.Options, path string) (flips int, err error) {
	t, err := openTable(o.FS, path)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, t.f.Close()) }()
	// A disk that does not keep what is written to it would be mended for ever.
	for flips < maxFlips {
		// The footer comes first: a wrong version in it makes the reader skip its checksum.
		mended, err := t.mend(o.FS, path, t.size-footerBytes, footerBytes, footerSumAt)
		if err == nil && !mended {
			bad := t.read(o, (*sstable.Reader).ValidateBlockChecksums)
			if bad == nil || t.trouble != nil {
				return flips, t.trouble
			}
			if mended, err = t.mend(o.FS, path, t.off, t.n, t.n-sumBytes); err == nil && !mended {
				err = fmt.Errorf("%w: %s: %s", ErrDamaged, path, bad.Error())
			}
		}
		if err != nil {
			return flips, err
		}
		flips++
	}
	return flips, fmt.Errorf("%w: %s has %d flipped bits or more", ErrDamaged, path, flips)
}

// mend corrects n bytes that have their checksum at sumAt, if they are one bit off.
func (t *tableFile) mend(fs vfs.FS, path string, off int64, n, sumAt int) (bool, error) {
	b := make([]byte, n)
	if off < 0 || sumAt < 0 || t.ReadAt(context.Background(), b, off) != nil {
		return false, t.trouble
	}
	body := slices.Concat(b[:sumAt], b[sumAt+sumBytes:])
	bit, ok := flippedBit(body, binary.LittleEndian.Uint32(b[sumAt:]))
	if !ok || blank(b) {
		return false, nil
	}
	at := bit / 8
	if at >= len(body) {
		at += sumAt - len(body)
	} else if at >= sumAt {
		at += sumBytes
	}
	return true, fsutil.Overwrite(fs, path, off+int64(at), []byte{b[at] ^ 1<<(bit%8)})
}

// newestIn is the highest sequence number among the point keys of a table that can be read.
func newestIn(o *pebble.Options, path string) (newest uint64, err error) {
	t, err := openTable(o.FS, path)
	if err != nil {
		return 0, err
	}
	// Most are the unfinished work of a crash, and have no footer.
	_ = t.read(o, func(r *sstable.Reader) error {
		it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
		if err != nil {
			return err
		}
		for kv := it.First(); kv != nil; kv = it.Next() {
			newest = max(newest, uint64(kv.K.SeqNum()))
		}
		return it.Close()
	})
	return newest, errors.Join(t.trouble, t.f.Close())
}
