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
	"dorisgo/internal/bin"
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
	if HasRowStore(cols) {
		return cols
	}
	return slices.DeleteFunc(slices.Clone(cols), func(c value.Column) bool { return !c.Key && !c.Sequence && !c.DeleteSign })
}

// entry is the row, or the delete, that holds a key. The zero value is none.
type entry struct {
	Row
	countsAs int64
	deleted  bool
	sequence []byte
	// stored is the row itself, if there is a row store.
	stored []byte
}

func (e entry) exists() bool { return e.Version != 0 }

// beats reports whether e takes the key from an entry that was published before it.
func (e entry) beats(old entry) bool {
	return cmp.Or(bytes.Compare(e.sequence, old.sequence), cmp.Compare(e.countsAs, old.countsAs)) >= 0
}

func (e entry) encode() []byte { return e.appendTo(nil) }

func (e entry) appendTo(b []byte) []byte {
	switch {
	case !e.exists():
		return b
	case e.deleted:
		b = append(b, 1)
	default:
		b = append(b, 0)
	}
	for _, v := range [...]int64{e.Version, e.N, e.Version - e.countsAs, int64(len(e.sequence))} {
		b = binary.AppendUvarint(b, uint64(v))
	}
	return append(append(b, e.sequence...), e.stored...)
}

// decodeEntry returns an entry that aliases b.
func decodeEntry(b []byte) (e entry, err error) {
	in := bin.NewReader(b)
	flags := in.Byte()
	e.deleted, e.Version, e.N = flags == 1, in.Int64(), in.Int64()
	e.countsAs = e.Version - in.Int64()
	e.sequence = in.Bytes(int(in.Uvarint()))
	e.stored = in.Bytes(in.Len())
	if in.Done() != nil || flags > 1 {
		return e, fmt.Errorf("cannot read the key index entry %.32x", b)
	}
	return e, nil
}

// Publish applies the rows of one version to an index. It takes effect with the batch
// given to Finish, and may be abandoned at any point before.
//
// The changes of each block but the last go ahead in a batch of their own, so that a
// version of any size takes little memory. The entries that they replace are kept as
// history, which serves older reads and takes an abandoned publish back.
type Publish struct {
	x Index
	v Version
	// changes are those of the last block.
	changes changes
	// rowBytes is the size of the stored rows in changes.
	rowBytes int
	// marks are the encoded marks of finished parts, dead those of the current one.
	marks [][]byte
	dead  []Row
	ahead bool
	// key is the memory for a key of Pebble.
	key []byte
}

// Publish begins a version, which must follow all that were finished.
func (x Index) Publish(v Version) (*Publish, error) {
	v.CountsAs = cmp.Or(v.CountsAs, v.Number)
	return &Publish{x: x, v: v}, x.undo()
}

// undo takes back what an unfinished publish wrote ahead. It leaves the list of
// deletes alone, which may name more than there is.
func (x Index) undo() error {
	it, err := x.DB.NewIter(nil)
	if err != nil {
		return err
	}
	version, err := x.number(it, sectionUndo)
	if err = errors.Join(err, it.Close()); err != nil || version == 0 {
		return err
	}
	from := x.historyKey(version, nil)
	err = x.rewrite(from, x.historyKey(version+1, nil), func(b *pebble.Batch, k, v []byte) error {
		return put(b, x.key(sectionKeys, k[len(from):]), v)
	})
	if err != nil {
		return err
	}
	return x.write(func(b *pebble.Batch) error {
		return errors.Join(x.dropHistory(b, version, version), b.Delete(x.key(sectionUndo, nil), nil))
	})
}

// find returns what the publish has made of a key so far.
func (p *Publish) find(it *pebble.Iterator, key []byte) (change, error) {
	if c := p.changes.find(key); c != nil {
		return *c, nil
	}
	v, err := get(it, p.entryKey(key))
	if len(v) == 0 {
		return change{}, err
	}
	e, err := decodeEntry(bytes.Clone(v))
	return change{from: e, to: e}, err
}

// entryKey is where the entry of a key is. It is valid until the next call.
func (p *Publish) entryKey(key []byte) []byte {
	p.key = append(append(append(p.key[:0], p.x.Prefix...), sectionKeys), key...)
	return p.key
}

func (p *Publish) forgotten(e entry) bool {
	return e.deleted && e.Version <= p.v.Forget && e.Version < p.v.Number
}

// Add takes the next rows of the current part, the first of which is at a position.
func (p *Publish) Add(cols []value.Column, rows *block.Block, position int) (err error) {
	for next := 0; next < rows.Rows() && err == nil; {
		if err = p.spill(); err == nil {
			next, err = p.addSome(cols, rows, position, next)
		}
	}
	return err
}

// addSome takes rows until a batch is full, which a few small ones can do by replacing
// large ones. It returns the first that it did not take.
func (p *Publish) addSome(cols []value.Column, rows *block.Block, position, first int) (i int, err error) {
	it, err := p.x.DB.NewIter(nil)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	keys, sign := rowset.KeyColumns(cols), rows.Col(slices.IndexFunc(cols, isSign))
	sequence := slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence })
	store := HasRowStore(cols)
	p.changes.list = slices.Grow(p.changes.list, min(rows.Rows()-first, batchBytes/changeBytes))
	var key, row []byte
	for i = first; i < rows.Rows() && p.rowBytes < batchBytes; i++ {
		e := entry{Row: At(p.v.Number, uint32(len(p.marks)), position+i), countsAs: p.v.CountsAs, deleted: sign.Int64(i) != 0}
		if sequence >= 0 {
			e.sequence = rows.AppendKey(nil, []int{sequence}, i)
		}
		key = rows.AppendKey(key[:0], keys, i)
		c, err := p.find(it, key)
		if err != nil {
			return 0, err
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
		if old.live() {
			p.dead = append(p.dead, old.Row)
		}
		if store && !e.deleted {
			row = appendRow(row[:0], cols, rows, i)
			e.stored = bytes.Clone(row)
		}
		p.changes.set(key, c.from, e)
		p.rowBytes += len(c.from.stored) + len(e.stored)
	}
	return i, nil
}

// EndPart ends a part.
func (p *Publish) EndPart() {
	slices.SortFunc(p.dead, Row.Compare)
	p.marks, p.dead = append(p.marks, encodeMarks(p.dead)), nil
}

// RowBytes is the size of the row store's rows among the changes that are in memory.
func (p *Publish) RowBytes() int { return p.rowBytes }

// BatchBytes estimates the batch that takes the changes in memory, which need not grow then.
func (p *Publish) BatchBytes() int { return p.rowBytes + changeBytes*len(p.changes.list) }

// changeBytes is about what a change with a short key and its history take beside their rows.
const changeBytes = 128

// WriteAhead moves the changes so far out of memory.
func (p *Publish) WriteAhead() error {
	err := p.spill()
	p.changes = changes{}
	return err
}

// spill is WriteAhead that keeps the memory for the next block.
func (p *Publish) spill() error {
	if len(p.changes.list) == 0 {
		return nil
	}
	p.ahead = true
	b := p.x.DB.NewBatchWithSize(p.BatchBytes())
	defer b.Close()
	if err := errors.Join(p.writeChanges(b), p.x.setNumber(b, sectionUndo, p.v.Number)); err != nil {
		return err
	}
	p.changes.reset()
	p.rowBytes = 0
	return p.x.Apply(b)
}

// writeChanges goes section by section in key order, which Pebble inserts fastest.
func (p *Publish) writeChanges(b *pebble.Batch) error {
	list, history := p.changes.sorted(), p.x.historyKey(p.v.Number, nil)
	var buf []byte
	for i := range list {
		from := &list[i].from
		if from.Version == p.v.Number {
			continue // an earlier block saved the entry
		}
		if !from.exists() && !p.ahead {
			continue // only undo needs to know of new keys
		}
		p.key, buf = append(append(p.key[:0], history...), list[i].key...), from.appendTo(buf[:0])
		if err := b.Set(p.key, buf, nil); err != nil {
			return err
		}
	}
	for i := range list {
		c := &list[i]
		buf = c.to.appendTo(buf[:0])
		err := b.Set(p.entryKey(c.key), buf, nil)
		if err == nil && c.to.deleted {
			err = b.Set(append(p.x.versionKey(sectionDeletes, p.v.Number), c.key...), nil, nil)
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
		errs = append(errs, b.Delete(p.x.key(sectionUndo, nil), nil))
	}
	return errors.Join(errs...)
}

// forgetLimit is how many more forgotten deletes a publish removes than it changes keys.
const forgetLimit = 1024

// forget frees the space of forgotten deletes. No decision depends on how far it gets.
func (p *Publish) forget(b *pebble.Batch) (err error) {
	if p.v.Forget == 0 {
		return nil
	}
	it, err := p.x.DB.NewIter(nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	// A read below a delete finds the row through the delete's entry.
	oldest, err := p.x.number(it, sectionOldest)
	if err != nil || oldest == 0 {
		return err
	}
	// From the start, each publish would step over all that Pebble has not compacted away.
	done, err := get(it, p.x.key(sectionForgot, nil))
	from, end := p.x.key(sectionDeletes, done), p.x.versionKey(sectionDeletes, min(p.v.Forget, oldest)+1)
	if err != nil || bytes.Compare(from, end) >= 0 {
		return err
	}
	var last []byte
	left := forgetLimit + len(p.changes.list)
	err = scan(p.x.DB, from, end, func(k, _ []byte) error {
		if left--; left < 0 {
			return errStop
		}
		last = append(last[:0], k[len(p.x.Prefix)+1:]...)
		key := k[len(end):]
		c, err := p.find(it, key)
		if err == nil && p.forgotten(c.to) && c.to.Version <= oldest {
			err = b.Delete(p.x.key(sectionKeys, key), nil)
		}
		return errors.Join(err, b.Delete(k, nil))
	})
	if err != nil || last == nil {
		return err
	}
	return b.Set(p.x.key(sectionForgot, nil), last, nil)
}
