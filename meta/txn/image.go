package txn

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"dorisgo/rpc/metapb"
)

// Image is a Book at one moment, for snapshots. Making one copies pointers,
// not transactions.
type Image struct {
	Clock  int64
	Term   uint64
	TermMs int64
	NextID int64
	// ForgottenBefore is Book.ForgottenBefore.
	ForgottenBefore int64
	// Txns are the transactions that are not packed, forgotten ones included. AllTxns has the others too.
	Txns []*Txn
	// segments are those of the Book, and added has what AddTxn has packed.
	segments []segment
	added    *archive
	// queues become Finished in Sort, and parts become Partitions.
	queues []queueImage
	parts  map[int64]*partition
	// Finished is the queue of labels that may be given up, oldest first
	// within a database.
	Finished   []FinishedImage
	Partitions []*metapb.PartitionState
	// Held are the tokens, in commit order within a window.
	Held []*Held
}

type queueImage struct {
	dbID    int64
	entries []finished
}

// AllTxns yields all transactions in id order.
func (img *Image) AllTxns() iter.Seq[*Txn] { return inOrder(img.Txns, img.segments, 0) }

// AddTxn adds a transaction to an image that is being read. It packs a settled one at once, since all of them
// might not fit into memory otherwise.
func (img *Image) AddTxn(t *Txn) {
	if img.added == nil {
		img.added = newArchive()
	}
	if t.settled() && t.ID > 0 && t.ID <= img.NextID-int64(t.size()) && !img.added.has(t.ID) {
		img.added.add(t)
	} else {
		img.Txns = append(img.Txns, t)
	}
}

// FinishedImage is an entry of a database's queue of finished transactions.
type FinishedImage struct{ DBID, TxnID, Since int64 }

// Image is the Book now. Sort it before it is written.
func (b *Book) Image() *Image {
	img := &Image{
		Clock: b.clock, Term: b.term, TermMs: b.termMs, NextID: b.nextID, ForgottenBefore: b.forgottenBefore,
		parts: make(map[int64]*partition, len(b.parts)),
	}
	records := b.TxnRecords()
	img.Txns, img.segments = records.open, records.segments
	for id, d := range b.dbs {
		for _, q := range d.queues() {
			img.queues = append(img.queues, queueImage{id, q.entries})
		}
	}
	for id, p := range b.allParts() {
		q := new(*p)
		q.durable, q.missing = maps.Clone(p.durable), maps.Clone(p.missing) // a list only grows at its end, or is replaced
		img.parts[id] = q
	}
	for _, all := range b.held {
		for _, w := range all.of {
			for _, c := range w.commits {
				img.Held = append(img.Held, c.Held)
			}
		}
	}
	return img
}

func (p *partition) image(id int64) *metapb.PartitionState {
	img := &metapb.PartitionState{
		Id: id, Visible: p.visible, VisibleMs: p.visibleMs, Base: p.base, Log: slices.Clip(p.log), Holders: p.holders, Settling: p.reconciling, Settled: p.reconciledThrough,
		DeletesForgotten: p.deletes.Forgotten, DeletesNext: p.deletes.Next, DeletesSince: p.deletes.Since,
	}
	for _, backend := range slices.Sorted(maps.Keys(p.durable)) {
		img.Durable = append(img.Durable, &metapb.DurableState{BackendId: backend, Version: p.durable[backend]})
	}
	for r, versions := range p.missing {
		img.Missing = append(img.Missing, &metapb.MissingState{TabletId: r.tablet, BackendId: r.backend, Versions: versions})
	}
	slices.SortFunc(img.Missing, func(a, b *metapb.MissingState) int {
		return cmp.Or(cmp.Compare(a.TabletId, b.TabletId), cmp.Compare(a.BackendId, b.BackendId))
	})
	return img
}

// Sort brings the image into the one order in which it is written, so that
// equal Books give equal bytes.
func (img *Image) Sort() {
	slices.SortFunc(img.Txns, byID)
	slices.SortStableFunc(img.queues, func(a, b queueImage) int { return cmp.Compare(a.dbID, b.dbID) })
	for _, q := range img.queues {
		img.Finished = slices.Grow(img.Finished, len(q.entries))
		for _, f := range q.entries {
			img.Finished = append(img.Finished, FinishedImage{q.dbID, f.txnID, f.since})
		}
	}
	img.queues = nil
	slices.SortStableFunc(img.Finished, func(a, b FinishedImage) int {
		return cmp.Or(cmp.Compare(a.DBID, b.DBID), cmp.Compare(a.Since, b.Since))
	})
	slices.SortStableFunc(img.Held, func(a, b *Held) int { return cmp.Compare(a.owner(), b.owner()) })
	for _, id := range slices.Sorted(maps.Keys(img.parts)) {
		img.Partitions = append(img.Partitions, img.parts[id].image(id))
	}
	img.parts = nil
}

// FromImage is the Book of a sorted image. It refuses one that contradicts
// itself.
func FromImage(img *Image) (*Book, error) {
	b := NewBook()
	b.clock, b.term, b.termMs, b.nextID = img.Clock, img.Term, img.TermMs, img.NextID
	b.forgottenBefore = img.ForgottenBefore
	b.archive = cmp.Or(img.added, b.archive)
	for t := range img.AllTxns() {
		if t.ID <= 0 || t.ID > b.nextID-int64(t.size()) || b.txns[t.ID] != nil || b.archive.has(t.ID) {
			return nil, fmt.Errorf("transaction id %d is repeated or not below the next id %d", t.ID, b.nextID)
		}
		b.insert(t)
		if later := b.archive.byLabel(t.DBID, t.Label); len(later) > 0 && later[len(later)-1].ID > t.ID {
			delete(b.db(t.DBID).labels, t.Label)
		}
	}
	for _, f := range img.Finished {
		t := b.find(f.TxnID)
		if t == nil || !t.State.Final() || t.DBID != f.DBID {
			return nil, fmt.Errorf("finished transaction %d of database %d is unknown or not final", f.TxnID, f.DBID)
		}
		b.db(f.DBID).queue(t).push(t, f.Since)
	}
	for _, p := range img.Partitions {
		if err := b.restorePartition(p); err != nil {
			return nil, fmt.Errorf("partition %d: %w", p.Id, err)
		}
	}
	for _, h := range img.Held {
		if h.Kind >= heldKinds {
			return nil, fmt.Errorf("the tokens of transaction %d are of the unknown kind %d", h.TxnID, h.Kind)
		}
		b.hold(h)
	}
	b.Archive()
	return b, nil
}

func (b *Book) restorePartition(img *metapb.PartitionState) error {
	p := &partition{
		visible: img.Visible, committed: img.Base + int64(len(img.Log)), visibleMs: img.VisibleMs, base: img.Base, reconciling: img.Settling, reconciledThrough: img.Settled,
		log: img.Log, holders: img.Holders, durable: map[int64]int64{}, missing: map[replica][]int64{}, lacking: b.lacking,
		deletes: Deletes{Forgotten: img.DeletesForgotten, Next: img.DeletesNext, Since: img.DeletesSince},
	}
	if p.visible < p.base || p.visible > p.committed {
		return fmt.Errorf("visible version %d is outside %d to %d", p.visible, p.base, p.committed)
	}
	for _, id := range p.log {
		if b.txns[id] == nil {
			return fmt.Errorf("its log names the unknown transaction %d", id)
		}
		b.pin(b.txns[id])
	}
	for _, d := range img.Durable {
		p.durable[d.BackendId] = d.Version
	}
	for _, m := range img.Missing {
		p.setMissing(replica{m.TabletId, m.BackendId}, m.Versions)
	}
	b.parts[img.Id] = p
	if p.reconciling > 0 {
		b.unreconciled++
	}
	return nil
}
