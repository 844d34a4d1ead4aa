package storage_test

import (
	"context"
	"errors"
	"iter"
	"maps"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// gatedReads is a codec whose reads wait for open. It counts them by the rows of their files.
type gatedReads struct {
	storage.Codec
	open  chan struct{}
	mu    sync.Mutex
	reads map[int64]int
}

func (g *gatedReads) ReadParquet(ctx context.Context, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	g.mu.Lock()
	g.reads[f.Rows]++
	g.mu.Unlock()
	<-g.open
	return g.Codec.ReadParquet(ctx, f, cols)
}

// partialUpdate has the first keys, and id for its transaction, partition and tablet.
func partialUpdate(id, keys int64) storage.PendingRowset {
	rs := rows(id, id, id)
	rs.Columns = append(storagetest.UniqueColumns(false), rowset.GivenColumn)
	b := block.New(value.Types(rs.Columns))
	for k := range keys {
		for i, v := range []int64{1, k, 0, 0} {
			b.Col(i).AppendInt64(v)
		}
		b.Col(4).AppendBytes([]byte("ggggi"))
		b.EndRow()
	}
	rs.PartitionID, rs.Rows, rs.Data = id, keys, block.AppendEncoded(nil, b)
	rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
	return rs
}

// Of the publishes that hold much, only some run at a time, and none waits for a larger kind.
func TestPublishesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const large, medium, small = 13_000, 1000, 10
		o := options(vfs.NewMem())
		gate := &gatedReads{Codec: o.Codec, open: make(chan struct{}), reads: map[int64]int{}}
		o.Codec, o.MaxPublishes, o.InlineLimitBytes = gate, 1, 1
		e := opened(t, o)
		var orders []storage.Publish
		for i, keys := range []int64{large, large, medium, medium, small, small, large} {
			rs := partialUpdate(int64(i+1), keys)
			write(t, e, rs.TxnID, rs)
			p := order(2, rs.TxnID, rs)
			p.PartitionID = rs.PartitionID
			orders = append(orders, p)
		}
		var wg sync.WaitGroup
		start := func(ctx context.Context, p storage.Publish, want error) {
			wg.Go(func() {
				if holes, err := e.Publish(ctx, p); !errors.Is(err, want) || len(holes) > 0 {
					t.Errorf("partition %d: holes %v, %v", p.PartitionID, holes, err)
				}
			})
			synctest.Wait()
		}
		for _, p := range orders[:6] {
			start(t.Context(), p, nil)
		}
		ctx, giveUp := context.WithCancel(t.Context())
		start(ctx, orders[6], context.Canceled)
		giveUp()
		synctest.Wait()
		if want := (map[int64]int{large: 1, medium: 1, small: 2}); !maps.Equal(gate.reads, want) {
			t.Errorf("running, by their rows: %v, want %v", gate.reads, want)
		}
		close(gate.open)
		wg.Wait()
		publish(t, e, orders[6])
	})
}
