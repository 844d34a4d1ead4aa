package storage_test

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// gatedReads is a codec whose reads wait for open. It counts them by the rows of their files.
type gatedReads struct {
	rowio.Codec
	open  chan struct{}
	mu    sync.Mutex
	reads map[int64]int
}

func (g *gatedReads) wrap(c rowio.Codec) rowio.Codec {
	g.Codec = c
	return g
}

func (g *gatedReads) Read(ctx context.Context, f rowfile.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	g.mu.Lock()
	g.reads[f.Rows]++
	g.mu.Unlock()
	<-g.open
	return g.Codec.Read(ctx, f, cols)
}

// gatedWrites is a codec whose writes for publishes wait for open, and are counted.
type gatedWrites struct {
	rowio.Codec
	open   chan struct{}
	shut   atomic.Bool
	writes atomic.Int32
}

func (g *gatedWrites) wrap(c rowio.Codec) rowio.Codec {
	g.Codec = c
	return g
}

func (g *gatedWrites) Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error) {
	if g.shut.Load() {
		g.writes.Add(1)
		<-g.open
	}
	return g.Codec.Write(ctx, path, spec)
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
		gate := &gatedReads{open: make(chan struct{}), reads: map[int64]int{}}
		o.WrapCodec, o.MaxPublishes, o.InlineLimitBytes = gate.wrap, 1, 1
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

// A partial update of the one wide row among many narrow ones looks small, and is bounded all the same.
func TestPublishOutgrowsItsPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wide = 1 << 20
		o := options(vfs.NewMem())
		gate := &gatedWrites{open: make(chan struct{})}
		o.WrapCodec, o.MaxPublishes = gate.wrap, 1
		e := opened(t, o)
		cols := storagetest.UniqueColumns(false)
		cols[2].Type = value.Type{Kind: value.String}
		version := func(id, v, keys int64, given string) storage.Publish {
			rs := rows(10*id+v, 10*id+v, id)
			if rs.Columns = cols; given != "" {
				rs.Columns = append(slices.Clone(cols), rowset.GivenColumn)
			}
			b := block.New(value.Types(rs.Columns))
			for k := range keys {
				var text []byte
				if given != "" {
					b.Col(4).AppendBytes([]byte(given))
				} else if k == 0 {
					text = make([]byte, wide)
				}
				b.Col(0).AppendInt64(v)
				b.Col(1).AppendInt64(k)
				b.Col(2).AppendBytes(text)
				b.Col(3).AppendInt64(0)
				b.EndRow()
			}
			rs.PartitionID, rs.Rows, rs.Data = id, keys, block.AppendEncoded(nil, b)
			rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
			write(t, e, rs.TxnID, rs)
			p := order(v, rs.TxnID, rs)
			p.PartitionID = id
			return p
		}
		var wg sync.WaitGroup
		publish(t, e, version(1, 2, 100, ""))
		publish(t, e, version(2, 2, 100, ""))
		gate.shut.Store(true)
		for _, id := range []int64{1, 2} {
			update := version(id, 3, 1, "ggogi")
			wg.Go(func() {
				if holes, err := e.Publish(t.Context(), update); err != nil || len(holes) > 0 {
					t.Errorf("partition %d: holes %v, %v", id, holes, err)
				}
			})
			synctest.Wait()
		}
		if n := gate.writes.Load(); n != 1 {
			t.Errorf("%d publishes hold their rows", n)
		}
		close(gate.open)
		wg.Wait()
		for _, id := range []int64{1, 2} {
			got, _, err := e.RowsByKey(t.Context(), storage.Lookup{PartitionID: id, TabletID: id, Version: 3, Columns: cols}, [][]byte{storagetest.Key(0)})
			if err != nil || got.Rows() != 1 || got.Col(0).Int64(0) != 3 || len(got.Col(2).Raw(0)) != wide {
				t.Errorf("partition %d lacks the updated row: %v", id, err)
			}
		}
	})
}

// A version looks up the keys of several tablets at a time, but not of all.
func TestTabletsArePublishedSideBySide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tablets, keys = 6, 10
		o := options(vfs.NewMem())
		gate := &gatedReads{open: make(chan struct{}), reads: map[int64]int{}}
		o.WrapCodec, o.InlineLimitBytes = gate.wrap, 1
		e := opened(t, o)
		var rowsets []storage.PendingRowset
		for id := range int64(tablets) {
			rs := rows(id+1, 1, id+1)
			rs.Columns = storagetest.UniqueColumns(false)
			b := block.New(value.Types(rs.Columns))
			for k := range int64(keys) {
				for i, v := range []int64{1, k / 2, 0, 0} {
					b.Col(i).AppendInt64(v)
				}
				b.EndRow()
			}
			rs.Rows, rs.Data = keys, block.AppendEncoded(nil, b)
			rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
			rowsets = append(rowsets, rs)
		}
		write(t, e, 1, rowsets...)
		go func() {
			defer close(gate.open)
			synctest.Wait()
			if gate.reads[keys] != 4 {
				t.Errorf("%d tablets are read at a time", gate.reads[keys])
			}
		}()
		publish(t, e, order(2, 1, rowsets...))
		for _, rs := range rowsets {
			if dead, err := storage.Marks(e, rs.TabletID, 2, 2); err != nil || len(dead) != keys/2 {
				t.Errorf("tablet %d: dead rows %v, %v", rs.TabletID, dead, err)
			}
		}
	})
}
