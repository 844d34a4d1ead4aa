package pk

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/doriserr"
	"dorisgo/storage/keyrun"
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
	// runs is nil until Find needs it.
	runs *keyrun.Reader
	buf  []byte
	// kept says that the version is known not to be trimmed.
	kept bool
	// unpin says that the pin of the index is the view's own.
	unpin bool
}

// View reads a pinned index as r has it. The version must not be above the last one whose
// Publish was finished: later entries may be those of an abandoned one.
func (x Index) View(r pebble.Reader, version int64) (*View, error) {
	it, err := r.NewIter(nil)
	return &View{x: x, version: version, it: it}, err
}

// ViewNow is View of an index that is not pinned, as it is now. No Trim may run beside the call.
func (x Index) ViewNow(version int64) (*View, error) {
	v, err := x.View(x.DB, version)
	if err == nil {
		v.x, v.unpin = x.Pin(), true
	}
	return v, err
}

// Close ends the view.
func (v *View) Close() error {
	if v.runs != nil {
		v.runs.Close()
	}
	if v.unpin {
		v.x.Unpin()
	}
	return v.it.Close()
}

// Find looks up the live row of a key.
func (v *View) Find(key []byte) (Hit, bool, error) {
	encoded, err := v.findInRuns(key)
	if encoded == nil && err == nil && !v.x.pinned.Complete() {
		v.buf = append(append(append(v.buf[:0], v.x.Prefix...), sectionKeys), key...)
		encoded, err = get(v.it, v.buf)
	}
	if err != nil {
		return Hit{}, false, err
	}
	e, err := v.entryAt(key, encoded)
	return Hit{e.Row, key, e.stored}, err == nil && e.live(), err
}

func (v *View) findInRuns(key []byte) ([]byte, error) {
	if len(v.x.pinned) == 0 {
		return nil, nil
	}
	if v.runs == nil {
		v.runs = v.x.pinned.Read(keyrun.Query)
	}
	encoded, err := v.runs.Get(key, v.version)
	if err == nil && v.runs.Passed {
		err = v.checkKept() // a merge may have dropped the entry in between
	}
	return encoded, err
}

// entryAt goes back from an encoded entry to the one that held the key at the version.
func (v *View) entryAt(key, encoded []byte) (found entry, err error) {
	err = v.x.goBack(v.it, key, encoded, func(e entry, _ []byte, _ int64) (bool, error) {
		if e.Version <= v.version {
			found = e
		}
		return !found.exists(), nil
	})
	if err == nil && !found.exists() {
		err = v.checkKept()
	}
	return found, err
}

// goBack visits an entry and its history in Pebble, as long as visit says so. later is the version that replaced one, 0 for the first.
func (x Index) goBack(it *pebble.Iterator, key, encoded []byte, visit func(e entry, encoded []byte, later int64) (bool, error)) error {
	for later := int64(0); len(encoded) > 0; {
		e, err := decodeEntry(encoded)
		if err != nil {
			return err
		}
		if later != 0 && e.Version >= later {
			return doriserr.New(doriserr.Corrupt, "the history of key %.32x does not go back from version %d", key, later)
		}
		more, err := visit(e, encoded, later)
		if err != nil || !more {
			return err
		}
		later = e.Version
		if encoded, err = get(it, x.historyKey(later, key)); err != nil {
			return err
		}
	}
	return nil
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
	return v.walk(r, keyrun.Query, more, func(key []byte, e entry) error {
		if !e.live() {
			return nil
		}
		return visit(Hit{e.Row, key, e.stored})
	})
}

// Deletes visits the keys that a delete above a version holds, with its encoded sequence value.
func (v *View) Deletes(above int64, visit func(key, sequence []byte) error) error {
	return v.walk(Range{}, keyrun.Scan, always, func(key []byte, e entry) error {
		if !e.deleted || e.Version <= above {
			return nil
		}
		return visit(key, e.sequence)
	})
}

func always() bool { return true }

// walk visits the keys of a range that have an entry at the version, in the runs or else in Pebble.
func (v *View) walk(r Range, use keyrun.Use, more func() bool, visit func(key []byte, e entry) error) error {
	if len(r.To) == 0 {
		r.To = After(nil)
	}
	if err := v.checkKept(); err != nil || bytes.Compare(r.From, r.To) >= 0 {
		return err
	}
	start, sign := r.From, 1
	if r.Descending {
		start, sign = r.To, -1
	}
	emit := func(key, encoded []byte) error {
		e, err := v.entryAt(key, encoded)
		if err != nil || !e.exists() {
			return err
		}
		return visit(key, e)
	}
	runs := v.x.pinned.Read(use)
	defer runs.Close()
	runs.Start(start, r.Descending)
	key, encoded, err := runs.Next(v.version)
	// emitRuns goes on to just before a key, or with nil to the end of the range.
	emitRuns := func(until []byte) error {
		for err == nil && key != nil && r.has(key) && (until == nil || sign*bytes.Compare(key, until) < 0) && more() {
			if err = emit(key, encoded); err == nil {
				key, encoded, err = runs.Next(v.version)
			}
		}
		return err
	}
	failed := v.walkPebble(r, more, func(older, newest []byte) error {
		if err := emitRuns(older); err != nil || !more() || encoded != nil && bytes.Equal(key, older) {
			return err
		}
		return emit(older, newest)
	})
	if failed != nil {
		return failed
	}
	return emitRuns(nil)
}

func (r Range) has(key []byte) bool {
	return bytes.Compare(key, r.From) >= 0 && bytes.Compare(key, r.To) < 0
}

func (v *View) walkPebble(r Range, more func() bool, visit func(key, newest []byte) error) (err error) {
	if v.x.pinned.Complete() {
		return nil
	}
	bounds := &pebble.IterOptions{LowerBound: v.x.key(sectionKeys, r.From), UpperBound: v.x.key(sectionKeys, r.To)}
	it, err := v.it.Clone(pebble.CloneOptions{IterOptions: bounds})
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
		if err == nil {
			err = visit(it.Key()[len(v.x.Prefix)+1:], newest)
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
