package txn

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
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
	// queues become Finished in Sort.
	queues []queueImage
	// Finished is the queue of labels that may be given up, oldest first
	// within a database.
	Finished   []FinishedImage
	Partitions []PartitionImage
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

// PartitionImage is the version state of a partition.
type PartitionImage struct {
	ID, Visible, VisibleMs, Base, Reconciling, ReconciledThrough int64
	// Log are the transactions of the versions above Base.
	Log     []int64
	Holders []int64
	Durable []DurableImage
	Missing []MissingImage
	Deletes Deletes
}

// DurableImage is the version that a backend reported durable.
type DurableImage struct{ BackendID, Version int64 }

// MissingImage are the committed versions that a replica lacks.
type MissingImage struct {
	TabletID, BackendID int64
	Versions            []int64
}

// Image is the Book now. Sort it before it is written.
func (b *Book) Image() *Image {
	img := &Image{
		Clock: b.clock, Term: b.term, TermMs: b.termMs, NextID: b.nextID, ForgottenBefore: b.forgottenBefore,
		Partitions: make([]PartitionImage, 0, len(b.parts)),
	}
	records := b.TxnRecords()
	img.Txns, img.segments = records.open, records.segments
	for id, d := range b.dbs {
		for _, q := range d.queues() {
			img.queues = append(img.queues, queueImage{id, q.entries})
		}
	}
	for id, p := range b.allParts() {
		img.Partitions = append(img.Partitions, p.image(id))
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

func (p *partition) image(id int64) PartitionImage {
	img := PartitionImage{
		ID: id, Visible: p.visible, VisibleMs: p.visibleMs, Base: p.base, Reconciling: p.reconciling, ReconciledThrough: p.reconciledThrough,
		Log: slices.Clip(p.log), Holders: p.holders, Deletes: p.deletes,
	}
	for backend, v := range p.durable {
		img.Durable = append(img.Durable, DurableImage{backend, v})
	}
	for r, versions := range p.missing {
		img.Missing = append(img.Missing, MissingImage{r.tablet, r.backend, versions})
	}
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
	slices.SortFunc(img.Partitions, func(a, b PartitionImage) int { return cmp.Compare(a.ID, b.ID) })
	for i := range img.Partitions {
		p := &img.Partitions[i]
		slices.SortFunc(p.Durable, func(a, b DurableImage) int { return cmp.Compare(a.BackendID, b.BackendID) })
		slices.SortFunc(p.Missing, func(a, b MissingImage) int {
			return cmp.Or(cmp.Compare(a.TabletID, b.TabletID), cmp.Compare(a.BackendID, b.BackendID))
		})
	}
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
	for i := range img.Partitions {
		if err := b.restorePartition(&img.Partitions[i]); err != nil {
			return nil, fmt.Errorf("partition %d: %w", img.Partitions[i].ID, err)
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

func (b *Book) restorePartition(img *PartitionImage) error {
	p := &partition{
		visible: img.Visible, committed: img.Base + int64(len(img.Log)), visibleMs: img.VisibleMs, base: img.Base, reconciling: img.Reconciling, reconciledThrough: img.ReconciledThrough,
		log: img.Log, holders: img.Holders, deletes: img.Deletes, durable: map[int64]int64{}, missing: map[replica][]int64{}, lacking: b.lacking,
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
		p.durable[d.BackendID] = d.Version
	}
	for _, m := range img.Missing {
		p.setMissing(replica{m.TabletID, m.BackendID}, m.Versions)
	}
	b.parts[img.ID] = p
	if p.reconciling > 0 {
		b.unreconciled++
	}
	return nil
}
