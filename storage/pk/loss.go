package pk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/bin"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/mend"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// Loss says that an index lacks a part. Nothing may be read from it or published into it.
type Loss struct {
	// Resume is the first version that was not published into it.
	Resume int64
	// Marks says that delete marks are lost too, so that it is not known which rows are alive.
	Marks bool
}

// Loss returns what Lose noted, nil if the index is complete.
func (x Index) Loss() (*Loss, error) {
	v, closer, err := x.DB.Get(x.key(sectionLoss, nil))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	in := bin.NewReader(v)
	l := &Loss{Resume: in.Int64(), Marks: in.Byte() != 0}
	return l, errors.Join(in.Done(), closer.Close())
}

// Lose adds to a batch that what lies in gaps is gone.
func (x Index) Lose(b *pebble.Batch, gaps mend.Gaps, resume int64) error {
	l := Loss{resume, gaps.Touch(x.key(sectionMarks, nil))}
	old, err := x.Loss()
	if old != nil && !gaps.Touch(x.key(sectionLoss, nil)) {
		l = Loss{old.Resume, old.Marks || l.Marks}
	}
	for _, g := range gaps {
		from := slices.MaxFunc([][]byte{g.From, x.Prefix}, bytes.Compare)
		if to := slices.MinFunc([][]byte{g.To, x.key(0xff, nil)}, bytes.Compare); bytes.Compare(from, to) < 0 {
			err = errors.Join(err, b.DeleteRange(from, to, nil))
		}
	}
	return errors.Join(err, x.setLoss(b, l))
}

// Distrust adds to a batch that nothing in the index is to be believed. It stays as it is for
// the readers that are under way.
func (x Index) Distrust(b *pebble.Batch, resume int64) error {
	return x.setLoss(b, Loss{Resume: resume, Marks: true})
}

func (x Index) setLoss(b *pebble.Batch, l Loss) error {
	marks := byte(0)
	if l.Marks {
		marks = 1
	}
	return b.Set(x.key(sectionLoss, nil), append(binary.AppendUvarint(nil, uint64(l.Resume)), marks), nil)
}

// Found adds to a batch that the index is complete again.
func (x Index) Found(b *pebble.Batch) error { return b.Delete(x.key(sectionLoss, nil), nil) }

// Reset empties an index with a Loss, for all versions to be published again.
func (x Index) Reset() error {
	l, err := x.Loss()
	if err != nil || l == nil {
		return err
	}
	if err := x.Runs.Clear(); err != nil {
		return err
	}
	return x.write(func(b *pebble.Batch) error { return x.Lose(b, mend.Gaps{mend.Everything}, l.Resume) })
}

// CutAt makes an index ready for Restore: it keeps nothing above the last version that was finished, no
// history and no runs. Each entry becomes a delete, since the one that replaced it may be lost. So a key
// that Restore finds no row for keeps older rows out as before.
func (x Index) CutAt(version int64) error {
	bury := func(b *pebble.Batch, k, v []byte) error {
		e, err := decodeEntry(v)
		switch {
		case err != nil:
			return err
		case e.Version > version:
			return b.Delete(k, nil)
		}
		e.deleted, e.stored = true, nil
		return b.Set(k, e.encode(), nil)
	}
	x.Runs.StopMerges()
	if err := x.rewrite(x.key(sectionKeys, nil), x.key(sectionKeys+1, nil), bury); err != nil {
		return err
	}
	runs := x.Runs.Pin()
	defer runs.Release()
	err := x.write(func(b *pebble.Batch) error {
		err := runs.Rescue(func(key []byte, e keyrun.Entry) error {
			return errors.Join(bury(b, x.key(sectionKeys, key), e), x.spill(b, batchBytes))
		})
		return errors.Join(err, x.dropHistory(b, 0, math.MaxInt64-1), x.setNumber(b, sectionOldest, version),
			b.Delete(x.key(sectionUndo, nil), nil), b.Delete(x.key(sectionForgot, nil), nil))
	})
	if err != nil {
		return err
	}
	return x.Runs.Clear()
}

// ListDeletes follows the last Restore, so that the deletes that are left can be forgotten.
func (x Index) ListDeletes() error {
	return x.rewrite(x.key(sectionKeys, nil), x.key(sectionKeys+1, nil), func(b *pebble.Batch, k, v []byte) error {
		e, err := decodeEntry(v)
		if err != nil || !e.deleted {
			return err
		}
		return b.Set(append(x.versionKey(sectionDeletes, e.Version), k[len(x.Prefix)+1:]...), nil, nil)
	})
}

// addressOf reads the two columns that follow cols.
func addressOf(cols []value.Column, rows *block.Block, i int) Row {
	return Row{rows.Col(len(cols)).Int64(i), rows.Col(len(cols) + 1).Int64(i)}
}

// Restore gives live rows their entries. The rows have cols and then their address.
func (x Index) Restore(cols []value.Column, rows *block.Block, countsAs func(version int64) int64) (err error) {
	it, err := x.DB.NewIter(nil)
	if err != nil {
		return err
	}
	b := x.DB.NewBatch()
	defer func() { err = errors.Join(err, it.Close(), b.Close()) }()
	keys, sequence := rowset.KeyColumns(cols), slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence })
	for i := range rows.Rows() {
		k := rows.AppendKey(x.key(sectionKeys, nil), keys, i)
		was, err := entryOf(get(it, k))
		if err != nil {
			return err
		}
		e := entry{Row: addressOf(cols, rows, i), countsAs: was.countsAs}
		if e.Row != was.Row {
			e.countsAs = countsAs(e.Version)
		}
		if sequence >= 0 {
			e.sequence = rows.AppendKey(nil, []int{sequence}, i)
		}
		if HasRowStore(cols) {
			e.stored = appendRow(nil, cols, rows, i)
		}
		if err := errors.Join(b.Set(k, e.encode(), nil), x.spill(b, batchBytes)); err != nil {
			return err
		}
	}
	return x.spill(b, 0)
}

// Audit compares an index with the live rows of its tablet, in any order and little memory.
type Audit struct {
	seed maphash.Seed
	sum  uint64
	buf  []byte
}

// NewAudit begins an audit.
func NewAudit() *Audit { return &Audit{seed: maphash.MakeSeed()} }

func (a *Audit) hash(row Row) uint64 {
	a.buf = binary.AppendUvarint(binary.AppendUvarint(a.buf, uint64(row.Version)), uint64(row.N))
	return maphash.Bytes(a.seed, a.buf)
}

// Add takes live rows, which have cols and then their address.
func (a *Audit) Add(cols []value.Column, rows *block.Block) {
	keys := rowset.KeyColumns(cols)
	for i := range rows.Rows() {
		a.buf = rows.AppendKey(a.buf[:0], keys, i)
		a.sum += a.hash(addressOf(cols, rows, i))
	}
}

// ErrDiffers says that an index does not describe the rows of its tablet.
var ErrDiffers = doriserr.New(doriserr.Corrupt, "the key index does not match the rows")

// Finish reads all keys and stored rows of a view, as long as more says so.
func (a *Audit) Finish(v *View, more func() bool) error {
	var d RowDecoder
	err := v.walk(Range{}, keyrun.Scan, more, func(key []byte, e entry) error {
		if e.deleted {
			return nil
		}
		a.buf = append(a.buf[:0], key...)
		a.sum -= a.hash(e.Row)
		if len(e.stored) == 0 {
			return nil
		}
		if _, err := d.split(e.stored); err != nil || slices.ContainsFunc(d.cells, func(c cell) bool { return !c.null && !c.valid() }) {
			return ErrDiffers
		}
		return nil
	})
	if err == nil && a.sum != 0 && more() {
		return ErrDiffers
	}
	return err
}
