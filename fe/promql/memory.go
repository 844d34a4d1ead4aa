package promql

import (
	"context"
	"errors"
	"fmt"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/fe/mysql"
	"dorisgo/internal/retry"
)

// About what a request and the engine need, in bytes. A point is a series' value at one step.
const (
	seriesBytes = 400
	textBytes   = 64
	sampleBytes = 16
	pointBytes  = 24
)

// memory is a request's share of mysql_statement_mem_limit.
type memory struct {
	budget *mysql.Budget
	held   int
	// atRisk is what the engine may need beyond the estimates, because the engine makes room for all steps in each series
	// that an operator or count_values returns. Most queries need far less, so those bytes are watched and not taken.
	atRisk atomic.Int64
}

// limit leaves half of the budget to other statements.
func (m *memory) limit() int { return int(m.budget.Limit() / 2) }

func (m *memory) take(n int) error {
	if n > m.limit()-m.held {
		return m.tooLarge()
	}
	if err := m.budget.Take(n); err != nil {
		return statementError{err}
	}
	m.held += n
	return nil
}

func (m *memory) give(n int) {
	m.budget.Give(n)
	m.held -= n
}

func (m *memory) tooLarge() error {
	return fmt.Errorf("the query needs more than %d MiB of memory, which is half of mysql_statement_mem_limit: select fewer series, or use a shorter range or a longer step", m.limit()>>20)
}

// errOutgrown does not claim that the query alone is too large, since other requests share the heap.
var errOutgrown = errors.New("the frontend's memory grew by more than mysql_statement_mem_limit during the query: " +
	"select fewer series or use a longer step, or try again if another query was the cause")

const (
	watchEvery = 10 * time.Millisecond
	// minGrowth keeps the process' other work from ending a query under a small budget.
	minGrowth = 256 << 20
	// riskyShare divides a request's limit to give the bytes at risk that are harmless.
	riskyShare = 4
	// maxRoom is the most points for which the engine makes room in a new series.
	maxRoom = 5000
)

// watchHeap returns a context that ends if the live heap grows by the whole budget, and the request has enough
// bytes at risk to be a cause. stop reports whether that has happened.
func (m *memory) watchHeap(ctx context.Context) (_ context.Context, stop func() (outgrown bool)) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	outgrown := false
	watcher.Go(func() {
		defer cancel()
		var most uint64
		for range retry.Every(ctx, watchEvery) {
			heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}}
			metrics.Read(heap)
			if most == 0 {
				most = heap[0].Value.Uint64() + uint64(max(m.budget.Limit(), minGrowth))
			}
			if heap[1].Value.Uint64() > most && m.atRisk.Load() > int64(m.limit()/riskyShare) {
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
