package txnmgr

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// held is what backends say that they have of partitions whose metadata went back.
type held struct {
	*Reconciler
	epoch, term uint64
	backends    []*meta.Backend
	replies     map[int64]*bepb.PartitionsReply
}

// ask has every backend say what it has of partitions.
func (h *held) ask(ctx context.Context, todo []unreconciled) {
	h.replies = map[int64]*bepb.PartitionsReply{}
	r := &bepb.PartitionsRequest{MetaEpoch: h.epoch, Term: h.term, Known: map[int64]int64{}}
	for _, p := range todo {
		r.Known[p.ID] = p.known
	}
	for _, be := range h.backends {
		reply, err := h.partitions(ctx, be, r)
		if err != nil {
			h.Logger.Warn("a backend does not say what it has", "backend_id", be.ID, "err", err)
			continue
		}
		h.replies[be.ID] = reply
	}
}

// answerTime bounds each question: a backend whose disk hangs keeps nobody waiting for ever.
const answerTime = time.Minute

func (h *held) partitions(ctx context.Context, be *meta.Backend, r *bepb.PartitionsRequest) (*bepb.PartitionsReply, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	return h.Held.Partitions(ctx, be, r)
}

func (h *held) orders(ctx context.Context, be *meta.Backend, r *bepb.PublishRequest) (*bepb.PublishReply, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	return h.Held.Publish(ctx, be, r)
}

// heldPartition is what backends have of one partition.
type heldPartition struct {
	*held
	unreconciled
	// backends are those that have a replica and answered, published is through which
	// version each has published the partition, and replicas are by tablet and backend.
	backends  map[int64]*meta.Backend
	published map[int64]int64
	replicas  map[int64]map[int64]*bepb.HeldReplica
	// txns are the transactions that some backend has published after the known version,
	// by version: each was committed, and all before it. groups are those of their rowsets.
	txns   map[int64]int64
	groups map[int64]uint64
	ranks  map[int64]rank
}

// rank is what a version was published with. All replicas must use the same.
type rank struct{ countsAs, forget int64 }

func (h *held) of(p unreconciled) *heldPartition {
	out := &heldPartition{
		held: h, unreconciled: p, backends: map[int64]*meta.Backend{}, published: map[int64]int64{}, replicas: map[int64]map[int64]*bepb.HeldReplica{}, txns: map[int64]int64{}, groups: map[int64]uint64{},
		ranks: map[int64]rank{},
	}
	for _, be := range h.backends {
		has := func(t *meta.Tablet) bool { return t.On(be.ID) >= 0 }
		if reply := h.replies[be.ID]; reply != nil && slices.ContainsFunc(p.Tablets, has) {
			out.backends[be.ID] = be
			out.take(be.ID, reply)
		}
	}
	return out
}

// take notes what a backend said.
func (p *heldPartition) take(backend int64, reply *bepb.PartitionsReply) {
	for _, x := range reply.Published {
		if x.Txns.PartitionId != p.ID {
			continue
		}
		p.published[backend] = x.Through
		for i, id := range x.Txns.TxnIds {
			if v := x.Txns.After + int64(i) + 1; p.through == 0 || v <= p.through {
				p.txns[v], p.ranks[v] = id, rank{x.CountsAs[i], x.Forget[i]}
				if g := x.Groups[i]; g != 0 {
					p.groups[v] = g
				}
			}
		}
	}
	for _, x := range reply.Replicas {
		if p.replicas[x.TabletId] == nil {
			p.replicas[x.TabletId] = map[int64]*bepb.HeldReplica{}
		}
		p.replicas[x.TabletId][backend] = x
	}
}

// last is the last version that is known to have been committed.
func (p *heldPartition) last() int64 {
	last := p.known
	for v := range p.txns {
		last = max(last, v)
	}
	return last
}

// found are the groups that count and that the metadata may not know; with 0 if there may
// be others, whose entries no backend has kept. The keys of the transactions that count are among them.
func (p *heldPartition) found() []uint64 {
	out := slices.Collect(maps.Values(p.groups))
	if int64(len(out)) < p.through-p.known {
		out = append(out, 0)
	}
	for _, id := range p.txns {
		out = append(out, foundKey(id, 0), foundKey(id, p.ID))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// foundKey stands for a transaction in a partition, or with 0 in any partition, among the random ids of a table's found groups.
func foundKey(id, part int64) uint64 { return uint64(id) + uint64(part)*0x9e3779b97f4a7c15 }

// FoundIn returns the partitions in which reconciling has found a transaction published.
func FoundIn(st *meta.State, txnID int64) (list []*fepb.PartitionWrite) {
	has := func(t *meta.Table, partitionID int64) bool {
		var id [16]byte
		binary.BigEndian.PutUint64(id[:], foundKey(txnID, partitionID))
		found, _ := st.FoundGroup(t.ID, id)
		return found
	}
	for _, t := range slices.DeleteFunc(st.Tables(0), func(t *meta.Table) bool { return !has(t, 0) }) {
		for _, p := range t.AllPartitions() {
			if has(t, p.ID) {
				list = append(list, &fepb.PartitionWrite{PartitionId: p.ID})
			}
		}
	}
	return list
}

// majorities refuses to continue while fewer than a majority of a tablet's replicas answer: a
// transaction that was VISIBLE has its rows on one of any majority.
func (p *heldPartition) majorities() error {
	for _, t := range p.Tablets {
		n, of := 0, 0
		for _, r := range t.Replicas {
			if r.Cloning {
				continue // it counted for no majority
			}
			of++
			if p.backends[r.BackendID] != nil {
				n++
			}
		}
		if n <= of/2 {
			return doriserr.New(doriserr.NoBackend, "tablet %d: fewer than a majority of its replicas answer", t.ID)
		}
	}
	return nil
}

// complete are, for each tablet, the backends whose replicas have all that counts.
func (p *heldPartition) complete() (map[int64][]int64, error) {
	if err := p.majorities(); err != nil {
		return nil, err
	}
	out := map[int64][]int64{}
	for _, t := range p.Tablets {
		most := int64(-1)
		for _, r := range t.Replicas {
			// A new replica that its backend has not heard of is empty, whatever the tablet has.
			if p.backends[r.BackendID] == nil || r.Cloning && p.replicas[t.ID][r.BackendID] == nil {
				continue
			}
			has := min(p.published[r.BackendID], p.through) // a tablet that never had rows is not there
			if x := p.replicas[t.ID][r.BackendID]; x != nil {
				if has = x.Through; has >= p.base {
					has = p.through // it continued already
				}
				// One that has more published what no other one had when that was decided.
				if x.Hole != 0 || x.ReplicaId != 0 && x.ReplicaId != r.ID || has > p.through {
					continue
				}
			}
			if has > most {
				most, out[t.ID] = has, nil
			}
			if has == most {
				out[t.ID] = append(out[t.ID], r.BackendID)
			}
		}
		// The only replica has all there is, however far behind its backend is.
		if len(out[t.ID]) == 0 || most < p.through && len(t.Replicas) > 1 {
			return nil, doriserr.New(doriserr.NoBackend, "tablet %d: none of its replicas that answer is complete: start the other backends, or put back a newer copy of the metadata", t.ID)
		}
	}
	return out, nil
}

// catchUpBatch is how many versions backends name the rowsets of at once.
const catchUpBatch = 256

// catchUp has backends publish what others have published, in order: so a transaction counts
// on all of its tablets or on none. A backend that cannot counts as one that does not
// answer. Nothing is ordered unless a majority of each tablet's replicas says what it has of
// the transactions: fewer may not know of rows that were committed.
func (p *heldPartition) catchUp(ctx context.Context) error {
	for {
		next := &bepb.PartitionTxns{PartitionId: p.ID, After: p.last()}
		for id, v := range p.published {
			if v < p.known {
				p.leave(id, "it has not published yet what the metadata know")
			} else if p.txns[v+1] != 0 { // or its entry is not kept any more: a clone helps
				next.After = min(next.After, v)
			}
		}
		for v := next.After + 1; p.txns[v] != 0 && len(next.TxnIds) < catchUpBatch; v++ {
			next.TxnIds = append(next.TxnIds, p.txns[v])
		}
		if len(next.TxnIds) == 0 {
			return nil
		}
		written := p.written(ctx, next)
		if err := p.majorities(); err != nil {
			return err
		}
		p.publish(ctx, next, written)
	}
}

// leave continues without a backend.
func (p *heldPartition) leave(backend int64, why any) {
	p.Logger.Warn("a partition is reconciled without a backend: its replicas are cloned", "partition_id", p.ID, "backend_id", backend, "why", why)
	delete(p.backends, backend)
	delete(p.published, backend)
}

type txnTablet struct{ txn, tablet int64 }

// written finds the rowsets of transactions, by tablet.
func (p *heldPartition) written(ctx context.Context, txns *bepb.PartitionTxns) map[txnTablet][]*bepb.WrittenRowsets {
	out := map[txnTablet][]*bepb.WrittenRowsets{}
	for _, id := range slices.Sorted(maps.Keys(p.backends)) {
		reply, err := p.partitions(ctx, p.backends[id], &bepb.PartitionsRequest{MetaEpoch: p.epoch, Term: p.term, Named: []*bepb.PartitionTxns{txns}})
		if err != nil {
			p.leave(id, err)
			continue
		}
		for _, w := range reply.Written {
			k := txnTablet{w.TxnId, w.TabletId}
			out[k] = append(out[k], w)
		}
	}
	return out
}

// publish orders versions from those backends that have not published them.
func (p *heldPartition) publish(ctx context.Context, txns *bepb.PartitionTxns, written map[txnTablet][]*bepb.WrittenRowsets) {
	to := txns.After + int64(len(txns.TxnIds))
	for _, id := range slices.Sorted(maps.Keys(p.published)) {
		have := p.published[id]
		if have < txns.After || have >= to {
			continue
		}
		r := &bepb.PublishRequest{MetaEpoch: p.epoch, Term: p.term}
		for i, txn := range txns.TxnIds {
			v := &bepb.PublishVersion{PartitionId: p.ID, TxnId: txn, Version: txns.After + int64(i) + 1}
			if v.Version <= have {
				continue
			}
			v.CountsAs, v.Forget = p.ranks[v.Version].countsAs, p.ranks[v.Version].forget
			for t, replica := range p.ReplicasOn(id) {
				for _, rowset := range committed(written[txnTablet{txn, t.ID}]) {
					v.Tablets = append(v.Tablets, &bepb.PublishTablet{TabletId: t.ID, RowsetId: rowset, ReplicaId: replica.ID, FromClone: replica.Cloning})
				}
			}
			r.Versions = append(r.Versions, v)
		}
		if err := p.order(ctx, id, r); err != nil {
			p.leave(id, err)
		}
	}
}

// order has a backend publish, and hears what it has then.
func (p *heldPartition) order(ctx context.Context, backend int64, r *bepb.PublishRequest) error {
	reply, err := p.orders(ctx, p.backends[backend], r)
	if err != nil {
		return err
	}
	for _, why := range reply.Failed {
		return errors.New(why)
	}
	known := map[int64]int64{p.ID: p.known}
	now, err := p.partitions(ctx, p.backends[backend], &bepb.PartitionsRequest{MetaEpoch: p.epoch, Term: p.term, Known: known})
	if err != nil {
		return err
	}
	p.take(backend, now)
	if last := r.Versions[len(r.Versions)-1].Version; p.published[backend] < last {
		return fmt.Errorf("it published through version %d, not %d", p.published[backend], last)
	}
	return nil
}

// committed are the rowsets that the commit of a transaction named for a tablet: those of
// its version where a backend has published that. Elsewhere they are the pending ones of
// the last owner. If that one wrote them several times, since replicas had moved, their
// rows are the same, and all replicas get those of one attempt: the fullest, since a
// majority has all of the attempt that was committed.
func committed(list []*bepb.WrittenRowsets) [][]byte {
	type attempt struct {
		epoch uint64
		first string
	}
	attempts := map[attempt]map[string]bool{}
	for _, w := range list {
		for _, id := range w.RowsetIds {
			a := attempt{w.OwnerEpoch, string(id[:12])} // the rest numbers the rowsets of an attempt
			if w.OwnerEpoch == 0 {
				a = attempt{epoch: math.MaxUint64}
			}
			if attempts[a] == nil {
				attempts[a] = map[string]bool{}
			}
			attempts[a][string(id)] = true
		}
	}
	var best attempt
	for a, ids := range attempts {
		if cmp.Or(cmp.Compare(a.epoch, best.epoch), cmp.Compare(len(ids), len(attempts[best])), cmp.Compare(a.first, best.first)) > 0 {
			best = a
		}
	}
	var out [][]byte
	for _, id := range slices.Sorted(maps.Keys(attempts[best])) {
		out = append(out, []byte(id))
	}
	return out
}
