package be

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/conf"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

func TestDivideMemory(t *testing.T) {
	const machine = 10_000 << 20
	for _, tc := range []struct {
		sets []string
		// want has, in MiB: engines, query, cache, queue, body, line.
		want [6]int64
	}{
		{nil, [6]int64{7875, 4000, 500, 64, 256, 100}},
		{[]string{"mem_limit=0"}, [6]int64{0, 4000, 500, 64, 256, 100}},
		{[]string{"mem_limit=450M"}, [6]int64{393, 200, 25, 28, 75, 28}},
		{[]string{"mem_limit=450M", "query_memory_limit=3%", "group_commit_queue_mem_limit=67108864"}, [6]int64{393, 300, 25, 64, 75, 28}},
	} {
		c := conf.DefaultBE()
		if _, err := c.Load(conf.Source{Sets: tc.sets}); err != nil {
			t.Fatal(err)
		}
		m := divideMemory(c, machine)
		if got := [6]int64{m.engines >> 20, m.query >> 20, m.cache >> 20, m.queue() >> 20, m.body() >> 20, m.line() >> 20}; got != tc.want {
			t.Errorf("%v: %v, want %v", tc.sets, got, tc.want)
		}
		if err := c.Set("csv_max_line_bytes", "209715200"); err != nil || m.line() != 200<<20 {
			t.Errorf("%v: a changed key is %d: %v", tc.sets, m.line(), err)
		}
	}
}

// measured is a codec that notes the size of blocks.
type measured struct {
	rowio.Codec
	// widest is the largest block that was written while on was set.
	on     bool
	widest int
}

func (s *measured) Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error) {
	if blocks := spec.Blocks; s.on {
		spec.Blocks = iter.Seq2[*block.Block, error](func(yield func(*block.Block, error) bool) {
			blocks(func(b *block.Block, err error) bool {
				if err == nil {
					s.widest = max(s.widest, b.Bytes())
				}
				return yield(b, err)
			})
		})
	}
	return s.Codec.Write(ctx, path, spec)
}

// TestPartialUpdateOfWideRows publishes in small steps.
func TestPartialUpdateOfWideRows(t *testing.T) {
	const rows, size = 24, 1 << 20
	u := &upsertTablet{TB: t, root: t.TempDir(), version: 1, columns: upsertColumns}
	codec := &measured{}
	var err error
	u.e, err = storage.Open(t.Context(), storage.Options{
		Roots: []storage.Root{{Path: u.root}}, Files: rowfile.Sized(16 << 20), MinFreeBytes: -1, Fetch: new(tablescan.Cache).Fetch,
		WrapCodec: func(c rowio.Codec) rowio.Codec {
			codec.Codec = c
			return codec
		},
	})
	u.must(err)
	defer u.e.Close()
	fill := func(v int64, text []byte) *block.Block {
		b := block.New(value.Types(u.columns))
		for k := range int64(rows) {
			b.Col(0).AppendInt64(k)
			b.Col(1).AppendInt64(v)
			b.Col(2).AppendBytes(text)
			b.Col(3).AppendInt64(0)
			if b.NumCols() > 4 {
				b.Col(4).AppendBytes([]byte("ggogi"))
			}
			b.EndRow()
		}
		return b
	}
	u.publish(fill(0, bytes.Repeat([]byte("x"), size)))
	u.columns = append(slices.Clone(upsertColumns), rowset.GivenColumn)
	codec.on = true
	u.publish(fill(1, nil))
	if codec.widest == 0 || codec.widest > 8<<20 {
		t.Errorf("the largest step had %d bytes", codec.widest)
	}

	s, err := u.e.Snapshot(t.Context(), 1, 1, u.version)
	u.must(err)
	defer s.Close()
	updated := 0
	for b, err := range s.Contents(t.Context(), upsertColumns, 0) {
		u.must(err)
		for i := range b.Rows() {
			if b.Col(1).Int64(i) != 1 || len(b.Col(2).Raw(i)) != size {
				t.Fatalf("key %d has %d and %d bytes", b.Col(0).Int64(i), b.Col(1).Int64(i), len(b.Col(2).Raw(i)))
			}
			updated++
		}
	}
	if updated != rows {
		t.Errorf("%d rows", updated)
	}
}
