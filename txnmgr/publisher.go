package txnmgr

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

const (
	// maxOrders is how many orders to one BE may be under way before only rounds follow.
	maxOrders = 256
	// maxIdle is how many partitions with nothing to publish are visited under one lock of the state.
	maxIdle = 2048
	// orderTime bounds an order. The BE finishes the version that it has begun, and a later
	// order finds it published.
	orderTime = 30 * time.Second
	// The pause after a failure grows from the first to the second.
	firstPublishPause, lastPublishPause = 20 * time.Millisecond, 2 * time.Second
)

// publisher sends one BE, for one term, what it has to publish: for each partition the
// committed versions in order, starting above what the BE reported durable.
//
// A partition is in one order at a time; what is committed meanwhile goes with its next one,
// so that orders grow with the load. Small versions of all tables share one order, the round. Other
// partitions share an order only if they wait for the same transactions, so one that is slow or
// fails holds up no other.
type publisher struct {
	m         *Manager
	backendID int64
	term      uint64
	// leading ends with the term, which then waits for tasks.
	leading context.Context //nolint:containedctx // a signal, and no call's
	tasks   *sync.WaitGroup
	// reports are those of all BEs of the term.
	reports *reports
	wake    chan struct{}

	mu sync.Mutex
	// todo are partitions that may have unpublished versions.
	todo map[int64]bool
	// todoPeak is the most partitions that this map has held.
	todoPeak int
	// all asks for a scan of every partition: at the start and in each new
	// incarnation of the BE.
	all bool
	// review asks for a look at the reports that wait, and for the removal of what is kept about partitions that are gone.
	review bool
	// busy are the partitions of orders that are under way, which underWay counts, and
	// those that pause after a failure.
	busy     map[int64]bool
	underWay int
	// apart are the partitions that join no round, because their last order failed or was late.
	// Each has the pause that followed that order.
	apart map[int64]time.Duration
	// patience is the time after which a round is late. Only rounds change it, so a round reads it without mu.
	patience time.Duration
	// spare are orders of this incarnation that can be used again, two at most.
	spare []*order
	// silent says that an order got no answer: none follows until the BE gives one.
	silent bool
	// through is what the BE confirmed in this term and incarnation.
	through     map[int64]int64
	incarnation *incarnation
	// owed measures how far the BE is behind, by partition.
	owed map[int64]debt
	// partly are transactions whose report waits for a partition that the BE has not confirmed.
	partly map[int64]bool
}

// incarnation is one run of a BE's process. Its end gives up the orders and pauses that were meant for it.
type incarnation struct {
	context.Context //nolint:containedctx // a signal, and no call's
	end             context.CancelFunc
	// rounds is the context of one round after another, until one is late. It belongs to the goroutine of run.
	rounds    context.Context //nolint:containedctx // shared, to spare each round a context and a timer
	endRounds context.CancelFunc
}

func newIncarnation(leading context.Context) *incarnation {
	ctx, end := context.WithCancel(leading)
	in := &incarnation{Context: ctx, end: end}
	in.renewRounds()
	return in
}

func (in *incarnation) renewRounds() { in.rounds, in.endRounds = context.WithCancel(in) }

func newPublisher(leading context.Context, m *Manager, backendID int64, term uint64, r *reports, tasks *sync.WaitGroup) *publisher {
	return &publisher{
		m: m, backendID: backendID, term: term, leading: leading, tasks: tasks, reports: r, wake: make(chan struct{}, 1), todo: map[int64]bool{}, all: true,
		busy: map[int64]bool{}, apart: map[int64]time.Duration{}, patience: minPatience,
		through: map[int64]int64{}, owed: map[int64]debt{}, incarnation: newIncarnation(leading), partly: map[int64]bool{},
	}
}

// dirty notes partitions with a new committed version.
func (p *publisher) dirty(parts []txn.PartitionCommit) {
	p.mu.Lock()
	for i := range parts {
		p.todo[parts[i].PartitionID] = true
	}
	p.mu.Unlock()
	p.signal()
}

// rescan has the publisher look at every partition.
func (p *publisher) rescan() {
	p.mu.Lock()
	p.all = true
	p.mu.Unlock()
	p.signal()
}

// changed notes a change of the catalog, with the partitions that it has made or changed.
func (p *publisher) changed(parts []*meta.Partition) {
	p.mu.Lock()
	p.review = true
	for _, part := range parts {
		p.todo[part.ID] = true
	}
	p.mu.Unlock()
	p.signal()
}

// restart forgets what the BE confirmed in its former incarnation.
func (p *publisher) restart() {
	p.mu.Lock()
	p.all, p.silent, p.spare = true, false, nil
	clear(p.through)
	clear(p.apart)
	clear(p.partly)
	p.incarnation.end()
	p.incarnation = newIncarnation(p.leading)
	p.mu.Unlock()
	p.signal()
}

func (p *publisher) signal() { signal(p.wake) }

// run sends orders until the term ends, or until a round is late and another call of run takes over.
func (p *publisher) run() {
	// Hundreds of publishers that all select on the term's context would contend for its channel.
	defer context.AfterFunc(p.leading, p.signal)()
	for p.leading.Err() == nil {
		p.awaitAnswer()
		round, others := p.next()
		for _, o := range others {
			p.tasks.Go(func() { p.execute(o) })
		}
		if round != nil && !p.sendRound(round) {
			return
		}
		<-p.wake
	}
}

// awaitAnswer asks a silent BE with empty orders, so that one that is away costs a call for each
// pause, however many partitions wait for it.
func (p *publisher) awaitAnswer() {
	p.mu.Lock()
	silent, ctx := p.silent, p.incarnation
	p.mu.Unlock()
	if !silent {
		return
	}
	for b := (retry.Backoff{Min: firstPublishPause, Max: lastPublishPause}); ctx.Err() == nil; b.Wait(ctx) {
		var o *order
		p.m.cfg.Node.View(func(s *meta.State) { o = p.newOrder(s, ctx) })
		if o.backend == nil {
			break
		}
		call, done := context.WithTimeout(ctx, orderTime)
		_, err := p.m.cfg.Orders.Publish(call, o.backend, o.Request)
		if done(); err == nil || ctx.Err() != nil {
			break
		}
		p.m.cfg.Logger.Warn("publish failed, will retry", "backend_id", p.backendID, "err", err)
	}
	p.mu.Lock()
	p.silent = false
	p.mu.Unlock()
}

// order is one Publish call.
type order struct {
	Order
	backend     *meta.Backend
	incarnation *incarnation
	// again are transactions whose report may be due by now. Such an order has no versions.
	again []int64
	// reply is the BE's answer, unless the call itself failed with err.
	reply *bepb.PublishReply
	err   error
	took  time.Duration
}

func (p *publisher) newOrder(s *meta.State, l *incarnation) *order {
	return &order{Order: NewOrder(s, p.backendID, p.term), backend: s.Backend(p.backendID), incarnation: l}
}

// next takes the orders that are due: a round, which may be nil, and others. Each must be carried out.
func (p *publisher) next() (round *order, others []*order) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all {
		p.scanAll()
	}
	if !p.review && len(p.todo) == 0 {
		return nil, nil
	}
	p.m.cfg.Node.View(func(s *meta.State) {
		if s.Backend(p.backendID) == nil {
			p.review = false
			clear(p.todo)
			return
		}
		if p.review {
			others = p.reviewWaiting(s)
		}
		p.todoPeak = max(p.todoPeak, len(p.todo))
		round, others = p.collect(s, others)
	})
	// A map never shrinks, so after a scan each round would pass over the room of all partitions.
	if p.todoPeak > maxPublish && len(p.todo) < p.todoPeak/8 {
		p.todo, p.todoPeak = maps.Collect(maps.All(p.todo)), 0
	}
	p.underWay += len(others)
	return round, others
}

// scanAll takes up every partition. p.mu is held.
func (p *publisher) scanAll() {
	p.all, p.review = false, true
	for _, t := range meta.Read(p.m.cfg.Node, (*meta.State).KeptTables) {
		for _, part := range t.AllPartitions() {
			p.todo[part.ID] = true
		}
	}
}

// reviewWaiting takes up the reports that wait: their partition may be gone. p.mu is held.
func (p *publisher) reviewWaiting(s *meta.State) []*order {
	p.review = false
	maps.DeleteFunc(p.apart, func(id int64, _ time.Duration) bool { return s.Partition(id) == nil })
	maps.DeleteFunc(p.owed, func(id int64, d debt) bool { return s.Partition(id) == nil || p.through[id] >= d.version })
	if len(p.partly) == 0 {
		return nil
	}
	o := p.newOrder(s, p.incarnation)
	o.again = slices.Collect(maps.Keys(p.partly))
	return []*order{o}
}

// collect makes the orders for the partitions that are not busy. p.mu is held.
func (p *publisher) collect(s *meta.State, others []*order) (round *order, _ []*order) {
	shared, idle := map[span]*order{}, 0
	var o *order
	defer func() {
		if o != nil {
			p.spare = append(p.spare, o)
		}
	}()
	for id := range p.todo {
		_, apart := p.apart[id]
		full := p.underWay+len(others) >= maxOrders
		if p.busy[id] || apart && full {
			continue
		}
		if idle == maxIdle {
			p.signal()
			break
		}
		if o == nil {
			o = p.spareOrder(s)
		}
		o.reset()
		complete := o.Collect(s, id, p.through)
		switch small := !apart && !o.large; {
		case o.Empty():
			delete(p.todo, id)
			idle++
			continue
		case small && round == nil:
			round, o = o, nil
		case small:
			if !round.join(&o.Order) {
				return round, others // the end of the round brings the rest
			}
		case full:
			continue
		case shared[o.span()] == nil || !shared[o.span()].join(&o.Order):
			shared[o.span()], others, o = o, append(others, o), nil
		}
		p.busy[id] = true
		if complete {
			delete(p.todo, id)
		}
	}
	return round, others
}

// spareOrder returns an order to reset and fill. Making one for each round would cost a large cluster's
// leader a seventh more CPU time. p.mu is held.
func (p *publisher) spareOrder(s *meta.State) (o *order) {
	n := len(p.spare)
	if n == 0 {
		return p.newOrder(s, p.incarnation)
	}
	o, p.spare = p.spare[n-1], p.spare[:n-1]
	o.backend, o.Request.MetaEpoch, o.Request.Index = s.Backend(p.backendID), s.MetaEpoch(), s.Index()
	return o
}

// execute carries out an order other than a round.
func (p *publisher) execute(o *order) {
	ctx, cancel := context.WithTimeout(o.incarnation, orderTime)
	p.call(ctx, o)
	cancel()
	p.finish(o)
}

// call gives the BE an order, and notes its answer there.
func (p *publisher) call(ctx context.Context, o *order) {
	if o.Empty() {
		o.reply = &bepb.PublishReply{DoneTxnIds: o.again}
		return
	}
	start := time.Now()
	o.reply, o.err = p.m.cfg.Orders.Publish(ctx, o.backend, o.Request)
	if o.took = time.Since(start); o.err == nil {
		p.m.observe("publish", start)
	}
}

// finish gives the log the answer to an order that counts as under way, and frees the order's
// partitions, after a pause if it failed.
func (p *publisher) finish(o *order) {
	err := p.record(o)
	p.mu.Lock()
	p.underWay--
	if err != nil && o.incarnation.Err() == nil {
		pause, known := p.failed(o), o.err != nil && p.silent
		p.silent = p.silent || o.err != nil
		p.mu.Unlock()
		p.signal()
		if !known {
			p.m.cfg.Logger.Warn("publish failed, will retry", "backend_id", p.backendID, "versions", len(o.Request.Versions), "err", err)
		}
		retry.Sleep(o.incarnation, pause)
		p.mu.Lock()
		for _, id := range o.again {
			p.partly[id], p.review = true, true
		}
	}
	p.free(o, err == nil)
	p.mu.Unlock()
}

// free lets the partitions of an order into the next ones, which repeat it unless it is done. p.mu is held.
func (p *publisher) free(o *order, done bool) {
	for partition := range o.Last {
		delete(p.busy, partition)
		switch {
		case !done:
			p.todo[partition] = true
		case o.took < p.patience:
			delete(p.apart, partition)
		default:
			p.apart[partition] = 0
		}
	}
	if p.all || p.review || len(p.todo) > 0 {
		p.signal()
	}
}

// failed has an order repeated, since its report may have failed after the BE did its part, and
// returns the pause before that. p.mu is held.
func (p *publisher) failed(o *order) time.Duration {
	pause := firstPublishPause
	for partition := range o.Last {
		pause = min(max(pause, 2*p.apart[partition]), lastPublishPause)
	}
	for partition := range o.Last {
		p.apart[partition] = pause
		delete(p.through, partition)
	}
	return pause
}

// record gives the log the BE's answer.
func (p *publisher) record(o *order) error {
	if o.err != nil {
		return o.err
	}
	ctx, cancel := context.WithTimeout(o.incarnation, orderTime)
	defer cancel()
	reply := o.reply
	// Holes are committed first, or a replica that lacks the version could count towards VISIBLE.
	if err := p.m.publishedReplicas(ctx, o, reply); err != nil {
		return err
	}
	if err := p.report(ctx, o, reply); err != nil {
		return err
	}
	for id, why := range reply.Failed {
		return fmt.Errorf("transaction %d cannot be published: %s", id, why)
	}
	return nil
}

// report takes down what the BE confirmed, and tells the log of the transactions that it has
// published completely, those of which it has rows: no other counts for a majority. The log must
// know of the holes by now, since any order may report a transaction that this one confirms.
func (p *publisher) report(ctx context.Context, o *order, reply *bepb.PublishReply) error {
	var waiting []int64
	p.mu.Lock()
	if o.incarnation != p.incarnation {
		p.mu.Unlock()
		return o.incarnation.Err()
	}
	o.Confirm(reply, p.through)
	for _, id := range reply.DoneTxnIds {
		delete(p.partly, id)
	}
	p.m.cfg.Node.View(func(s *meta.State) {
		for _, id := range Unreported(s, p.backendID, reply.DoneTxnIds) {
			if p.confirmedAll(s, s.Txn(id)) {
				waiting = append(waiting, id)
			} else {
				p.partly[id] = true
			}
		}
	})
	p.mu.Unlock()
	p.m.watchers.wake(o.Request.Versions)
	return p.reports.addAll(ctx, waiting, p.backendID)
}

// confirmedAll reports whether the BE has published all partitions of t that have rows for it:
// they may go in different orders. p.mu is held.
func (p *publisher) confirmedAll(s *meta.State, t *txn.Txn) bool {
	return !slices.ContainsFunc(t.Partitions, func(pc txn.PartitionCommit) bool {
		return p.through[pc.PartitionID] < pc.Version && slices.ContainsFunc(pc.Tablets, func(tc txn.TabletCommit) bool {
			return s.HasReplica(pc.PartitionID, tc.TabletID, p.backendID)
		})
	})
}
