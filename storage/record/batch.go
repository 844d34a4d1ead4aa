package record

import (
	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/rowset"
)

// Batch collects changes of records that take effect together. It keeps its first error, so a
// caller lists the changes and checks once.
type Batch struct {
	*pebble.Batch
	// Err is the first error. A batch that has one is not committed.
	Err  error
	then []func()
}

// Check notes the result of a call that has added to the batch.
func (b *Batch) Check(err error) {
	if b.Err == nil {
		b.Err = err
	}
}

// Then registers the change in memory that goes with the batch. It runs only after the commit.
// If it passes an error to Check, the write fails with that although the batch is committed.
func (b *Batch) Then(fn func()) { b.then = append(b.then, fn) }

// RunThen runs the functions of Then in order, and stops at one that passes an error to Check.
func (b *Batch) RunThen() error {
	for i := 0; i < len(b.then) && b.Err == nil; i++ {
		b.then[i]()
	}
	return b.Err
}

// Put stores any key.
func (b *Batch) Put(key, value []byte) { b.Check(b.Set(key, value, nil)) }

// Remove deletes any key.
func (b *Batch) Remove(key []byte) { b.Check(b.Delete(key, nil)) }

// RemovePrefix deletes all keys with a prefix.
func (b *Batch) RemovePrefix(prefix []byte) { b.Check(b.DeleteRange(prefix, PrefixEnd(prefix), nil)) }

// PutTablet stores a tablet's record.
func (b *Batch) PutTablet(id int64, rec Tablet) { b.Put(Key(KeyTablet, id), rec.Encode()) }

// RemoveRows deletes a tablet's published rowsets, its data and its key index.
func (b *Batch) RemoveRows(tabletID int64) {
	for _, letter := range TabletLetters {
		b.RemovePrefix(Key(letter, tabletID))
	}
}

// RemoveTablet is RemoveRows, and deletes the tablet's record too.
func (b *Batch) RemoveTablet(id int64) {
	b.Remove(Key(KeyTablet, id))
	b.RemoveRows(id)
}

// PutPartition stores a partition's record.
func (b *Batch) PutPartition(id int64, rec Partition) { b.Put(Key(KeyPartition, id), rec.Encode()) }

// PutEntry stores what a version of a partition brought.
func (b *Batch) PutEntry(partitionID, version int64, e Entry) {
	b.Put(Key(KeyEntry, partitionID, version), e.Encode())
}

// RemoveEntries deletes a partition's entries from the version first through last.
func (b *Batch) RemoveEntries(partitionID, first, last int64) {
	b.Check(b.DeleteRange(Key(KeyEntry, partitionID, first), Key(KeyEntry, partitionID, last+1), nil))
}

// PutData stores a rowset's inline rows, or the sums of its file.
func (b *Batch) PutData(rs *rowset.Record, data []byte) {
	b.Put(DataKey(rs.TabletID, rs.TxnID, rs.ID), data)
}

// RemoveData undoes PutData.
func (b *Batch) RemoveData(rs *rowset.Record) { b.Remove(DataKey(rs.TabletID, rs.TxnID, rs.ID)) }

// PutPending stores a rowset of an undecided transaction, with its data.
func (b *Batch) PutPending(rs *rowset.Record, data []byte) {
	b.putRowset(PendingKey(rs.TxnID, rs.TabletID, rs.ID), rs)
	b.PutData(rs, data)
}

// RemovePending deletes the record of a pending rowset, and leaves its data.
func (b *Batch) RemovePending(rs *rowset.Record) { b.Remove(PendingKey(rs.TxnID, rs.TabletID, rs.ID)) }

// PutLive stores the record of a published rowset in a generation of its tablet.
func (b *Batch) PutLive(gen uint32, rs *rowset.Record) {
	b.putRowset(LiveKey(rs.TabletID, gen, rs.End, rs.Seq), rs)
}

// Replace turns the record of a published rowset into that of a replaced one.
func (b *Batch) Replace(gen uint32, rs rowset.Record, by rowset.ID, nowMs int64) {
	rs.ReplacedBy, rs.ReplacedAtMs = by, nowMs
	b.Remove(LiveKey(rs.TabletID, gen, rs.End, rs.Seq))
	b.putRowset(ReplacedKey(rs.TabletID, gen, rs.ID), &rs)
}

// RemoveReplaced deletes a replaced rowset with its data.
func (b *Batch) RemoveReplaced(gen uint32, rs *rowset.Record) {
	b.Remove(ReplacedKey(rs.TabletID, gen, rs.ID))
	b.RemoveData(rs)
}

func (b *Batch) putRowset(key []byte, rs *rowset.Record) {
	var room [160]byte // enough for most records, which then stay on the stack
	b.Put(key, rowset.AppendRecord(room[:0], rs))
}
