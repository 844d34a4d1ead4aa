package pk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/internal/bin"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/record"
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

// entryOf decodes what a lookup has found, if anything.
func entryOf(encoded []byte, err error) (entry, error) {
	if len(encoded) == 0 {
		return entry{}, err
	}
	return decodeEntry(encoded)
}

// Publish applies the rows of one version to an index. It takes effect with the batch
// given to Finish, and may be abandoned at any point before. The caller closes it.
//
// Changes are written as they come, so that a version of any size takes little memory. In runs,
// nobody sees them before the end. In Pebble, those of each block but the last go ahead in a batch of
// their own, and the entries that they replace are kept as history, which serves older reads and
// takes an abandoned publish back.
type Publish struct {
	x Index
	v Version
	// draft is nil if the entries go to Pebble.
	draft *keyrun.Draft
	// it reads the entries in Pebble; it is nil until one is needed, and after they have changed.
	it *pebble.Iterator
	// changes are those that are not written yet.
	changes changes
	// rowBytes is the size of the stored rows in changes.
	rowBytes int
	// marks are the encoded marks of finished parts, dead those of the current one.
	marks [][]byte
	dead  []Row
	ahead bool
	// grown is the result of Grown.
	grown int64
	// key is the memory for a key of Pebble.
	key []byte
}

// Publish begins a version, which must follow all that were finished.
func (x Index) Publish(v Version) (*Publish, error) {
	if x.Runs.Len() > 0 {
		return x.PublishRun(v)
	}
	return x.newPublish(v), x.undo()
}

func (x Index) newPublish(v Version) *Publish {
	v.CountsAs = cmp.Or(v.CountsAs, v.Number)
	return &Publish{x: x, v: v}
}

// PublishRun is Publish into Runs, even if the index has none yet.
func (x Index) PublishRun(v Version) (p *Publish, err error) {
	if x.Runs.Len() == 0 {
		if err := x.undo(); err != nil {
			return nil, err
		}
	}
	p = x.newPublish(v)
	// The iterator comes first, since the entries in Pebble may move into a run at any time.
	if !x.Runs.Complete() {
		if err := p.openIter(); err != nil {
			return nil, err
		}
	}
	p.draft = x.Runs.Draft()
	return p, nil
}

// LimitInline is keyrun.Draft.LimitInline.
func (p *Publish) LimitInline(bytes int) {
	if p.draft != nil {
		p.draft.LimitInline(bytes)
	}
}

func (p *Publish) openIter() (err error) {
	if p.it == nil {
		p.it, err = p.x.DB.NewIter(nil)
	}
	return err
}

func (p *Publish) closeIter() {
	if p.it != nil {
		_ = p.it.Close() // get has returned its errors
		p.it = nil
	}
}

// Close releases what the publish has read, and removes the runs of one that was not finished.
func (p *Publish) Close() {
	p.closeIter()
	if p.draft != nil {
		p.draft.Close()
	}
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

// find returns what holds a key so far and, unless that is one of p.changes, its encoding. Both are valid until the next call.
func (p *Publish) find(key []byte) (e entry, encoded []byte, err error) {
	if c := p.changes.find(key); c != nil {
		return c.to, nil, nil
	}
	if p.draft != nil {
		encoded, err = p.draft.Get(key)
	} else {
		err = p.openIter()
	}
	if encoded == nil && err == nil && (p.draft == nil || !p.draft.Complete()) {
		encoded, err = get(p.it, p.entryKey(key))
	}
	e, err = entryOf(encoded, err)
	return e, encoded, err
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
func (p *Publish) Add(cols []value.Column, rows *block.Block, position int) error {
	if p.draft == nil && rows.Rows() > 0 {
		if err := p.spill(); err != nil {
			return err
		}
	}
	keys, sign := rowset.KeyColumns(cols), rows.Col(slices.IndexFunc(cols, isSign))
	sequence := slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence })
	store := HasRowStore(cols)
	p.changes.list = slices.Grow(p.changes.list, min(rows.Rows(), draftChanges))
	var key, encoded []byte
	for i := range rows.Rows() {
		key = rows.AppendKey(key[:0], keys, i)
		if p.full(key) {
			if err := p.spill(); err != nil {
				return err
			}
		}
		e := entry{Row: At(p.v.Number, uint32(len(p.marks)), position+i), countsAs: p.v.CountsAs, deleted: sign.Int64(i) != 0}
		if sequence >= 0 {
			encoded = rows.Col(sequence).AppendKey(encoded[:0], i)
			e.sequence = p.changes.keep(encoded)
		}
		old, from, err := p.find(key)
		if err != nil {
			return err
		}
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
			encoded = appendRow(encoded[:0], cols, rows, i)
			e.stored = p.changes.keep(encoded)
		}
		p.changes.set(key, from, e)
		p.rowBytes += len(old.stored) + len(e.stored)
	}
	return nil
}

// draftChanges is how many changes go to a draft at a time. So few stay in the processor's cache.
const draftChanges = 256

// full reports whether the changes should be written before a key. A few small rows can fill a batch by
// replacing large ones. A draft begins another run at a key that is not above the last, so it gets such keys late.
func (p *Publish) full(key []byte) bool {
	list := p.changes.list
	if p.draft == nil {
		return p.rowBytes >= batchBytes
	}
	return p.changedBytes() >= batchBytes || len(list) >= draftChanges && p.changes.places == nil && bytes.Compare(key, list[len(list)-1].key) > 0
}

// EndPart ends a part.
func (p *Publish) EndPart() {
	Sort(p.dead)
	p.marks, p.dead = append(p.marks, encodeMarks(p.dead)), nil
}

// RowBytes is the size of the row store's rows among the changes that are in memory.
func (p *Publish) RowBytes() int { return p.rowBytes }

// BatchBytes estimates the batch that takes the changes in memory, which need not grow then.
func (p *Publish) BatchBytes() int {
	n := p.changedBytes()
	for _, marks := range p.marks {
		n += len(marks)
	}
	if p.draft != nil {
		n += p.draft.InlineBytes() + 1<<10
	}
	return n
}

func (p *Publish) changedBytes() int {
	return max(p.rowBytes, len(p.changes.memory)) + changeBytes*len(p.changes.list)
}

// changeBytes is about what a change with a short key and its history take beside their rows.
const changeBytes = 128

// WriteAhead moves the changes so far out of memory.
func (p *Publish) WriteAhead() error {
	err := p.spill()
	p.changes = changes{}
	return err
}

// Seal follows the last part. It writes the runs, so that Finish is quick.
func (p *Publish) Seal() error {
	p.closeIter()
	if p.draft == nil {
		return nil
	}
	if err := p.WriteAhead(); err != nil {
		return err
	}
	return p.draft.Seal()
}

// spill is WriteAhead that keeps the memory for the next block.
func (p *Publish) spill() error {
	if len(p.changes.list) == 0 {
		return nil
	}
	defer func() {
		p.changes.reset()
		p.rowBytes = 0
	}()
	if p.draft != nil {
		return p.addToDraft()
	}
	p.closeIter()
	p.ahead = true
	b := p.x.DB.NewBatchWithSize(p.changedBytes())
	defer b.Close()
	if err := errors.Join(p.writeChanges(b), p.x.setNumber(b, sectionUndo, p.v.Number)); err != nil {
		return err
	}
	return p.x.Apply(b)
}

func (p *Publish) addToDraft() error {
	var buf []byte
	list := p.changes.sorted()
	for i := range list {
		c := &list[i]
		buf = c.to.appendTo(buf[:0])
		if err := p.draft.Add(c.key, buf, len(c.from)); err != nil {
			return err
		}
	}
	return nil
}

// writeChanges goes section by section in key order, which Pebble inserts fastest.
func (p *Publish) writeChanges(b *pebble.Batch) error {
	list, history := p.changes.sorted(), p.x.historyKey(p.v.Number, nil)
	var buf []byte
	for i := range list {
		from, err := entryOf(list[i].from, nil)
		if err != nil {
			return err
		}
		if from.Version == p.v.Number {
			continue // an earlier block saved the entry
		}
		if !from.exists() && !p.ahead {
			continue // only undo needs to know of new keys
		}
		p.key = append(append(p.key[:0], history...), list[i].key...)
		if err := b.Set(p.key, list[i].from, nil); err != nil {
			return err
		}
	}
	for i := range list {
		c := &list[i]
		buf = c.to.appendTo(buf[:0])
		p.grown += liveBytes(c.key, buf) - liveBytes(c.key, c.from)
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

// liveBytes is the size of a key with its encoded entry, or 0 if that is none or a delete.
func liveBytes(key, encoded []byte) int64 {
	if len(encoded) == 0 || encoded[0] == 1 {
		return 0
	}
	return int64(len(key) + len(encoded))
}

// Grown is by how many bytes a finished publish has changed the entries of live rows in Pebble, before compression.
func (p *Publish) Grown() int64 { return p.grown }

// Finish adds the rest of the publish to a batch.
func (p *Publish) Finish(b *record.Batch) error {
	var errs []error
	if p.draft == nil {
		errs = []error{p.forget(b.Batch), p.writeChanges(b.Batch)}
	} else {
		errs = []error{p.spill(), p.draft.Commit(b.Batch)}
		b.Then(func() { p.draft.Committed(p.v.Forget) })
	}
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

// ForgetSome removes some of the deletes through a version that the index has in Pebble, and reports whether more may be left.
// No later version may need them, and no Publish may be under way.
func (x Index) ForgetSome(through int64) (more bool, _ error) {
	if x.Runs.Len() > 0 {
		return false, nil
	}
	p, err := x.Publish(Version{Number: math.MaxInt64, Forget: through})
	if err != nil {
		return false, err
	}
	defer p.Close()
	err = x.write(func(b *pebble.Batch) error {
		err := p.forget(b)
		more = !b.Empty()
		if !more {
			return errors.Join(err, b.Delete(x.key(sectionForgot, nil), nil)) // it has a deleted key too
		}
		return err
	})
	return more, err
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
		holder, _, err := p.find(key)
		if err == nil && p.forgotten(holder) && holder.Version <= oldest {
			err = b.Delete(p.x.key(sectionKeys, key), nil)
		}
		return errors.Join(err, b.Delete(k, nil))
	})
	if err != nil || last == nil {
		return err
	}
	return b.Set(p.x.key(sectionForgot, nil), last, nil)
}
