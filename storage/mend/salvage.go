package mend

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// Gap is the keys with From <= key < To.
type Gap struct{ From, To []byte }

// Everything is the gap of a Pebble that is lost as a whole.
var Everything = Gap{From: []byte{0}, To: []byte{0xff}}

// Gaps are the keys of which nothing is known.
type Gaps []Gap

// Touch reports whether a key that starts with a prefix can be in a gap.
func (gaps Gaps) Touch(prefix []byte) bool {
	return slices.ContainsFunc(gaps, func(g Gap) bool {
		return bytes.Compare(prefix, g.To) < 0 && (bytes.Compare(g.From, prefix) <= 0 || bytes.HasPrefix(g.From, prefix))
	})
}

// Salvage makes a sound file that can take the place of a damaged table while the Pebble is
// closed. It has the table's size, which the MANIFEST knows, and all that lies before the
// first and behind the last damaged block.
func Salvage(o *pebble.Options, table Table) (file []byte, lost Gaps, err error) {
	t, err := openTable(o.FS, table.Path)
	if err == nil {
		bad := t.read(o, func(r *sstable.Reader) (err error) {
			file, err = build(o, table.Size, func(w sstable.RawWriter) (err error) {
				lost, err = copyTable(w, r, table.Keys)
				return err
			})
			return err
		})
		if err = errors.Join(t.trouble, t.f.Close()); bad == nil {
			return file, lost, err
		}
	}
	if err != nil && !errors.Is(err, ErrDamaged) {
		return nil, nil, err
	}
	file, err = build(o, table.Size, func(sstable.RawWriter) error { return nil })
	return file, Gaps{table.Keys}, err
}

// build writes a table of a size. Large blocks and the lack of a filter make it fit.
func build(o *pebble.Options, size int64, fill func(sstable.RawWriter) error) ([]byte, error) {
	o = o.Clone()
	o.EnsureDefaults()
	wo := o.MakeWriterOptions(0, o.FormatMajorVersion.MaxTableFormat())
	wo.FilterPolicy, wo.BlockSize, wo.BlockPropertyCollectors = nil, 32<<10, nil
	var out objstorage.MemObj
	w := sstable.NewRawWriter(&out, wo)
	if err := errors.Join(fill(w), w.Close()); err != nil {
		return nil, err
	}
	b := out.Data()
	if int64(len(b)) > size {
		return nil, errors.New("what is left of the table does not fit into its size")
	}
	// Only the footer is found from the end.
	return slices.Insert(b, len(b)-footerBytes, make([]byte, int(size)-len(b))...), nil
}

// copyTable fails if it cannot tell which keys the table had or deleted.
func copyTable(w sstable.RawWriter, r *sstable.Reader, keys Gap) (Gaps, error) {
	if err := copyRangeDeletions(w, r); err != nil {
		return nil, err
	}
	last, whole, err := copyPoints(w, r, nil)
	if whole || err != nil {
		return nil, err
	}
	gap := keys
	if last != nil {
		gap.From = after(last)
	}
	it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, err
	}
	var first []byte
	for kv := it.Last(); kv != nil; kv = it.Prev() {
		first = append(first[:0], kv.K.UserKey...)
	}
	_ = it.Close() // it has met the damage from behind
	if first == nil {
		return Gaps{gap}, nil
	}
	// The newest value of that key may be in the block before.
	gap.To = after(first)
	// It stays if it can be found, since a value that never changes is of use in a gap too.
	var copied []byte
	if bytes.Compare(first, last) > 0 {
		copied, whole, err = copyPoints(w, r, first)
	}
	if copied == nil && err == nil {
		_, whole, err = copyPoints(w, r, gap.To)
	}
	if err == nil && !whole {
		err = ErrDamaged
	}
	return Gaps{gap}, err
}

// copyPoints copies from a key on, to the end or to a damaged block.
func copyPoints(w sstable.RawWriter, r *sstable.Reader, from []byte) (last []byte, whole bool, err error) {
	it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, false, err
	}
	for kv := it.SeekGE(from, 0); kv != nil && err == nil; kv = it.Next() {
		var v []byte
		if v, _, err = kv.Value(nil); err == nil {
			err = w.Add(kv.K, v, false)
		}
		last = append(last[:0], kv.K.UserKey...)
	}
	whole = it.Error() == nil
	return last, it.Close() == nil && whole, err
}

func copyRangeDeletions(w sstable.RawWriter, r *sstable.Reader) error {
	it, err := r.NewRawRangeDelIter(context.Background(), sstable.NoFragmentTransforms, sstable.NoReadEnv)
	if it == nil || err != nil {
		return err
	}
	defer it.Close()
	span, err := it.First()
	for span != nil && err == nil {
		if err = w.EncodeSpan(span.Clone()); err == nil {
			span, err = it.Next()
		}
	}
	return err
}
