package pk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/internal/bin"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// Version is what the metadata log says about a version.
type Version struct {
	Number int64
	// CountsAs ranks its rows among those with equal sequence values; 0 means Number.
	CountsAs int64
	// Forget is the last version whose deletes no longer keep a row out.
	Forget int64
}

// Unique reports whether the columns are those of a UNIQUE KEY table.
func Unique(cols []value.Column) bool { return slices.ContainsFunc(cols, isSign) }

func isSign(c value.Column) bool { return c.DeleteSign }

// Needed returns the columns that Publish.Add reads.
func Needed(cols []value.Column) []value.Column {
	return slices.DeleteFunc(slices.Clone(cols), func(c value.Column) bool { return !c.Key && !c.Sequence && !c.DeleteSign })
}

// entry is the row, or the delete, that holds a key. The zero value is none.
type entry struct {
	Row
	countsAs int64
	deleted  bool
	sequence []byte
}

func (e entry) exists() bool { return e.Version != 0 }

// beats reports whether e takes the key from an entry that was published before it.
func (e entry) beats(old entry) bool {
	return cmp.Or(bytes.Compare(e.sequence, old.sequence), cmp.Compare(e.countsAs, old.countsAs)) >= 0
}

func (e entry) encode() []byte {
	if !e.exists() {
		return nil
	}
	b := make([]byte, 1, 16+len(e.sequence))
	if e.deleted {
		b[0] = 1
	}
	for _, v := range [...]int64{e.Version, e.N, e.Version - e.countsAs} {
		b = binary.AppendUvarint(b, uint64(v))
	}
	return append(b, e.sequence...)
}

func decodeEntry(b []byte) (e entry, err error) {
	in := bin.NewReader(b)
	flags := in.Byte()
	e.deleted, e.Version, e.N = flags == 1, in.Int64(), in.Int64()
	e.countsAs = e.Version - in.Int64()
	e.sequence = bytes.Clone(in.Bytes(in.Len()))
	if in.Done() != nil || flags > 1 {
		return e, fmt.Errorf("cannot read the key index entry %x", b)
	}
	return e, nil
}

// Publish applies the rows of one version to an index. It takes effect with the batch
// given to Finish, and may be abandoned at any point before.
//
// The changes of each block but the last go ahead in a batch of their own, along with
// what takes them back, so that a version of any size takes little memory.
type Publish struct {
	x Index
	v Version
	// changes are those of the last block, by key.
	changes map[string]change
	// marks are the encoded marks of finished parts, dead those of the current one.
	marks [][]byte
	dead  []Row
	ahead bool
}

type change struct{ from, to entry }

// Publish begins a version, which must follow all that were finished.
func (x Index) Publish(v Version) (*Publish, error) {
	v.CountsAs = cmp.Or(v.CountsAs, v.Number)
	return &Publish{x: x, v: v, changes: map[string]change{}}, x.undo()
}

// undo takes back what an unfinished publish wrote ahead. It leaves the list of
// deletes alone, which may name more than there is.
func (x Index) undo() error {
	undone := false
	err := x.rewrite(sectionUndo, func(b *pebble.Batch, k, v []byte) error {
		undone = true
		return put(b, x.key(sectionKeys, k[len(x.Prefix)+1:]), v)
	})
	if err != nil || !undone {
		return err
	}
	b := x.DB.NewBatch()
	defer b.Close()
	return errors.Join(x.dropUndo(b), x.spill(b, 0))
}

func (x Index) dropUndo(b *pebble.Batch) error {
	return b.DeleteRange(x.key(sectionUndo, nil), x.key(sectionUndo+1, nil), nil)
}

func (x Index) keys() (*pebble.Iterator, error) {
	return x.DB.NewIter(&pebble.IterOptions{LowerBound: x.key(sectionKeys, nil), UpperBound: x.key(sectionKeys+1, nil)})
}

// find returns what the publish has made of a key so far.
func (p *Publish) find(it *pebble.Iterator, key []byte) (change, error) {
	if c, ok := p.changes[string(key)]; ok {
		return c, nil
	}
	if k := p.x.key(sectionKeys, key); !it.SeekPrefixGE(k) || !bytes.Equal(it.Key(), k) {
		return change{}, it.Error()
	}
	v, err := it.ValueAndErr()
	if err != nil {
		return change{}, err
	}
	e, err := decodeEntry(v)
	return change{e, e}, err
}

func (p *Publish) forgotten(e entry) bool {
	return e.deleted && e.Version <= p.v.Forget && e.Version < p.v.Number
}

// Add takes the next rows of the current part, the first of which is at a position.
func (p *Publish) Add(cols []value.Column, rows *block.Block, position int) (err error) {
	if err := p.writeAhead(); err != nil {
		return err
	}
	it, err := p.x.keys()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	keys, sign := rowset.KeyColumns(cols), rows.Col(slices.IndexFunc(cols, isSign))
	sequence := slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence })
	var key []byte
	for i := range rows.Rows() {
		e := entry{Row: At(p.v.Number, uint32(len(p.marks)), position+i), countsAs: p.v.CountsAs, deleted: sign.Int64(i) != 0}
		if sequence >= 0 {
			e.sequence = AppendKey(nil, rows, []int{sequence}, i)
		}
		key = AppendKey(key[:0], rows, keys, i)
		c, err := p.find(it, key)
		if err != nil {
			return err
		}
		old := c.to
		wins := !old.exists() || p.forgotten(old) || e.beats(old)
		// A delete is dead from birth, so scans need no filter on the sign.
		if !wins || e.deleted {
			p.dead = append(p.dead, e.Row)
		}
		if !wins {
			continue
		}
		if old.exists() && !old.deleted {
			p.dead = append(p.dead, old.Row)
		}
		p.changes[string(key)] = change{c.from, e}
	}
	return nil
}

// EndPart ends a part.
func (p *Publish) EndPart() {
	slices.SortFunc(p.dead, Row.Compare)
	p.marks, p.dead = append(p.marks, encodeMarks(p.dead)), nil
}

// writeAhead moves the changes so far out of memory.
func (p *Publish) writeAhead() error {
	if len(p.changes) == 0 {
		return nil
	}
	p.ahead = true
	b := p.x.DB.NewBatch()
	defer b.Close()
	for key, c := range p.changes {
		if c.from.Version == p.v.Number {
			continue // an earlier block saved the entry
		}
		if err := b.Set(p.x.key(sectionUndo, []byte(key)), c.from.encode(), nil); err != nil {
			return err
		}
	}
	if err := p.writeChanges(b); err != nil {
		return err
	}
	p.changes = map[string]change{}
	return p.x.Apply(b)
}

func (p *Publish) writeChanges(b *pebble.Batch) error {
	for key, c := range p.changes {
		err := b.Set(p.x.key(sectionKeys, []byte(key)), c.to.encode(), nil)
		if err == nil && c.to.deleted {
			err = b.Set(append(p.x.versionKey(sectionDeletes, p.v.Number), key...), nil, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Finish adds the rest of the publish to a batch.
func (p *Publish) Finish(b *pebble.Batch) error {
	errs := []error{p.forget(b), p.writeChanges(b)}
	for part, marks := range p.marks {
		if len(marks) > 0 {
			errs = append(errs, b.Set(binary.BigEndian.AppendUint32(p.x.versionKey(sectionMarks, p.v.Number), uint32(part)), marks, nil))
		}
	}
	if p.ahead {
		errs = append(errs, p.x.dropUndo(b))
	}
	return errors.Join(errs...)
}

// forgetLimit bounds the forgotten deletes that one publish removes.
const forgetLimit = 16 << 10

// forget frees the space of forgotten deletes. No decision depends on how far it gets.
func (p *Publish) forget(b *pebble.Batch) error {
	if p.v.Forget == 0 {
		return nil
	}
	it, err := p.x.keys()
	if err != nil {
		return err
	}
	end, n := p.x.versionKey(sectionDeletes, min(p.v.Forget+1, p.v.Number)), 0
	err = scan(p.x.DB, p.x.key(sectionDeletes, nil), end, func(k, _ []byte) error {
		if n++; n > forgetLimit {
			return errStop
		}
		key := k[len(end):]
		c, err := p.find(it, key)
		if err == nil && p.forgotten(c.to) {
			err = b.Delete(p.x.key(sectionKeys, key), nil)
		}
		return errors.Join(err, b.Delete(k, nil))
	})
	return errors.Join(err, it.Close())
}
