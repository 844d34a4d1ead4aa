// Package repair makes the records of a storage root agree again after its Pebble has lost keys, and
// tells what that has cost. A tablet that lost a part goes out of service, until a clone replaces it.
// Package mend repairs the files of Pebble themselves.
package repair

import (
	"bytes"
	"context"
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
	b    *record.Batch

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
	return r.WriteSync(func(b *record.Batch) {
		c := &gapCloser{
			r: r, gaps: damage.Gaps, b: b, tablets: map[int64]*gapTablet{},
			columns: map[rowset.ColumnsID]bool{}, live: map[rowset.ID]bool{}, parts: map[int64]*gapPartition{},
		}
		b.Put(record.Key(record.KeyRepaired), mark)
		b.Check(c.closeAll(ctx))
	})
}

func (c *gapCloser) closeAll(ctx context.Context) error {
	for _, s := range []struct {
		letter byte
		visit  func(k, v []byte) error
	}{
		{record.KeyColumns, c.column}, {record.KeyTablet, c.tablet}, {record.KeyIndexGen, c.indexGen}, {record.KeyPartition, c.partition}, {record.KeyEntry, c.entry},
		{record.KeyLive, c.liveRowset}, {record.KeyReplaced, c.otherRowset}, {record.KeyPending, c.otherRowset},
	} {
		if err := c.r.Scan(ctx, s.letter, s.visit); err != nil {
			return err
		}
	}
	if c.gaps.Touch(record.Key(record.KeyIdentity)) {
		c.b.Put(record.Key(record.KeyIdentity), record.Root{Format: disk.FormatVersion, UUID: c.r.UUID}.Encode())
	}
	for id, p := range c.parts {
		c.closePartition(id, p)
	}
	for id, t := range c.tablets {
		c.closeTablet(id, t)
	}
	for _, letter := range record.TabletLetters {
		c.b.Check(c.dropOrphans(letter))
	}
	return nil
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
	t.indexGen, err = record.DecodeNumber("index generation", v)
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
func (c *gapCloser) closePartition(id int64, p *gapPartition) {
	if !c.gaps.Touch(record.Key(record.KeyPartition, id)) && !c.gaps.Touch(record.Key(record.KeyEntry, id)) {
		return
	}
	if p.last == p.through {
		p.Floor = max(p.Floor, p.first-1)
	} else {
		p.Floor = p.through
	}
	c.b.PutPartition(id, p.Partition)
	c.b.RemoveEntries(id, 0, p.Floor)
}

// closeTablet takes a tablet out of service that has lost rowset records or a part of its index.
func (c *gapCloser) closeTablet(id int64, t *gapTablet) {
	// Only a clone changes the generation.
	genLost := t.Cloned != 0 && c.gaps.Touch(record.Key(record.KeyIndexGen, id))
	x := pk.Index{DB: c.r.DB, Prefix: record.Key(record.KeyIndex, id, t.indexGen)}
	switch {
	case t.emptied:
		t.Added = true
	case !genLost && !c.gaps.Touch(x.Prefix):
		return
	case !t.unique:
		c.b.RemovePrefix(record.Key(record.KeyIndex, id))
		return
	default:
		gaps := c.gaps
		if genLost {
			gaps = mend.Gaps{mend.Everything}
			c.b.RemovePrefix(record.Key(record.KeyIndex, id))
		}
		resume := t.Hole
		if resume == 0 {
			resume = max(c.parts[t.PartitionID].through, t.Cloned) + 1
		}
		c.b.Check(x.Lose(c.b.Batch, gaps, resume))
	}
	t.Hole = 2
	if t.DroppedMs == 0 {
		c.r.Log.Error("tablet is out of service on this backend: the key-value store has lost a part of it",
			"tablet_id", id, "only_key_index", !t.emptied, "root", c.r.Path)
	}
	c.b.PutTablet(id, t.Tablet)
}

// dropOrphans removes the keys of a letter whose tablets are forgotten or emptied.
func (c *gapCloser) dropOrphans(letter byte) error {
	it, err := c.r.DB.NewIter(&pebble.IterOptions{LowerBound: []byte{letter}, UpperBound: []byte{letter + 1}})
	if err != nil {
		return err
	}
	for it.First(); it.Valid(); {
		id := record.KeyNum(it.Key(), 0)
		if t := c.tablets[id]; t == nil || t.emptied {
			c.b.RemovePrefix(record.Key(letter, id))
		}
		it.SeekGE(record.Key(letter, id+1))
	}
	return it.Close()
}
