package storage

import (
	"context"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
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
func (e *Engine) Publish(ctx context.Context, p Publish) ([]Hole, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	for i, t := range p.Tablets {
		if slices.ContainsFunc(p.Tablets[:i], func(o PublishTablet) bool { return o.RowsetID == t.RowsetID }) {
			return nil, conflict("version %d of partition %d names rowset %s twice", p.Version, p.PartitionID, t.RowsetID)
		}
	}
	part := e.partition(p.PartitionID)
	if err := e.checkWritable(part); err != nil && !e.readersAwait(part, &p) {
		return nil, err
	}
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	u, pool, err := e.decideInPool(ctx, e.uniqueRowsets(part, &p), &p)
	if err != nil {
		return nil, err
	}
	defer pool.release()
	defer u.close()
	part.mu.Lock()
	defer part.mu.Unlock()
	if part.dropped {
		return nil, errDropped("partition", p.PartitionID)
	}
	part.sawVisible(p.Visible)
	steps, known, err := e.planPublish(part, &p)
	if err == nil && (len(steps) > 0 || known) {
		err = e.publishSteps(part, steps, &p, u)
	}
	if err != nil {
		return nil, err
	}
	return e.holes(p.PartitionID, p.replicas()), nil
}

// readersAwait reports whether p is visible already, has rows here, and would not wait for the partition's lock. It is
// tried even on a full disk, where its batch stays in memory: no more rowsets come, and queries would fail without it.
func (e *Engine) readersAwait(part *partition, p *Publish) bool {
	e.mu.Lock()
	hasRows := e.txns[p.TxnID] != nil
	e.mu.Unlock()
	if p.Version > p.Visible || !hasRows || !e.lockUnlessStuck(part) {
		return false
	}
	part.mu.Unlock()
	return true
}

// publishSteps does what is planned; part.mu is held.
func (e *Engine) publishSteps(part *partition, steps []*publishStep, p *Publish, u upserts) error {
	tx := e.lockTxn(p.TxnID)
	defer e.unlockTxn(tx)
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	for _, s := range steps {
		if err := e.findRowsets(s, tx, p, u); err != nil {
			return err
		}
		if err := e.publishOn(s, part, tx, p, u); err != nil {
			return err
		}
	}
	part.advance()
	for t := range u {
		e.wantMerges(t) // they stop at the published version
	}
	return e.removeLeftovers(tx, p)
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

// holes are those that replicas have now.
func (e *Engine) holes(partitionID int64, replicas []TabletReplica) []Hole {
	var out []Hole
	for _, r := range replicas {
		h := Hole{PartitionID: partitionID, TabletID: r.TabletID, ReplicaID: r.ReplicaID, Version: 2, Sequence: e.looks.Add(1)}
		if t := e.tablet(r.TabletID); t != nil && t.isReplica(r.ReplicaID) {
			t.mu.Lock()
			h.ReplicaID, h.Version, h.Sequence = t.Replica, t.Hole, e.looks.Add(1)
			t.mu.Unlock()
		}
		if h.Version != 0 {
			out = append(out, h)
		}
	}
	return out
}

// publishStep is a publish on one root.
type publishStep struct {
	root  *root
	home  *home
	isNew bool // the home is made by this publish, which has no rows
	entry record.Entry
	// rowsets are published, and holed are the tablets that the version makes a
	// hole in.
	rowsets []*pendingRowset
	holed   []*tabletState
}

// planPublish makes the tablets that the order is the first to name, finds the
// roots on which the version is not published yet and checks all others; known
// says that one of them has the same publish. part.mu is held.
func (e *Engine) planPublish(part *partition, p *Publish) (steps []*publishStep, known bool, err error) {
	published := part.published.Load()
	if p.Version > published+1 {
		return nil, false, &HoleError{PartitionID: p.PartitionID, Version: p.Version, Have: published}
	}
	for _, h := range part.homes {
		if h != nil && p.Version <= h.through {
			if err := e.verify(h, p); err != nil {
				return nil, false, err
			}
			known = known || p.Version > h.Base
		}
	}
	if err := e.placeNamed(part, p); err != nil {
		return nil, false, err
	}
	byRoot := e.byRoot(p)
	for i, h := range part.homes {
		if h != nil && p.Version > h.through {
			steps = append(steps, &publishStep{root: e.roots[i], home: h, entry: p.entry(byRoot[i])})
		}
	}
	if len(steps) == 0 && p.Version > published {
		// The first publish of the partition here, without rows.
		r := e.homeRoot(p.PartitionID)
		steps = append(steps, &publishStep{root: r, home: newHome(r, published), isNew: true, entry: p.entry(nil)})
	}
	return steps, known, nil
}

// placeNamed makes the tablets that this order is the first to name. One that
// is not here although the version is published already was here once, unless
// it is a replica that was added since.
func (e *Engine) placeNamed(part *partition, p *Publish) error {
	next := p.Version > part.published.Load()
	var replicas []TabletReplica
	for _, r := range p.replicas() {
		t := e.tablet(r.TabletID)
		switch {
		case t == nil && !next && !r.FromClone:
		case t == nil && r.ReplicaID != 0 && e.wasRemoved(r.TabletID, r.ReplicaID):
		case t != nil && !t.isReplica(r.ReplicaID):
		default:
			replicas = append(replicas, r)
		}
	}
	// Durably: another root's entry must not outlive the knowledge that the
	// tablet lacks what it names.
	return e.place(part, replicas, true)
}

// byRoot gives each root the rowsets of its tablets, as its entry has them.
func (e *Engine) byRoot(p *Publish) [][]PublishTablet {
	lists := make([][]PublishTablet, len(e.roots))
	for _, t := range p.Tablets {
		if state := e.tablet(t.TabletID); state != nil && state.PartitionID == p.PartitionID {
			i := state.root.index
			lists[i] = append(lists[i], PublishTablet{TabletID: t.TabletID, RowsetID: t.RowsetID})
		}
	}
	return lists
}

// findRowsets looks up what is to be published on a root, and which tablets
// lack some of it; tx.mu and dropMu are held.
func (e *Engine) findRowsets(s *publishStep, tx *txn, p *Publish, u upserts) error {
	for _, t := range p.replicas() {
		state := e.tablet(t.TabletID)
		if state == nil || state.root != s.root || state.PartitionID != p.PartitionID {
			continue
		}
		if !state.takes(p.Version) {
			continue
		}
		rowsets, ok := tx.named(state, s.entry.Rowsets)
		intact, err := e.decide(u, rowsets, p.Version, &s.entry, nil)
		if err != nil {
			return err
		}
		if ok && intact && state.isReplica(t.ReplicaID) {
			s.rowsets = append(s.rowsets, rowsets...)
		} else {
			s.holed = append(s.holed, state)
		}
	}
	return nil
}

// publishOn commits one root's part in one batch without an fsync.
func (e *Engine) publishOn(s *publishStep, part *partition, tx *txn, p *Publish, u upserts) error {
	b := s.root.DB.NewBatchWithSize(u.batchBytes(s.root))
	defer b.Close()
	var errs []error
	if s.isNew {
		errs = append(errs, b.Set(record.Key(record.KeyPartition, p.PartitionID), s.home.Encode(), nil))
	}
	errs = append(errs, b.Set(record.Key(record.KeyEntry, p.PartitionID, p.Version), s.entry.Encode(), nil))
	for _, t := range s.holed {
		errs = append(errs, t.record(b, func(r *record.Tablet) { r.Hole = p.Version }))
	}
	nodes, err := publishRowsets(b, s.rowsets, p.Version, p.CountsAs, u)
	if err := errors.Join(append(errs, err)...); err != nil {
		return err
	}
	if err := s.root.Apply(b); err != nil {
		return err
	}
	for _, t := range s.holed {
		t.setHole(p.Version)
	}
	if err := e.publishedRowsets(tx, s.rowsets, nodes); err != nil {
		return err
	}
	h, version := s.home, p.Version
	h.through = version
	part.homes[s.root.index] = h
	s.root.AfterDurable(func() { h.reached(version) })
	return nil
}

// publishRowsets puts into a batch that rowsets become live at a version. Those
// of a tablet are next to each other.
func publishRowsets(b *pebble.Batch, rowsets []*pendingRowset, version, countsAs int64, u upserts) ([]*tablet.Rowset, error) {
	var errs []error
	nodes := make([]*tablet.Rowset, len(rowsets))
	var buf []byte
	for i, rs := range rowsets {
		node := &tablet.Rowset{Record: rs.Record}
		node.Start, node.End, node.Seq = version, version, uint32(i)
		if node.Unfolded() {
			node.CountsAs = countsAs
		}
		// In a UNIQUE tablet Seq is part of the rows' addresses, on which replicas agree.
		if p := u[rs.tablet]; p != nil && i > 0 && rowsets[i-1].tablet == rs.tablet {
			node.Seq = nodes[i-1].Seq + 1
		} else if p != nil {
			node.Seq = 0
			errs = append(errs, p.Finish(b))
		}
		if rs.Partial() {
			whole := u[rs.tablet].whole
			node = whole.Parts[node.Seq]
			if node.Seq == 0 {
				errs = append(errs, whole.Commit(b))
			}
			errs = append(errs, deletePending(b, rs))
		}
		nodes[i] = node
		buf = rowset.AppendRecord(buf[:0], &node.Record)
		errs = append(errs,
			b.Delete(record.PendingKey(rs.TxnID, rs.TabletID, rs.ID), nil),
			b.Set(record.LiveKey(rs.TabletID, rs.tablet.Gen, node.End, node.Seq), buf, nil))
	}
	return nodes, errors.Join(errs...)
}

// publishedRowsets takes rowsets whose publish was applied into their tablets.
func (e *Engine) publishedRowsets(tx *txn, rowsets []*pendingRowset, nodes []*tablet.Rowset) error {
	for i, rs := range rowsets {
		delete(tx.rowsets, rs.ID)
		if rs.Partial() {
			rs.tablet.store.RemoveOnceDurable(&rs.Record)
		}
		last := i+1 == len(rowsets) || rowsets[i+1].tablet != rs.tablet
		if err := e.addLive(rs.tablet, nodes[i], last); err != nil {
			return rs.tablet.root.Fail(err.Error())
		}
	}
	return nil
}

// addLive takes a published rowset into its tablet; last says that it completes its version.
func (e *Engine) addLive(t *tabletState, rs *tablet.Rowset, last bool) error {
	t.mu.Lock()
	err := t.graph.Add(rs)
	t.count(rs)
	if err == nil && last {
		err = t.countDead(rs.End, rs.End)
	}
	t.mu.Unlock()
	e.wantFlush(t)
	if rs.Kind == rowset.File {
		e.compact.Want(t.id)
	}
	return err
}

func (t *tabletState) isDropped() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.DroppedMs != 0
}
