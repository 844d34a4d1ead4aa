package txnmgr

import (
	"time"

	"dorisgo/rpc/bepb"
)

// A round is the order that carries the small versions of all tables to a BE. One is in flight at a
// time, and the next one leaves as soon as it is answered (docs/internals/protocol/commit.md#rounds).

// A round is late after four times as long as recent ones took, within these limits.
const minPatience, maxPatience = 10 * time.Millisecond, 100 * time.Millisecond

// sendRound carries out a round on the goroutine of run, which saves a small commit a wake-up. A call
// within the process cannot be abandoned, so if the round is late another goroutine takes over, and the result is false.
func (p *publisher) sendRound(o *order) (inTime bool) {
	ctx, cancel := o.incarnation.rounds, o.incarnation.endRounds
	alone := len(o.Last) == 1
	p.tasks.Add(1)
	late := time.AfterFunc(p.patience, func() {
		defer p.tasks.Done()
		if alone {
			time.AfterFunc(orderTime-p.patience, cancel)
		} else {
			cancel()
		}
		o.incarnation.renewRounds()
		p.leaveLate(o, alone)
		p.run()
	})
	p.call(ctx, o)
	if late.Stop() {
		p.tasks.Done()
		p.finishRound(o)
		return true
	}
	if alone {
		p.finish(o)
	}
	return false
}

// leaveLate makes room for the next round. Nothing tells which partition holds up a late one, so each
// gets an order of its own. The round of a partition that is alone becomes that order.
func (p *publisher) leaveLate(o *order, alone bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.patience = min(4*p.patience, maxPatience)
	if alone {
		p.underWay++
		return
	}
	for partition := range o.Last {
		p.apart[partition] = 0
	}
	p.free(o, false)
}

// finishRound takes the answer to a round, and leaves whatever may have to wait to other goroutines.
func (p *publisher) finishRound(o *order) {
	defer p.m.watchers.wake(o.Request.Versions)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.patience = min(max(p.patience*7/8, 4*o.took, minPatience), maxPatience)
	parts := []*order{o}
	switch {
	case o.err != nil || o.incarnation != p.incarnation:
	case len(o.reply.Holes) > 0 || len(o.reply.Failed) > 0:
		parts = o.split()
	default:
		o.Confirm(o.reply, p.through)
		p.free(o, true)
		p.spare = append(p.spare, o)
		return
	}
	p.underWay += len(parts)
	for _, part := range parts {
		p.tasks.Go(func() { p.finish(part) })
	}
	p.signal()
}

// split divides a round and its reply by partition, so that the hole or the failure of one delays no other.
func (o *order) split() (parts []*order) {
	byPartition := map[int64]*order{}
	for partition, last := range o.Last {
		part := &order{
			Order:   Order{BackendID: o.BackendID, Request: &bepb.PublishRequest{}, Last: map[int64]int64{partition: last}},
			backend: o.backend, incarnation: o.incarnation, reply: &bepb.PublishReply{Failed: map[int64]string{}},
		}
		byPartition[partition], parts = part, append(parts, part)
	}
	for _, v := range o.Request.Versions {
		part := byPartition[v.PartitionId]
		part.Request.Versions = append(part.Request.Versions, v)
		if why, failed := o.reply.Failed[v.TxnId]; failed {
			part.reply.Failed[v.TxnId] = why
		} else {
			part.reply.DoneTxnIds = append(part.reply.DoneTxnIds, v.TxnId)
		}
	}
	for _, h := range o.reply.Holes {
		if part := byPartition[h.PartitionId]; part != nil {
			part.reply.Holes = append(part.reply.Holes, h)
		}
	}
	return parts
}
