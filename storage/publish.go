package storage

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/tablet"
)

// PublishTablet names one rowset of a version.
type PublishTablet = record.Rowset

// Publish gives a transaction's rowsets in one partition their version.
type Publish struct {
	PartitionID, Version, TxnID int64
	// Visible is the partition's visible version when the order was given, 0 if
	// it is not known (Engine.Visible).
	Visible int64
	// CountsAs and Forget decide, in UNIQUE and AGGREGATE tablets, which row of a key wins, so
	// every order for a version must carry the same values. The rows lose to those of
	// versions that count as more than CountsAs; 0 means Version. Deletes of versions
	// through Forget no longer keep a row out; it never falls from version to version.
	CountsAs, Forget int64
	// Recovered says that the version was committed before the state to which the metadata went back.
	// A replica that is further has published the same transaction, even if it no longer keeps the entry.
	Recovered bool
	// Tablets are the rowsets that this BE must hold: none is as definite as
	// some. Several rowsets of one tablet are in the order of their rows.
	Tablets []PublishTablet
}

// Publish makes a committed transaction readable here. Versions of a partition
// are published in order; partitions continue side by side. It is not durable on
// return: Partitions tells what is.
//
// Each tablet is independent: one whose rowsets are not here, or that lacks
// an earlier version, keeps a hole, and all others are published. The answer has
// the holes that the tablets of the order have now; it is complete with no
// error only. A tablet of which this BE has another replica, or nothing any
// more, has a hole at version 2 under the id that was asked for.
//
// A repeated publish is not an error. A *HoleError says that an earlier version was
// not published here; doriserr.Conflict that the version was published with
// another transaction or other rowsets, so that this replica follows another
// history; doriserr.StaleEpoch that the partition was dropped, or that the version
// is so far behind that its entry is no longer kept.
func (e *Engine) Publish(ctx context.Context, order Publish) ([]Hole, error) {
	p := &publisher{Publish: order, e: e}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	for i, t := range p.Tablets {
		if slices.ContainsFunc(p.Tablets[:i], func(o PublishTablet) bool { return o.RowsetID == t.RowsetID }) {
			return nil, conflict("version %d of partition %d names rowset %s twice", p.Version, p.PartitionID, t.RowsetID)
		}
	}
	part := e.partition(p.PartitionID)
	p.part = part
	if err := part.checkWritable(); err != nil && !p.readersAwait() {
		return nil, err
	}
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	start := time.Now()
	u, pool, err := p.decideInPool(ctx, p.replacingRowsets())
	if err != nil {
		return nil, err
	}
	defer pool.release()
	defer u.close()
	part.mu.Lock()
	defer part.mu.Unlock()
	if part.dropped {
		return nil, replica.DroppedError("partition", p.PartitionID)
	}
	raise(&part.visible, p.Visible)
	steps, known, err := p.plan()
	if err == nil && (len(steps) > 0 || known) {
		err = p.apply(steps, u)
	}
	if err != nil {
		return nil, err
	}
	holes := e.tablets.holes(p.PartitionID, p.replicas())
	// While late writes are closing a hole, even the newest version does not end the backlog.
	if len(holes) == 0 || time.Since(part.filledAt) > maxCatchUpStall || p.Version < part.visible.Load() {
		part.noteSpeed(p.Version, u, start)
	}
	return holes, nil
}

// publisher is one call of Engine.Publish.
type publisher struct {
	Publish
	e    *Engine
	part *partition
}

// readersAwait reports whether p is visible already, has rows here, and would not wait for the partition's lock. It is
// tried even on a full disk, where its batch stays in memory: no more rowsets come, and queries would fail without it.
func (p *publisher) readersAwait() bool {
	p.e.mu.Lock()
	hasRows := p.e.txns[p.TxnID] != nil
	p.e.mu.Unlock()
	if p.Version > p.Visible || !hasRows || !p.part.lockUnlessStuck() {
		return false
	}
	p.part.mu.Unlock()
	return true
}

// apply does what is planned; part.mu is held.
func (p *publisher) apply(steps []*publishStep, u upserts) error {
	tx := p.e.lockTxn(p.TxnID)
	defer tx.unlock()
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	for _, s := range steps {
		if err := p.findRowsets(s, tx, u); err != nil {
			return err
		}
		if err := p.applyOn(s, tx, u); err != nil {
			return err
		}
	}
	p.part.advance()
	for t, decided := range u {
		if decided.Publish != nil {
			t.WantMerges() // they stop at the published version
		}
	}
	return p.removeLeftovers(tx)
}

// entry is the record of the publish on a root that has some of its rowsets.
func (p *Publish) entry(rowsets []PublishTablet) record.Entry {
	return record.Entry{TxnID: p.TxnID, Rowsets: rowsets, CountsAs: p.CountsAs, Forget: p.Forget}
}

// replicas are those that a publish names, each once.
func (p *Publish) replicas() []TabletReplica {
	var out []TabletReplica
	for _, t := range p.Tablets {
		r := TabletReplica{TabletID: t.TabletID, ReplicaID: t.ReplicaID, FromClone: t.FromClone}
		if !slices.ContainsFunc(out, func(o TabletReplica) bool { return o.TabletID == r.TabletID }) {
			out = append(out, r)
		}
	}
	return out
}

// publishStep is a publish on one root.
type publishStep struct {
	root  *disk.Root
	home  *home
	isNew bool // the home is made by this publish, which has no rows
	entry record.Entry
	// rowsets are published, and holed are the tablets that the version makes a
	// hole in.
	rowsets []*pendingRowset
	holed   []*replica.Replica
}

// plan makes the tablets that the order is the first to name, finds the
// roots on which the version is not published yet and checks all others; known
// says that one of them has the same publish. part.mu is held.
func (p *publisher) plan() (steps []*publishStep, known bool, err error) {
	published := p.part.published.Load()
	if p.Version > published+1 {
		return nil, false, &HoleError{PartitionID: p.PartitionID, Version: p.Version, Have: published}
	}
	for _, h := range p.part.homes {
		if h != nil && h.root.Err() != nil { // abandonRoot must know all versions that the root may lack
			return nil, false, h.root.Err()
		}
		if h != nil && p.Version <= h.through {
			if err := p.verify(h); err != nil {
				return nil, false, err
			}
			known = known || p.Version > h.Base
		}
	}
	// Durably: another root's entry must not outlive the knowledge that the
	// tablet lacks what it names.
	if err := p.part.place(p.part.placeable(p.replicas(), p.Version), true); err != nil {
		return nil, false, err
	}
	byRoot := p.byRoot()
	for i, h := range p.part.homes {
		if h != nil && p.Version > h.through {
			steps = append(steps, &publishStep{root: p.e.roots[i], home: h, entry: p.entry(byRoot[i])})
		}
	}
	if len(steps) == 0 && p.Version > published {
		// The first publish of the partition here, without rows.
		r := p.e.roots.ByID(p.PartitionID)
		steps = append(steps, &publishStep{root: r, home: newHome(r, published), isNew: true, entry: p.entry(nil)})
	}
	return steps, known, nil
}

// byRoot gives each root the rowsets of its tablets, as its entry has them.
func (p *publisher) byRoot() [][]PublishTablet {
	lists := make([][]PublishTablet, len(p.e.roots))
	for _, t := range p.Tablets {
		if state := p.e.tablets.get(t.TabletID); state != nil && state.PartitionID == p.PartitionID {
			i := state.Root.Index
			lists[i] = append(lists[i], PublishTablet{TabletID: t.TabletID, RowsetID: t.RowsetID})
		}
	}
	return lists
}

// findRowsets looks up what is to be published on a root, and which tablets
// lack some of it; tx.mu and dropMu are held.
func (p *publisher) findRowsets(s *publishStep, tx *txn, u upserts) error {
	for _, t := range p.replicas() {
		state := p.e.tablets.get(t.TabletID)
		if state == nil || state.Root != s.root || state.PartitionID != p.PartitionID {
			continue
		}
		if !state.Record().Takes(p.Version) {
			continue
		}
		rowsets, ok := tx.named(state, s.entry.Rowsets)
		intact, err := u.decide(p.e, rowsets, p.Version, &s.entry, nil)
		if err != nil {
			return err
		}
		if ok && intact && state.Record().Is(t.ReplicaID) {
			s.rowsets = append(s.rowsets, rowsets...)
		} else {
			s.holed = append(s.holed, state)
		}
	}
	return nil
}

// applyOn commits one root's part in one batch without an fsync.
func (p *publisher) applyOn(s *publishStep, tx *txn, u upserts) error {
	h, version := s.home, p.Version
	err := s.root.WriteSized(u.batchBytes(s.root), func(b *record.Batch) {
		if s.isNew {
			b.PutPartition(p.PartitionID, h.Partition)
		}
		b.PutEntry(p.PartitionID, version, s.entry)
		for _, t := range s.holed {
			t.SetHole(b, version)
		}
		tx.publish(b, s.rowsets, version, p.CountsAs, u)
	})
	if err != nil {
		return err
	}
	h.through = version
	p.part.homes[s.root.Index] = h
	s.root.AfterDurable(func() { raise(&h.durable, version) })
	return nil
}

// publish adds to a batch that rowsets become live at a version. Those of a tablet are next to each other.
func (tx *txn) publish(b *record.Batch, rowsets []*pendingRowset, version, countsAs int64, u upserts) {
	for len(rowsets) > 0 {
		t, n := rowsets[0].tablet, 1
		for n < len(rowsets) && rowsets[n].tablet == t {
			n++
		}
		tx.publishTablet(b, rowsets[:n], version, countsAs, cmp.Or(u[t], &upsert{}))
		rowsets = rowsets[n:]
	}
}

func (tx *txn) publishTablet(b *record.Batch, rowsets []*pendingRowset, version, countsAs int64, decided *upsert) {
	t := rowsets[0].tablet
	if decided.Publish != nil {
		b.Check(decided.Finish(b))
		b.Then(func() { t.NoteKeys(decided.Grown()) })
	}
	var nodes []*tablet.Rowset
	if decided.whole != nil {
		nodes = decided.whole.Parts
		b.Check(decided.whole.Commit(b.Batch))
	} else {
		nodes = nodesOf(rowsets)
	}
	for _, rs := range rowsets {
		b.RemovePending(&rs.Record)
		replaced := decided.whole != nil && !slices.ContainsFunc(nodes, func(node *tablet.Rowset) bool { return node.ID == rs.ID })
		if replaced {
			b.RemoveData(&rs.Record)
			b.Then(func() { t.Store.RemoveOnceDurable(&rs.Record) })
		}
	}
	for i, node := range nodes {
		node.Start, node.End = version, version
		node.Seq = uint32(i) // in a UNIQUE tablet it is part of the rows' addresses, on which replicas agree
		if node.Unfolded() {
			node.CountsAs = countsAs
		}
		b.PutLive(t.Record().Gen, &node.Record)
	}
	b.Then(func() {
		for _, rs := range rowsets {
			delete(tx.rowsets, rs.ID)
		}
		if err := t.Add(nodes...); err != nil {
			b.Check(t.Root.Fail(err.Error()))
		} else if decided.published != nil {
			decided.published()
		}
	})
}

func nodesOf(rowsets []*pendingRowset) []*tablet.Rowset {
	nodes := make([]*tablet.Rowset, len(rowsets))
	for i, rs := range rowsets {
		nodes[i] = &tablet.Rowset{Record: rs.Record}
	}
	return nodes
}
