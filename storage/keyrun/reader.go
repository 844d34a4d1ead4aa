package keyrun

import (
	"bytes"
	"errors"
	"slices"
	"sync"
)

// List is the runs of a set at one moment, the oldest first. It must not be changed.
type List []*Run

// Complete reports whether the runs have all entries of their index. Until Set.Adopt, the oldest ones are elsewhere.
func (l List) Complete() bool { return len(l) > 0 && l[0].number == 0 }

// Release ends a Set.Pin.
func (l List) Release() {
	for _, r := range l {
		r.release()
	}
}

// Reader reads runs, for one goroutine. It is fastest if keys come in ascending order. What it returns
// is valid until its next call. No key is empty.
type Reader struct {
	// Passed says that an entry was passed over because it is newer than the version that was asked for.
	Passed bool
	// cursors has the newest run first.
	cursors    []*cursor
	descending bool
	// key is the last one that Next returned.
	key, spare []byte
}

var readers = sync.Pool{New: func() any { return new(Reader) }}

// Read returns a reader, which must be closed before the list is released.
func (l List) Read(use Use) *Reader {
	r := readers.Get().(*Reader)
	r.Passed, r.cursors = false, slices.Grow(r.cursors[:0], len(l))[:len(l)]
	for i, c := range r.cursors {
		if c == nil {
			c = new(cursor)
		}
		r.cursors[i], c.run, c.use = c, l[len(l)-1-i], use
	}
	return r
}

// Close ends the reader.
func (r *Reader) Close() {
	for _, c := range r.cursors {
		c.close()
		if cap(c.stored)+cap(c.ahead)+cap(c.ownRoot.data)+cap(c.ownSection.data)+cap(c.ownBlock.data) > sectionBytes/2 {
			c.buffers = buffers{}
		}
	}
	readers.Put(r)
}

// Get returns the newest entry of a key through a version, nil if there is none.
func (r *Reader) Get(key []byte, version int64) (Entry, error) {
	if len(r.cursors) == 0 {
		return nil, nil
	}
	head, p := head(key), fingerprintOf(key)
	for _, c := range r.cursors {
		c.toSectionOf(key, head)
		if c.filter.mayHave(p) {
			c.seek(key)
			e := r.entryAt(c, key, version)
			if e != nil {
				return e, nil
			}
		}
		if c.err != nil {
			return nil, c.err
		}
	}
	return nil, nil
}

func (r *Reader) entryAt(c *cursor, key []byte, version int64) Entry {
	for ; c.at(key); c.next() {
		if c.entry.Version() <= version {
			return c.entry
		}
		r.Passed = true
	}
	return nil
}

// Start begins a walk upwards from a key, or downwards from just below it. Get ends the walk.
func (r *Reader) Start(key []byte, descending bool) {
	r.descending, r.key = descending, r.key[:0]
	for _, c := range r.cursors {
		if descending {
			r.spare = c.seekBelow(key, r.spare)
		} else {
			c.seek(key)
		}
	}
}

// Next returns the next key of a walk, nil at its end, and what Get would return for it.
func (r *Reader) Next(version int64) (key []byte, e Entry, err error) {
	for _, c := range r.cursors {
		if c.at(r.key) {
			r.leave(c)
		}
	}
	first, err := r.first()
	if first == nil {
		return nil, nil, err
	}
	r.key = append(r.key[:0], first.key...)
	for _, c := range r.cursors {
		if !c.at(r.key) {
			continue
		}
		e = r.entryAt(c, r.key, version)
		if e != nil || c.err != nil {
			return r.key, e, c.err
		}
		r.leave(c)
	}
	return r.key, nil, nil
}

// leave moves a cursor on from the current key.
func (r *Reader) leave(c *cursor) {
	if r.descending {
		r.spare = c.seekBelow(r.key, r.spare)
	} else {
		c.skip(r.key)
	}
}

// first returns the newest of the cursors that are at the walk's next key, nil at the end and after an error.
func (r *Reader) first() (first *cursor, _ error) {
	for _, c := range r.cursors {
		switch {
		case c.entry == nil:
			if c.err != nil {
				return nil, c.err
			}
		case first == nil:
			first = c
		case c.head != first.head:
			if c.head < first.head != r.descending {
				first = c
			}
		default:
			if order := bytes.Compare(c.key, first.key); order != 0 && order < 0 != r.descending {
				first = c
			}
		}
	}
	return first, nil
}

// Each visits the entries in the order of a run. later is the version that replaced one, 0 for the newest
// of its key. Where a large publish has written a key twice, only the last entry counts.
func (l List) Each(visit func(key []byte, e Entry, later int64) error) error {
	r := l.Read(Scan)
	defer r.Close()
	r.Start(nil, false)
	for later := int64(0); ; {
		c, err := r.first()
		if c == nil {
			return err
		}
		if !bytes.Equal(c.key, r.key) {
			r.key, later = append(r.key[:0], c.key...), 0
		}
		if version := c.entry.Version(); version != later {
			if err := visit(c.key, c.entry, later); err != nil {
				return err
			}
			later = version
		}
		c.next()
	}
}

// Rescue visits the newest entry of each key in each run, the oldest run first. It leaves out damaged pages.
func (l List) Rescue(visit func(key []byte, e Entry) error) error {
	r := l.Read(Scan)
	defer r.Close()
	for _, c := range slices.Backward(r.cursors) {
		for from := []byte{}; from != nil; from = c.pastDamage() {
			for c.seek(from); c.entry != nil; c.skip(r.key) {
				r.key = append(r.key[:0], c.key...)
				if err := visit(c.key, c.entry); err != nil {
					return err
				}
			}
			if c.err != nil && !errors.Is(c.err, ErrDamaged) {
				return c.err
			}
		}
	}
	return nil
}

// pastDamage clears the error, and returns the first key behind the page that caused it; nil if there is none.
func (c *cursor) pastDamage() []byte {
	if c.err == nil || c.root == nil {
		return nil
	}
	last := c.sections().key(c.sectionAt)
	if c.section != nil {
		last = directory(c.section.data).key(c.blockAt)
	}
	c.err, c.low, c.high = nil, 0, 0
	return append(slices.Clip(last), 0)
}
