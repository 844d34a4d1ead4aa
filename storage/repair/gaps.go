// Package repair makes the records of a storage root agree again after its Pebble has lost keys, and
// tells what that has cost. A tablet that lost a part goes out of service, until a clone replaces it.
// Package mend repairs the files of Pebble themselves.
package repair

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/disk"
	"dorisgo/storage/mend"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
)

// gapCloser is one call of CloseGaps. In a gap a key may
// be missing or have an older value, so only what proves itself is believed there: column
// lists and inline rows, which never change.
type gapCloser struct {
	r    *disk.Root
	gaps mend.Gaps
	b    *pebble.Batch

	tablets map[int64]*gapTablet
	columns map[rowset.ColumnsID]bool // whether they are those of a UNIQUE table
	live    map[rowset.ID]bool
	parts   map[int64]*gapPartition
}

type gapTablet struct {
	record.Tablet
	// emptied says that its list of rowsets is not to be trusted.
	emptied, unique bool
	indexGen        int64
}

type gapPartition struct {
	record.Partition
	// through is the last version of which there is a trace.
	through int64
	// first and last bound the last run of entries that lie in no gap.
	first, last int64
}

// CloseGaps runs before a root is read. It takes effect in one batch, and once.
func CloseGaps(ctx context.Context, r *disk.Root) error {
	damage := r.Damage()
	if len(damage.Gaps) == 0 {
		return nil
	}
	mark := fmt.Appendf([]byte{record.Version}, "%s %d", damage.Kept, len(damage.Gaps))
	if done, err := r.Get(record.Key(record.KeyRepaired)); err != nil || bytes.Equal(done, mark) {
		return err
	}
	c := &gapCloser{
		r: r, gaps: damage.Gaps, b: r.DB.NewBatch(), tablets: map[int64]*gapTablet{},
		columns: map[rowset.ColumnsID]bool{}, live: map[rowset.ID]bool{}, parts: map[int64]*gapPartition{},
	}
	defer c.b.Close()
	for _, s := range []struct {
		letter byte
		visit  func(k, v []byte) error
	}{
		{record.KeyColumns, c.column}, {record.KeyTablet, c.tablet}, {record.KeyIndexGen, c.indexGen}, {record.KeyPartition, c.partition}, {record.KeyEntry, c.entry},
		{record.KeyLive, c.liveRowset}, {record.KeyReplaced, c.otherRowset}, {record.KeyPending, c.otherRowset},
	} {
		if err := r.Scan(ctx, s.letter, s.visit); err != nil {
			return err
		}
	}
	errs := []error{c.b.Set(record.Key(record.KeyRepaired), mark, nil)}
	if c.gaps.Touch(record.Key(record.KeyIdentity)) {
		errs = append(errs, c.b.Set(record.Key(record.KeyIdentity), record.Root{Format: disk.FormatVersion, UUID: r.UUID}.Encode(), nil))
	}
	for id, p := range c.parts {
		errs = append(errs, c.closePartition(id, p))
	}
	for id, t := range c.tablets {
		errs = append(errs, c.closeTablet(id, t))
	}
	for _, letter := range record.TabletLetters {
		errs = append(errs, c.dropOrphans(letter))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return r.ApplySync(c.b)
}

func (c *gapCloser) column(k, v []byte) error {
	cols, err := rowset.DecodeColumns(v)
	c.columns[rowset.ColumnsID(k[1:])] = pk.Unique(cols)
	return err
}

func (c *gapCloser) part(id int64) *gapPartition {
	if c.parts[id] == nil {
		c.parts[id] = &gapPartition{Partition: record.Partition{Base: 1, Floor: 1}, through: 1}
	}
	return c.parts[id]
}

// tablet forgets a tablet whose record may be an older one, without the hole that it has now.
func (c *gapCloser) tablet(k, v []byte) error {
	if c.gaps.Touch(k) {
		return c.b.Delete(k, nil)
	}
	rec, err := record.DecodeTablet(v)
	c.tablets[record.KeyNum(k, 0)] = &gapTablet{Tablet: rec, emptied: c.gaps.Touch(record.Key(record.KeyLive, record.KeyNum(k, 0)))}
	c.part(rec.PartitionID)
	return err
}

func (c *gapCloser) indexGen(k, v []byte) (err error) {
	t := c.tablets[record.KeyNum(k, 0)]
	if t == nil || c.gaps.Touch(k) {
		return c.b.Delete(k, nil)
	}
	t.indexGen, err = record.DecodeIndexGen(v)
	return err
}

func (c *gapCloser) partition(k, v []byte) (err error) {
	p := c.part(record.KeyNum(k, 0))
	p.Partition, err = record.DecodePartition(v)
	p.through = p.Floor
	return err
}

func (c *gapCloser) entry(k, _ []byte) error {
	p, version := c.part(record.KeyNum(k, 0)), record.KeyNum(k, 1)
	p.through = max(p.through, version)
	if !c.gaps.Touch(k) {
		if version != p.last+1 {
			p.first = version
		}
		p.last = version
	}
	return nil
}

func (c *gapCloser) liveRowset(_, v []byte) error {
	rec, err := rowset.DecodeRecord(v)
	t := c.tablets[rec.TabletID]
	if err != nil || t == nil {
		return err
	}
	unique, known := c.columns[rec.ColumnsID]
	t.unique, t.emptied, c.live[rec.ID] = unique, t.emptied || !known, true
	if p := c.part(t.PartitionID); rec.End > t.Cloned {
		p.through = max(p.through, rec.End)
	}
	return nil
}

// otherRowset removes a pending or replaced rowset that has lost what it belongs to. One that is
// live came back with the loss of its deletion, and would take the rows with it when it goes.
func (c *gapCloser) otherRowset(k, v []byte) error {
	rec, err := rowset.DecodeRecord(v)
	if err != nil {
		return err
	}
	_, known := c.columns[rec.ColumnsID]
	if t := c.tablets[rec.TabletID]; t == nil || t.emptied || !known || c.live[rec.ID] {
		return c.b.Delete(k, nil)
	}
	return nil
}

// closePartition raises the floor above the entries that are lost. The partition may go back
// to an earlier version, but not below one that brought rows to a tablet that stays.
func (c *gapCloser) closePartition(id int64, p *gapPartition) error {
	if !c.gaps.Touch(record.Key(record.KeyPartition, id)) && !c.gaps.Touch(record.Key(record.KeyEntry, id)) {
		return nil
	}
	if p.last == p.through {
		p.Floor = max(p.Floor, p.first-1)
	} else {
		p.Floor = p.through
	}
	return errors.Join(
		c.b.Set(record.Key(record.KeyPartition, id), p.Encode(), nil),
		c.b.DeleteRange(record.Key(record.KeyEntry, id), record.Key(record.KeyEntry, id, p.Floor+1), nil))
}

// closeTablet takes a tablet out of service that has lost rowset records or a part of its index.
func (c *gapCloser) closeTablet(id int64, t *gapTablet) error {
	// Only a clone changes the generation.
	genLost := t.Cloned != 0 && c.gaps.Touch(record.Key(record.KeyIndexGen, id))
	x := pk.Index{DB: c.r.DB, Prefix: record.Key(record.KeyIndex, id, t.indexGen)}
	var err error
	switch {
	case t.emptied:
		t.Added = true
	case !genLost && !c.gaps.Touch(x.Prefix):
		return nil
	case !t.unique:
		return record.DeleteRange(c.b, record.Key(record.KeyIndex, id))
	default:
		gaps := c.gaps
		if genLost {
			gaps, err = mend.Gaps{mend.Everything}, record.DeleteRange(c.b, record.Key(record.KeyIndex, id))
		}
		resume := t.Hole
		if resume == 0 {
			resume = max(c.parts[t.PartitionID].through, t.Cloned) + 1
		}
		err = errors.Join(err, x.Lose(c.b, gaps, resume))
	}
	t.Hole = 2
	if t.DroppedMs == 0 {
		c.r.Log.Error("tablet is out of service on this backend: the key-value store has lost a part of it",
			"tablet_id", id, "only_key_index", !t.emptied, "root", c.r.Path)
	}
	return errors.Join(err, c.b.Set(record.Key(record.KeyTablet, id), t.Encode(), nil))
}

// dropOrphans removes the keys of a letter whose tablets are forgotten or emptied.
func (c *gapCloser) dropOrphans(letter byte) error {
	it, err := c.r.DB.NewIter(&pebble.IterOptions{LowerBound: []byte{letter}, UpperBound: []byte{letter + 1}})
	if err != nil {
		return err
	}
	for it.First(); it.Valid() && err == nil; {
		id := record.KeyNum(it.Key(), 0)
		if t := c.tablets[id]; t == nil || t.emptied {
			err = record.DeleteRange(c.b, record.Key(letter, id))
		}
		it.SeekGE(record.Key(letter, id+1))
	}
	return errors.Join(err, it.Close())
}
