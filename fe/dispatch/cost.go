package dispatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// costWait is how long a statement waits to learn its cost.
	costWait = time.Second
	// maxVisited bounds the queries of a statement whose cost is asked for.
	maxVisited = 64
)

// Visits are the queries that a statement has sent, and the backends that they were for.
type Visits struct {
	// Hidden says that a query has read tables which its user may not read.
	Hidden   bool
	queries  []string
	backends []int64
}

// note adds a request and those that it makes. v may be nil.
func (v *Visits) note(backendID int64, r *bepb.QueryRequest) {
	if v == nil {
		return
	}
	if len(v.queries) < maxVisited && !slices.Contains(v.queries, r.QueryId) {
		v.queries = append(v.queries, r.QueryId)
	}
	if !slices.Contains(v.backends, backendID) {
		v.backends = append(v.backends, backendID)
	}
	for _, s := range r.Shared {
		v.note(backendID, s.Query)
	}
	for _, t := range r.Tables {
		for _, p := range t.Parts {
			v.note(p.BackendId, p.Query)
		}
	}
}

// Cost asks what a statement has cost, and leaves out the backends that do not tell. It is nil if no backend had work.
func (d *Dispatcher) Cost(v *Visits) *bepb.QueryCost {
	if len(v.backends) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), costWait) // the statement's own may have ended
	defer cancel()
	costs := make([]*bepb.QueryCost, len(v.backends))
	var calls sync.WaitGroup
	for i, id := range v.backends {
		if be := d.Catalog.Snapshot().Backends[id]; be != nil && d.Router.Suspects()[id] < fepb.Suspicion_SILENT {
			calls.Go(func() { costs[i], _ = d.Backends.Cost(ctx, be, &bepb.CostRequest{QueryIds: v.queries}) })
		}
	}
	calls.Wait()
	sum := &bepb.QueryCost{}
	for _, c := range costs {
		sum.Add(c)
	}
	return sum
}
