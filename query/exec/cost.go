package exec

import (
	"context"
	"slices"
	"sync"
	"time"

	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
)

// A frontend asks for the cost of a statement afterwards. The end of a result could carry it, but the costliest queries
// are killed or time out, and have no such end.
const (
	// keptBills is how many quick requests a backend remembers, and how many others. So a flood of quick ones displaces no part of a slow query.
	keptBills    = 2048
	quickRequest = 50 * time.Millisecond
	// billWait is how long Cost waits for cancelled requests to end.
	billWait = 500 * time.Millisecond
)

// bill is what one request has cost, with those that it has run on this backend.
type bill struct {
	queryID string
	ended   chan struct{}

	mu   sync.Mutex
	cost bepb.QueryCost
}

type billKey struct{}

// charge adds to the bill of a context, if it has one.
func charge(ctx context.Context, c *bepb.QueryCost) {
	if b, ok := ctx.Value(billKey{}).(*bill); ok {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.cost.Add(c)
	}
}

// ledger has the bills of the running and the latest requests. The zero value is ready for concurrent use.
type ledger struct {
	mu                   sync.Mutex
	running, quick, slow []*bill
}

// open returns the context of a request, whose caller calls end.
func (l *ledger) open(ctx context.Context, queryID string) (_ context.Context, end func()) {
	b := &bill{queryID: queryID, ended: make(chan struct{})}
	start := time.Now()
	billed := context.WithValue(ctx, billKey{}, b)
	meter := func(cpuNanos, peakBytes int64) {
		charge(billed, &bepb.QueryCost{CpuNs: cpuNanos, PeakBytes: peakBytes})
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running = append(l.running, b)
	return duck.WithMeter(billed, meter), func() {
		close(b.ended)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running = slices.DeleteFunc(l.running, func(other *bill) bool { return other == b })
		kept := &l.slow
		if time.Since(start) < quickRequest {
			kept = &l.quick
		}
		*kept = append((*kept)[max(0, len(*kept)+1-keptBills):], b)
	}
}

func (l *ledger) find(queryIDs []string) (found []*bill) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, bills := range [][]*bill{l.running, l.quick, l.slow} {
		for _, b := range bills {
			if slices.Contains(queryIDs, b.queryID) {
				found = append(found, b)
			}
		}
	}
	return found
}

// Cost sums up what some queries have cost this backend.
func (e *Executor) Cost(ctx context.Context, queryIDs []string) *bepb.QueryCost {
	ctx, cancel := context.WithTimeout(ctx, billWait)
	defer cancel()
	sum := &bepb.QueryCost{}
	for _, b := range e.bills.find(queryIDs) {
		select {
		case <-b.ended:
		case <-ctx.Done():
		}
		b.mu.Lock()
		sum.Add(&b.cost)
		b.mu.Unlock()
	}
	return sum
}
