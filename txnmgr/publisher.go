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
	// maxOrders is how many orders to one BE may be under way.
	maxOrders = 256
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
// so that orders grow with the load. Partitions share an order only if they wait for the same
// transactions, so one that is slow or fails holds up no other.
type publisher struct {
	m         *Manager
	backendID int64
	term      uint64
	// reports are those of all BEs of the term.
	reports *reports
	wake    chan struct{}

	mu sync.Mutex
	// todo are partitions that may have unpublished versions.
	todo map[int64]bool
	// all asks for a scan of every partition: at the start and in each new
	// incarnation of the BE.
	all bool
	// busy are the partitions of orders that are under way, which underWay counts, and
	// those that pause after a failure.
	busy     map[int64]bool
	underWay int
	// pauses are the last ones of partitions whose last order failed.
	pauses map[int64]time.Duration
	// silent says that an order got no answer: none follows until the BE gives one.
	silent bool
	// through is what the BE confirmed in this term and incarnation.
	through     map[int64]int64
	incarnation *incarnation
	// partly are transactions whose report waits for a partition that the BE has not confirmed.
	partly map[int64]bool
}

// incarnation is one run of a BE's process. Its end gives up the orders and pauses that were meant for it.
type incarnation struct {
	context.Context //nolint:containedctx // a signal, and no call's
	end             context.CancelFunc
}

func newIncarnation() *incarnation {
	ctx, end := context.WithCancel(context.Background())
	return &incarnation{ctx, end}
}

// within is ctx, and also ends with the incarnation.
func (l *incarnation) within(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(l, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

func newPublisher(m *Manager, backendID int64, term uint64, r *reports) *publisher {
	return &publisher{
		m: m, backendID: backendID, term: term, reports: r, wake: make(chan struct{}, 1), todo: map[int64]bool{}, all: true,
		busy: map[int64]bool{}, pauses: map[int64]time.Duration{}, through: map[int64]int64{}, incarnation: newIncarnation(), partly: map[int64]bool{},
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

// restart forgets what the BE confirmed in its former incarnation.
func (p *publisher) restart() {
	p.mu.Lock()
	p.all, p.silent = true, false
	clear(p.through)
	clear(p.pauses)
	clear(p.partly)
	p.incarnation.end()
	p.incarnation = newIncarnation()
	p.mu.Unlock()
	p.signal()
}

func (p *publisher) signal() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *publisher) run(ctx context.Context) {
	var orders sync.WaitGroup
	defer orders.Wait()
	for {
		p.awaitAnswer(ctx)
		for _, o := range p.next() {
			orders.Go(func() { p.execute(ctx, o) })
		}
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		}
	}
}

// awaitAnswer asks a silent BE with empty orders, so that one that is away costs a call for each
// pause, however many partitions wait for it.
func (p *publisher) awaitAnswer(ctx context.Context) {
	p.mu.Lock()
	silent, l := p.silent, p.incarnation
	p.mu.Unlock()
	if !silent {
		return
	}
	ctx, cancel := l.within(ctx)
	defer cancel()
	for b := (retry.Backoff{Min: firstPublishPause, Max: lastPublishPause}); ctx.Err() == nil; b.Wait(ctx) {
		var o *order
		p.m.cfg.Node.View(func(s *meta.State) { o = p.newOrder(s, l) })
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
	// unanswered says that the call itself failed.
	unanswered bool
}

func (p *publisher) newOrder(s *meta.State, l *incarnation) *order {
	return &order{Order: NewOrder(s, p.backendID, p.term), backend: s.Backend(p.backendID), incarnation: l}
}

// next takes the orders that are due. Each must be carried out.
func (p *publisher) next() (orders []*order) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.all && len(p.todo) == 0 || p.underWay >= maxOrders {
		return nil
	}
	p.m.cfg.Node.View(func(s *meta.State) {
		if s.Backend(p.backendID) == nil {
			p.all = false
			clear(p.todo)
			return
		}
		if p.all {
			orders = p.scanAll(s)
		}
		orders = p.collect(s, orders)
	})
	p.underWay += len(orders)
	return orders
}

// scanAll takes up every partition, and the reports that wait: their partition may be gone.
// p.mu is held.
func (p *publisher) scanAll(s *meta.State) []*order {
	p.all = false
	tables := s.Tables(0)
	for _, r := range s.RecycledTables() {
		tables = append(tables, r.Table)
	}
	for _, t := range tables {
		for _, part := range t.AllPartitions() {
			p.todo[part.ID] = true
		}
	}
	maps.DeleteFunc(p.pauses, func(id int64, _ time.Duration) bool { return s.Partition(id) == nil })
	if len(p.partly) == 0 {
		return nil
	}
	o := p.newOrder(s, p.incarnation)
	o.again = slices.Collect(maps.Keys(p.partly))
	return []*order{o}
}

// collect adds to orders those for the partitions that are not busy. p.mu is held.
func (p *publisher) collect(s *meta.State, orders []*order) []*order {
	shared := map[span]*order{}
	var o *order
	for id := range p.todo {
		if p.underWay+len(orders) >= maxOrders {
			break
		}
		if p.busy[id] {
			continue
		}
		if o == nil {
			o = p.newOrder(s, p.incarnation)
		}
		if o.Collect(s, id, p.through) {
			delete(p.todo, id)
		}
		if o.Empty() {
			continue
		}
		p.busy[id] = true
		if with := shared[o.span()]; with == nil || !with.join(&o.Order) {
			shared[o.span()], orders = o, append(orders, o)
		}
		o = nil
	}
	return orders
}

// execute sends an order and frees its partitions, after a pause if it failed.
func (p *publisher) execute(ctx context.Context, o *order) {
	ctx, cancel := o.incarnation.within(ctx)
	defer cancel()
	err := p.send(ctx, o)
	p.mu.Lock()
	p.underWay--
	if err != nil && o.incarnation == p.incarnation && ctx.Err() == nil {
		pause, known := p.failed(o), o.unanswered && p.silent
		p.silent = p.silent || o.unanswered
		p.mu.Unlock()
		p.signal()
		if !known {
			p.m.cfg.Logger.Warn("publish failed, will retry", "backend_id", p.backendID, "versions", len(o.Request.Versions), "err", err)
		}
		retry.Sleep(ctx, pause)
		p.mu.Lock()
		for _, id := range o.again {
			p.partly[id], p.all = true, true
		}
	}
	for partition := range o.Last {
		if delete(p.busy, partition); err == nil {
			delete(p.pauses, partition)
		} else {
			p.todo[partition] = true
		}
	}
	due := p.all || len(p.todo) > 0
	p.mu.Unlock()
	if due {
		p.signal()
	}
}

// failed has an order repeated, since its report may have failed after the BE did its part, and
// returns the pause before that. p.mu is held.
func (p *publisher) failed(o *order) time.Duration {
	pause := firstPublishPause
	for partition := range o.Last {
		pause = min(max(pause, 2*p.pauses[partition]), lastPublishPause)
	}
	for partition := range o.Last {
		p.pauses[partition] = pause
		delete(p.through, partition)
	}
	return pause
}

// send gives the order, and the log the BE's answer.
func (p *publisher) send(ctx context.Context, o *order) error {
	ctx, cancel := context.WithTimeout(ctx, orderTime)
	defer cancel()
	if o.Empty() {
		return p.report(ctx, o, &bepb.PublishReply{DoneTxnIds: o.again})
	}
	start := time.Now()
	reply, err := p.m.cfg.Orders.Publish(ctx, o.backend, o.Request)
	if o.unanswered = err != nil; o.unanswered {
		return err
	}
	p.m.observe("publish", start)
	// Holes are committed first, or a replica that lacks the version could count towards VISIBLE.
	if err := p.m.publishedReplicas(ctx, o, reply); err != nil {
		return err
	}
	if err := p.report(ctx, o, reply); err != nil {
		return err
	}
	for id, why := range reply.Failed {
		return &publishError{txnID: id, why: why}
	}
	return nil
}

// report takes down what the BE confirmed, and tells the log of the transactions that it has
// published completely, those of which it has rows: no other counts for a majority. The log must
// know of the holes by now, since any order may report a transaction that this one confirms.
func (p *publisher) report(ctx context.Context, o *order, reply *bepb.PublishReply) error {
	defer p.m.notify()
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

type publishError struct {
	txnID int64
	why   string
}

func (e *publishError) Error() string {
	return fmt.Sprintf("transaction %d cannot be published: %s", e.txnID, e.why)
}
