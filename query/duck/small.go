package duck

import (
	"context"
	"errors"
	"io"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// A query over a few rows spends a third of its time on waking the engine's threads and dividing
// its work among them. DuckDB has one number of threads for a whole instance, so such queries go to
// a second instance, which works on its callers' threads alone.
const (
	smallRows  = 50_000
	smallBytes = 8 << 20
	// smallMemory is that instance's limit. It never spills: a query that needs more starts over in the first.
	smallMemory = 64 << 20
	// smallThreads is what that instance is told. With fewer, each GROUP BY would clear a hash table of 2 MB.
	smallThreads = 3
	// smallAfter is how many small queries must come before the instance is worth opening.
	smallAfter = 16
)

// idleOptimizers only help joins, subqueries, windows, files or many rows. Each would still walk a small query's plan.
const idleOptimizers = "filter_pullup,cte_filter_pusher,regex_range,join_order,deliminator,statistics_propagation,row_group_pruner," +
	"top_n_window_elimination,build_side_probe_side,compressed_materialization,sampling_pushdown,join_filter_pushdown," +
	"late_materialization,cte_inlining,common_subplan,window_self_join,projection_pullup,outer_join_simplification,window_rewriter," +
	"partitioned_execution,partial_aggregate_pushdown,remote_pushdown,type_pushdown,scalar_fn_pushdown,aggregate_reuse," +
	"projection_placement,column_lifetime,join_elimination"

// newSmall returns nil if d has no use or no memory for a second instance.
func (d *DB) newSmall() *DB {
	if d.opts.Threads == 1 || d.opts.MemoryLimitBytes < 4*smallMemory {
		return nil
	}
	return d.sibling(Options{MemoryLimitBytes: smallMemory, Threads: smallThreads, small: true})
}

// small reports whether the query has few rows to work on, and can read them again.
func (q *Query) small() bool {
	if !q.Unjoined || q.Wide || len(q.Tables) != 1 {
		return false
	}
	in, bytes := &q.Tables[0], int64(0)
	if in.Feed != nil {
		bytes = in.Feed.RowBytes
	}
	for _, b := range in.Blocks {
		bytes += int64(b.Bytes())
	}
	return in.Rows == nil && len(in.Files)+len(in.Runs) == 0 && !in.fedInParallel() && in.fedRows() <= smallRows && bytes <= smallBytes
}

// suitsSmall reports whether a query should start in the second instance.
func (d *DB) suitsSmall(q *Query) bool {
	return d.small != nil && q.small() && d.smallQueries.Add(1) > smallAfter
}

var errLargeResult = doriserr.New(doriserr.ExceededLimit, "the result of a small query is too large")

// complete runs a query to its end. The instance may run out of memory at any row, and a query
// can start over only as long as its caller has seen none.
func (d *DB) complete(ctx context.Context, q *Query) (*Rows, error) {
	r, err := d.start(ctx, q)
	if err != nil {
		return nil, err
	}
	var blocks []*block.Block
	for bytes := 0; bytes <= smallBytes; {
		b, err := r.Next(ctx)
		if errors.Is(err, io.EOF) {
			r.computed = blocks
			return r, nil
		}
		if err != nil {
			r.Close()
			return nil, err
		}
		blocks, bytes = append(blocks, b), bytes+b.Bytes()
	}
	r.Close()
	return nil, errLargeResult
}
