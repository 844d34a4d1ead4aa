package sink

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
)

// Written is what a transaction wrote: what its commit names.
type Written struct {
	// TableID is 0 unless rows were written.
	TableID    int64
	Partitions []*fepb.PartitionWrite
	// Rows and Bytes are how many rows there are, and their size in memory.
	Rows, Bytes int64
	// Copied is set by the copy of a heavy schema change.
	Copied *fepb.Copied
	// Bases are set by a DELETE: the partitions that it has considered.
	Bases []*fepb.Base
	// Deletions are the predicates of DELETEs.
	Deletions []*fepb.Deletion
	// Progress is set by a batch of a Routine Load.
	Progress []byte
	// partial says that the rows are a partial update.
	partial bool
	// streamed says that the rows cannot be written again.
	streamed bool
	// backlog becomes groupcommit.Outcome.Backlog.
	backlog time.Duration
}

// builtRowset is a tablet's part of a block: the same bytes for all of its
// replicas.
type builtRowset struct {
	tablet *meta.Tablet
	rowset *bepb.Rowset
	// rows are the numbers of its rows in the block.
	rows []int32
}

// manyRows is from how many rows on a block's rowsets are built by several
// goroutines: below, starting them costs more than they save.
const manyRows = 256

// build sorts rows by (key, ordinal), splits them by bucket and encodes each
// part. Rows of a block are in the order of their ordinals.
func (w *write) build(ctx context.Context, t *meta.Table, b *block.Block) (built []builtRowset, err error) {
	defer w.s.observe("build", time.Now())
	defer doriserr.Catch(w.s.log, &err)
	if w.stream {
		if err := w.s.builds.Acquire(ctx, 1); err != nil {
			return nil, err
		}
		defer w.s.builds.Release(1)
	}
	tablets, err := Distribute(t, w.tx.TableEpoch, b)
	if err != nil {
		return nil, err
	}
	for _, to := range tablets {
		id := w.partID(to.Tablet.ID)
		built = append(built, builtRowset{to.Tablet, &bepb.Rowset{Id: id[:], TabletId: to.Tablet.ID, PartitionId: to.PartitionID, Rows: int64(len(to.Rows))}, to.Rows})
	}
	if len(built) > 1 && b.Rows() >= manyRows && !w.stream { // a stream's other blocks are built at the same time
		return built, w.encodeInParallel(built, b)
	}
	for _, r := range built {
		err = errors.Join(err, w.encode(r.rowset, b, r.rows))
	}
	return built, err
}

// encodeInParallel encodes rowsets on up to a goroutine for each processor, the caller's among them.
func (w *write) encodeInParallel(built []builtRowset, b *block.Block) error {
	errs := make([]error, len(built))
	var next atomic.Int64
	run := func() {
		for i := next.Add(1) - 1; i < int64(len(built)); i = next.Add(1) - 1 {
			errs[i] = w.encode(built[i].rowset, b, built[i].rows)
		}
	}
	var others sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(built)) - 1 {
		others.Go(run)
	}
	run()
	others.Wait()
	return errors.Join(errs...)
}

// foldSets merges the rows of each key if a table has unions. Those are far cheaper to send, store and
// query than a set for each row.
func foldSets(t *meta.Table, b *block.Block) (*block.Block, error) {
	unites := func(c meta.Column) bool { return c.Aggregation.Unites() }
	if t.Keys != meta.AggregateKeys || b.Rows() < manyRows || !slices.ContainsFunc(t.Columns, unites) {
		return b, nil
	}
	return rowfile.FoldBlock(b, t.Stored())
}

// TabletRows are the rows of a block that belong to a tablet, by (key, ordinal).
type TabletRows struct {
	PartitionID int64
	Tablet      *meta.Tablet
	Rows        []int32
}

// Distribute finds the tablets that get rows of a block, in a transaction with a TableEpoch.
// It leaves out the rows of partitions that were erased since.
func Distribute(t *meta.Table, epoch uint64, b *block.Block) (out []TabletRows, _ error) {
	if t.Successor != nil {
		return nil, errRewritten
	}
	parts, err := byPartition(t, epoch, b, b.SortPermutation(t.KeyColumns()))
	for _, part := range parts {
		for bucket, rows := range split(t, part.Partition, b, part.rows) {
			if len(rows) > 0 {
				out = append(out, TabletRows{part.ID, part.Tablets[bucket], rows})
			}
		}
	}
	return out, err
}

// encodeRows gives a rowset some rows of a block, in the block codec.
func encodeRows(r *bepb.Rowset, b *block.Block, idx []int32) {
	rows := b
	if len(idx) < b.Rows() || !slices.IsSorted(idx) {
		rows = gathered.Get().(*block.Block)
		defer gathered.Put(rows)
		rows.Reuse(b.Types())
		for i := range b.NumCols() {
			rows.Col(i).Gather(b.Col(i), idx)
		}
		rows.EndRows(len(idx))
	}
	r.Data = block.AppendEncoded(make([]byte, 0, rows.Bytes()+4*rows.NumCols()), rows)
	r.Checksum = rowset.Checksum(r.Data)
}

// gathered has the blocks of encodeRows, since Block.Gather would take new memory for each rowset.
var gathered = sync.Pool{New: func() any { return new(block.Block) }}

// split gives each bucket the numbers of its rows, in the order of order; RANDOM
// distribution puts a whole block into one bucket, another one each time, except in a table of logs.
func split(t *meta.Table, part *meta.Partition, b *block.Block, order []int32) [][]int32 {
	n, hashed := len(part.Tablets), t.HashColumns()
	switch {
	case n == 0:
		return nil
	case n == 1:
		return [][]int32{order}
	case len(hashed) == 0:
		parts := make([][]int32, n)
		if column := logTime(t); column >= 0 && b.Bytes() < heavyLogBytes {
			dealByMinute(parts, b.Col(column), order)
		} else {
			parts[rand.IntN(n)] = order
		}
		return parts
	}
	return b.RowsByBucket(hashed, n, order)
}
