package promql

import (
	"context"
	"errors"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

// Only the heap shows what becomes of a request's bytes at risk, and the heap does not say whose they are. So when it grows
// too much, each suspect stops and runs once more in isolation from other suspects. Only one that it outgrows again fails.

var errOutgrown = errors.New("the frontend's memory grew by more than mysql_statement_mem_limit during the query: select fewer series or use a longer step")

const (
	watchEvery = 10 * time.Millisecond
	// minGrowth keeps the process' other work from ending a query under a small budget.
	minGrowth = 256 << 20
	// riskyShare divides a request's limit to give the bytes at risk that are harmless.
	riskyShare = 4
	// maxRoom is the most points for which the engine makes room in a new series.
	maxRoom = 5000
)

func (m *memory) isSuspect() bool { return m.atRisk.Load() > int64(m.limit()/riskyShare) }

// risk adds bytes at risk. A suspect waits while another one runs in isolation.
func (m *memory) risk(n int) error {
	m.atRisk.Add(int64(n))
	ended := m.queue.isolated.Load()
	if ended == nil || m.isolated || !m.isSuspect() {
		return nil
	}
	select {
	case <-*ended:
		return nil
	case <-m.ctx.Done():
		return m.starve()
	}
}

// isolate makes other suspects wait until end is called. It takes the largest slot, so the request needs none of theirs.
func (m *memory) isolate() (end func(), _ error) {
	if err := m.admit(m.limit()); err != nil {
		return nil, err
	}
	ended := make(chan struct{})
	m.isolated = true
	m.queue.isolated.Store(&ended)
	runtime.GC() // or else the garbage of the first run would count as room for the second
	runtime.GC() // the engine's pools outlive one collection
	return func() {
		m.queue.isolated.Store(nil)
		close(ended)
	}, nil
}

// watchHeap returns a context that ends if the request is a suspect, and the live heap grows by the whole budget
// plus what other requests are charged for. stop reports whether that has happened.
func (m *memory) watchHeap(ctx context.Context) (_ context.Context, stop func() (outgrown bool)) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	outgrown := false
	watcher.Go(func() {
		defer cancel()
		var most uint64
		var ofOthers int64 // the peak, since the live heap is that of the last collection
		for range retry.Every(ctx, watchEvery) {
			heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}}
			metrics.Read(heap)
			if most == 0 {
				most = heap[0].Value.Uint64() + uint64(max(m.budget.Limit(), minGrowth))
			}
			ofOthers = max(ofOthers, m.queue.charged.Load()-m.charged.Load())
			if heap[1].Value.Uint64() > most+uint64(ofOthers) && m.isSuspect() {
				outgrown = true
				return
			}
		}
	})
	return ctx, func() bool {
		cancel()
		watcher.Wait()
		return outgrown
	}
}
