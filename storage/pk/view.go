package pk

import (
	"bytes"
	"errors"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/doriserr"
)

// Range is the keys with From <= key < To. The bounds are encodings of leading key
// columns; an empty one leaves its side open.
type Range struct {
	From, To   []byte
	Descending bool
}

// After is the bound just above all keys that start with some whole columns.
func After(prefix []byte) []byte { return append(slices.Clip(prefix), 0xff) }

// Hit is the live row of a key. Its slices are valid until the View reads on.
type Hit struct {
	Row
	Key []byte
	// Stored is for a RowDecoder; it is empty without a row store.
	Stored []byte
}

// View is an index at a version, for one goroutine. Where Trim took what it needs, it
// fails with doriserr.VersionGone.
type View struct {
	x       Index
	version int64
	it      *pebble.Iterator
	buf     []byte
	// kept says that the version is known not to be trimmed.
	kept bool
}

// View reads the index as r has it. The version must not be above the last one whose
// Publish was finished: later entries may be those of an abandoned one.
func (x Index) View(r pebble.Reader, version int64) (*View, error) {
	it, err := r.NewIter(nil)
	return &View{x: x, version: version, it: it}, err
}

// Close ends the view.
func (v *View) Close() error { return v.it.Close() }

// Find looks up the live row of a key.
func (v *View) Find(key []byte) (Hit, bool, error) {
	v.buf = append(append(append(v.buf[:0], v.x.Prefix...), sectionKeys), key...)
	newest, err := get(v.it, v.buf)
	if err != nil {
		return Hit{}, false, err
	}
	e, err := v.entryAt(key, newest)
	return Hit{e.Row, key, e.stored}, err == nil && e.live(), err
}

// entryAt goes back from an encoded entry to the one that held the key at the version.
func (v *View) entryAt(key, encoded []byte) (entry, error) {
	for later := int64(math.MaxInt64); len(encoded) > 0; {
		e, err := decodeEntry(encoded)
		if err != nil || e.Version <= v.version {
			return e, err
		}
		if e.Version >= later {
			return entry{}, doriserr.New(doriserr.Corrupt, "the history of key %.32x does not go back from version %d", key, later)
		}
		later = e.Version
		if encoded, err = get(v.it, v.x.historyKey(e.Version, key)); err != nil {
			return entry{}, err
		}
	}
	return entry{}, v.checkKept()
}

// checkKept makes sure that a missing entry means that there was none.
func (v *View) checkKept() error {
	if v.kept {
		return nil
	}
	oldest, err := v.x.number(v.it, sectionOldest)
	if err == nil && v.version < oldest {
		return doriserr.New(doriserr.VersionGone, "version %d can no longer be read by key: the oldest is %d", v.version, oldest)
	}
	v.kept = err == nil
	return err
}

// Walk visits the live rows of a range in its order, as long as more says so. That is
// asked at deleted keys too, of which there may be many.
func (v *View) Walk(r Range, more func() bool, visit func(Hit) error) error {
	return v.walk(r, more, func(key []byte, e entry) error {
		if !e.live() {
			return nil
		}
		return visit(Hit{e.Row, key, e.stored})
	})
}

// Deletes visits the keys that a delete above a version holds, with its encoded sequence value.
func (v *View) Deletes(above int64, visit func(key, sequence []byte) error) error {
	return v.walk(Range{}, func() bool { return true }, func(key []byte, e entry) error {
		if !e.deleted || e.Version <= above {
			return nil
		}
		return visit(key, e.sequence)
	})
}

func (v *View) walk(r Range, more func() bool, visit func(key []byte, e entry) error) (err error) {
	from, to := v.x.key(sectionKeys, r.From), v.x.key(sectionKeys, r.To)
	if len(r.To) == 0 {
		to = After(to)
	}
	if err := v.checkKept(); err != nil || bytes.Compare(from, to) >= 0 {
		return err
	}
	it, err := v.it.Clone(pebble.CloneOptions{IterOptions: &pebble.IterOptions{LowerBound: from, UpperBound: to}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	// Next would step through every overwritten entry of a hot key.
	first, next := it.First, it.NextPrefix
	if r.Descending {
		first, next = it.Last, it.Prev
	}
	for first(); it.Valid() && more(); next() {
		newest, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		key := it.Key()[len(v.x.Prefix)+1:]
		e, err := v.entryAt(key, newest)
		if err == nil {
			err = visit(key, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Trim adds to a batch that versions below one, which a View may read, cannot be read any
// more. Only one Trim may be under way, but beside a Publish.
func (x Index) Trim(b *pebble.Batch, version int64) (err error) {
	it, err := x.DB.NewIter(nil)
	if err != nil {
		return err
	}
	oldest, err := x.number(it, sectionOldest)
	if err = errors.Join(err, it.Close()); err != nil || version <= oldest {
		return err
	}
	return errors.Join(x.dropHistory(b, oldest+1, version), x.setNumber(b, sectionOldest, version))
}
