package storage

import (
	"math"
	"slices"

	"dorisgo/storage/rowset"
)

// PublishedTxn is the transaction of a version.
type PublishedTxn struct {
	ID int64
	// Group is that of its rowsets (rowset.ID.Group), 0 if none are here.
	Group uint64
	// CountsAs and Forget are those of its Publish.
	CountsAs, Forget int64
}

// PublishedTxns are the transactions of the versions of a partition after one, in order,
// as far back as their entries are kept: txns[i] is that of version from+1+i. The last may
// not have reached every root yet.
func (e *Engine) PublishedTxns(partitionID, after int64) (from int64, txns []PublishedTxn, err error) {
	part := e.partition(partitionID)
	part.mu.Lock()
	defer part.mu.Unlock()
	from = after
	first, last := int64(math.MaxInt64), after
	for _, h := range part.homes {
		if h != nil {
			first, last = min(first, h.Floor), max(last, h.through)
		}
	}
	if last > after {
		from = max(after, first)
	}
	for v := from + 1; v <= last; v++ {
		var txn PublishedTxn
		for _, h := range part.homes {
			if !h.has(v) {
				continue
			}
			entry, err := h.entry(partitionID, v)
			if err != nil {
				return 0, nil, err
			}
			txn.CountsAs, txn.Forget = entry.CountsAs, entry.Forget
			if txn.ID = entry.TxnID; len(entry.Rowsets) > 0 {
				txn.Group = entry.Rowsets[0].RowsetID.Group()
			}
		}
		txns = append(txns, txn)
	}
	return from, txns, nil
}

// Written are rowsets that a transaction brought to a tablet here.
type Written struct {
	TxnID, TabletID int64
	Rowsets         []rowset.ID
	// OwnerEpoch is that in which they were written, 0 if a published version names them.
	OwnerEpoch uint64
}

// Written finds what there is of the transactions of a partition's versions after one: of
// those that are published here what the version names, and of all what is pending.
func (e *Engine) Written(partitionID, after int64, txns []int64) ([]Written, error) {
	part := e.partition(partitionID)
	part.mu.Lock()
	defer part.mu.Unlock()
	var out []Written
	for i, id := range txns {
		version, first := after+1+int64(i), len(out)
		add := func(tablet int64, set rowset.ID, epoch uint64) {
			for j := range out[first:] {
				if w := &out[first+j]; w.TabletID == tablet && w.OwnerEpoch == epoch {
					w.Rowsets = append(w.Rowsets, set)
					return
				}
			}
			out = append(out, Written{id, tablet, []rowset.ID{set}, epoch})
		}
		for _, h := range part.homes {
			if !h.has(version) {
				continue
			}
			entry, err := h.entry(partitionID, version)
			if err != nil {
				return nil, err
			}
			if entry.TxnID != id {
				return nil, conflict("version %d of partition %d is transaction %d here, not transaction %d", version, partitionID, entry.TxnID, id)
			}
			for _, rs := range entry.Rowsets {
				add(rs.TabletID, rs.RowsetID, 0)
			}
		}
		tx := e.lockTxn(id)
		for _, rs := range tx.rowsets {
			if rs.PartitionID == partitionID && !rs.damaged {
				add(rs.TabletID, rs.ID, rs.OwnerEpoch)
			}
		}
		tx.unlock()
	}
	for i := range out {
		slices.SortFunc(out[i].Rowsets, func(a, b rowset.ID) int { return slices.Compare(a[:], b[:]) })
	}
	return out, nil
}
