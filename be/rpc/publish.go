package rpc

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/rpc/bepb"
)

// helpAfter is how long an order runs before one more goroutine takes on its partitions. Most rounds
// end sooner, and waking a thread would cost more than their work.
const helpAfter = time.Millisecond

// partitionOrder is what an order has for one partition, and what came of it.
type partitionOrder struct {
	id       int64
	base     *bepb.PartitionBase
	versions []*bepb.PublishVersion

	holes []*bepb.TabletHole
	// published counts the versions before the one that failed with err.
	published int
	err       error
}

// Publish answers a call to peer.PublishService. A transaction is done when all of
// its versions in the request are published here; after a failure in a partition
// the later versions of that partition are not tried.
func (s *Server) Publish(ctx context.Context, r *bepb.PublishRequest) (*bepb.PublishReply, error) {
	if err := s.fence.check(r.MetaEpoch, r.Term); err != nil {
		return nil, err
	}
	parts := byPartition(r)
	withHelpers(len(parts), s.PublishHelpers, func(i int) { s.publishPartition(ctx, parts[i]) })
	reply := &bepb.PublishReply{Failed: map[int64]string{}}
	for _, p := range parts {
		reply.Holes = append(reply.Holes, p.holes...)
		for _, v := range p.versions[p.published:] {
			reply.Failed[v.TxnId] = p.err.Error()
		}
	}
	seen := make(map[int64]bool, len(r.Versions))
	for _, v := range r.Versions {
		if _, failed := reply.Failed[v.TxnId]; !failed && !seen[v.TxnId] {
			reply.DoneTxnIds = append(reply.DoneTxnIds, v.TxnId)
		}
		seen[v.TxnId] = true
	}
	return reply, nil
}

// byPartition divides an order, and keeps the order of each partition's versions.
func byPartition(r *bepb.PublishRequest) (parts []*partitionOrder) {
	byID := map[int64]*partitionOrder{}
	of := func(id int64) *partitionOrder {
		if byID[id] == nil {
			byID[id] = &partitionOrder{id: id}
			parts = append(parts, byID[id])
		}
		return byID[id]
	}
	for _, b := range r.Bases {
		of(b.PartitionId).base = b
	}
	for _, v := range r.Versions {
		p := of(v.PartitionId)
		p.versions = append(p.versions, v)
	}
	return parts
}

func (s *Server) publishPartition(ctx context.Context, p *partitionOrder) {
	if p.base != nil {
		holes, err := s.Engine.Jump(ctx, p.id, p.base.Base, tabletReplicas(p.base.Replicas))
		p.holes, p.err = appendHoles(p.holes, holes), err
	}
	for p.err == nil && p.published < len(p.versions) {
		holes, err := s.publish(ctx, p.versions[p.published])
		if p.holes, p.err = appendHoles(p.holes, holes), err; err == nil {
			p.published++
		}
	}
	s.Engine.NotePublish(ctx, p.id, p.err)
}

// withHelpers calls do for each number below n, and returns when all calls have. The caller's goroutine
// begins, and a helper joins after each helpAfter, so that slow calls run side by side.
func withHelpers(n, helpers int, do func(i int)) {
	if n == 1 {
		do(0)
		return
	}
	var taken atomic.Int64
	var helping sync.WaitGroup
	var work func(helpers int)
	work = func(helpers int) {
		if helpers > 0 && int(taken.Load()) < n-1 {
			helping.Add(1)
			help := time.AfterFunc(helpAfter, func() {
				defer helping.Done()
				work(helpers - 1)
			})
			defer func() {
				if help.Stop() {
					helping.Done()
				}
			}()
		}
		for i := int(taken.Add(1)); i <= n; i = int(taken.Add(1)) {
			do(i - 1)
		}
	}
	work(helpers)
	helping.Wait()
}
