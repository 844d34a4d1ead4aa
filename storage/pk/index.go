package pk

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/bin"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/rowset"
)

// The sections of an index, besides those of package keyrun.
const (
	sectionMarks   = 'b' // version, part -> the rows that died
	sectionDeletes = 'd' // version, key -> nothing: deletes in the order they are forgotten
	sectionForgot  = 'f' // the last of sectionDeletes that was removed
	sectionHistory = 'h' // version, key -> the entry that the version replaced; empty or missing for none
	sectionKeys    = 'k' // key -> entry
	sectionLoss    = 'l' // only while the index lacks a part
	sectionOldest  = 'o' // the oldest version that can be read
	sectionUndo    = 'u' // the version of an unfinished publish
)

// batchBytes is the size at which work of any size commits its batch.
const batchBytes = 4 << 20

// Index is the index of one tablet. Only one Publish may be under way at a time.
type Index struct {
	DB *pebble.DB
	// Prefix starts all of its keys.
	Prefix []byte
	// Apply commits a batch. It need not sync, but a crash must keep the order.
	Apply func(*pebble.Batch) error
	// Runs may be nil. Once it has a run, it gets all new entries, and those in Pebble are older.
	Runs *keyrun.Set

	// pinned are the runs that reads see.
	pinned keyrun.List
}

func (x Index) key(section byte, rest []byte) []byte {
	return slices.Concat(x.Prefix, []byte{section}, rest)
}

func (x Index) versionKey(section byte, version int64) []byte {
	return binary.BigEndian.AppendUint64(x.key(section, nil), uint64(version))
}

func (x Index) historyKey(version int64, key []byte) []byte {
	return append(x.versionKey(sectionHistory, version), key...)
}

func (x Index) dropHistory(b *pebble.Batch, first, last int64) error {
	return b.DeleteRange(x.historyKey(first, nil), x.historyKey(last+1, nil), nil)
}

// get returns the value of a key, nil if there is none. It is valid until the iterator moves.
func get(it *pebble.Iterator, k []byte) ([]byte, error) {
	if !it.SeekPrefixGE(k) { // the prefix is the whole key
		return nil, it.Error()
	}
	return it.ValueAndErr()
}

// number reads a section that is one number, 0 if it is not set.
func (x Index) number(it *pebble.Iterator, section byte) (int64, error) {
	v, err := get(it, x.key(section, nil))
	if len(v) == 0 {
		return 0, err
	}
	in := bin.NewReader(v)
	return in.Int64(), in.Done()
}

func (x Index) setNumber(b *pebble.Batch, section byte, n int64) error {
	return b.Set(x.key(section, nil), binary.AppendUvarint(nil, uint64(n)), nil)
}

// roundingBytes is by how much Pebble may overestimate a range, since it counts whole blocks on each level.
const roundingBytes = 32 << 10

// PebbleBytes estimates what the index takes in Pebble's files, and gives a low estimate of the part that has
// live rows' entries outside runs. Neither includes what is still in a memtable.
func (x Index) PebbleBytes() (all, entries int64, _ error) {
	n, err := x.DB.EstimateDiskUsage(x.Prefix, x.key(0xff, nil))
	if n <= roundingBytes || err != nil || x.Runs.Complete() {
		return int64(n), 0, err
	}
	keys, err := x.DB.EstimateDiskUsage(x.key(sectionKeys, nil), x.key(sectionKeys+1, nil))
	// A delete takes about as much among the entries as in its own section.
	deletes, errDeletes := x.DB.EstimateDiskUsage(x.key(sectionDeletes, nil), x.key(sectionDeletes+1, nil))
	return int64(n), max(int64(keys)-int64(deletes)-roundingBytes, 0), errors.Join(err, errDeletes)
}

// KeyBytes is a low estimate of the index's size without the history and the delete marks, which sweeps remove.
func (x Index) KeyBytes() (int64, error) {
	_, entries, err := x.PebbleBytes()
	return entries + x.Runs.Bytes().Live, err
}

// CompactKeys has Pebble drop the entries that were overwritten. Runs drop theirs when they are merged.
func (x Index) CompactKeys(ctx context.Context) error {
	if x.Runs.Complete() { // Pebble has no entries, but would flush its memtable
		return nil
	}
	return x.DB.Compact(ctx, x.key(sectionKeys, nil), x.key(sectionKeys+1, nil), false)
}

// errStop ends a scan without an error.
var errStop = errors.New("stop")

// scan continues once after a damaged block, which is mended by then if it can be.
func scan(r pebble.Reader, from, to []byte, visit func(k, v []byte) error) error {
	rest, err := scanOnce(r, from, to, visit)
	if rest != nil {
		_, err = scanOnce(r, rest, to, visit)
	}
	return err
}

// scanOnce returns where the rest begins if it met a damaged block.
func scanOnce(r pebble.Reader, from, to []byte, visit func(k, v []byte) error) (rest []byte, err error) {
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return nil, err
	}
	var last []byte
	for it.First(); it.Valid() && err == nil; it.Next() {
		var v []byte
		if v, err = it.ValueAndErr(); err == nil {
			last = append(last[:0], it.Key()...)
			err = visit(it.Key(), v)
		}
	}
	if errors.Is(err, errStop) {
		_ = it.Close() // what lies ahead is not needed
		return nil, nil
	}
	if last != nil {
		from = append(last, 0)
	}
	closed := it.Close()
	if err != nil || !pebble.IsCorruptionError(closed) {
		return nil, errors.Join(err, closed)
	}
	return from, closed
}

// put sets a key, or deletes it if the value is empty.
func put(b *pebble.Batch, k, v []byte) error {
	if len(v) == 0 {
		return b.Delete(k, nil)
	}
	return b.Set(k, v, nil)
}

// spill commits and empties a batch that has reached a size.
func (x Index) spill(b *pebble.Batch, size int) error {
	if b.Empty() || b.Len() < size {
		return nil
	}
	defer b.Reset()
	return x.Apply(b)
}

// write commits the changes that fill makes, unless it fails. fill may spill some of them ahead.
func (x Index) write(fill func(b *pebble.Batch) error) error {
	b := x.DB.NewBatch()
	defer b.Close()
	if err := fill(b); err != nil {
		return err
	}
	return x.spill(b, 0)
}

// rewrite commits the changes that visit makes for a range of keys.
func (x Index) rewrite(from, to []byte, visit func(b *pebble.Batch, k, v []byte) error) error {
	return x.write(func(b *pebble.Batch) error {
		return scan(x.DB, from, to, func(k, v []byte) error {
			if err := visit(b, k, v); err != nil {
				return err
			}
			return x.spill(b, batchBytes)
		})
	})
}

// Clear adds the removal of the whole index to a batch.
func (x Index) Clear(b *pebble.Batch) error {
	return b.DeleteRange(x.Prefix, x.key(0xff, nil), nil)
}

// Export writes a pinned index as r has it and returns the number of bytes.
func (x Index) Export(r pebble.Reader, w io.Writer) (int64, error) {
	return x.export(w, func(emit func(k, v []byte) error) error {
		if err := scan(r, x.Prefix, x.key(sectionDeletes, nil), emit); err != nil {
			return err
		}
		from := x.key(sectionDeletes, nil)
		if x.pinned.Complete() {
			from = x.key(sectionKeys+1, nil)
		}
		return errors.Join(scan(r, from, x.key(keyrun.SectionRecords, nil), emit),
			scan(r, x.key(keyrun.SectionImages+1, nil), x.key(0xff, nil), emit), x.exportRuns(r, emit))
	})
}

// export writes the pairs that walk emits, in any order.
func (x Index) export(w io.Writer, walk func(emit func(k, v []byte) error) error) (n int64, err error) {
	out, sum := bufio.NewWriterSize(w, 64<<10), rowset.NewHash()
	var buf []byte
	pair := func(k, v []byte) error {
		buf = append(binary.AppendUvarint(buf[:0], uint64(len(k))), k...)
		buf = append(binary.AppendUvarint(buf, uint64(len(v))), v...)
		n += int64(len(buf))
		sum.Write(k)
		sum.Write(v)
		_, err := out.Write(buf)
		return err
	}
	if err := walk(func(k, v []byte) error { return pair(k[len(x.Prefix):], v) }); err != nil {
		return 0, err
	}
	err = errors.Join(pair(nil, sum.Sum(nil)), out.Flush())
	return n, err
}
