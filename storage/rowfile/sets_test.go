package rowfile

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/doriserr"
	"dorisgo/value"
	"dorisgo/value/sets"
)

var unionColumns = []value.Column{
	{Name: "k", Type: value.Type{Kind: value.Int}, Key: true, Aggregation: value.Group},
	{UniqueID: 1, Name: "u", Type: value.Type{Kind: value.Bitmap}, Aggregation: value.BitmapUnion},
	{UniqueID: 2, Name: "n", Type: value.Type{Kind: value.Int}, Aggregation: value.Sum},
	{UniqueID: 3, Name: "v", Type: value.Type{Kind: value.Int}, Aggregation: value.Replace},
}

func appendUnionRow(b *block.Block, key int64, set []byte, n int64) {
	b.Col(0).AppendInt64(key)
	b.Col(1).AppendBytes(set)
	b.Col(2).AppendInt64(n)
	b.Col(3).AppendInt64(n)
	b.EndRow()
}

func TestUnionsAcrossPieces(t *testing.T) {
	const keys, members, lowest = 3, 1000, 100
	empty := func() *block.Block { return block.New(value.Types(unionColumns)) }
	loads := []*block.Block{empty(), empty()}
	for i := range int64(keys * members) {
		set, _ := sets.Makers["bitmap_hash64"].Append(nil, strconv.AppendInt(nil, i, 10))
		appendUnionRow(loads[i%2], i%keys, set, i)
	}
	c := Codec{FS: vfs.Default, TempDir: t.TempDir(), GroupBytes: 1000, SortBytes: 10_000}
	fold := func(into *block.Block, limit Limiter, blocks ...*block.Block) *block.Block {
		var runs []Run
		for i, b := range blocks {
			runs = append(runs, Run{Rows: b, Columns: unionColumns, Rank: int64(len(blocks) - i)})
		}
		for b, err := range c.Fold(t.Context(), runs, unionColumns, limit) {
			if err != nil {
				t.Fatal(err)
			}
			into.AppendBlock(b)
		}
		return into
	}
	whole, cut := fold(empty(), c.RefuseLarge(), loads...), fold(empty(), KeepLowest(lowest), loads...)
	for want, b := range map[uint64]*block.Block{members: whole, lowest: cut} {
		for row := range max(b.Rows(), keys) {
			var set sets.Bitmap
			if err := set.Add(b.Col(1).Raw(row)); err != nil || set.Count() != want {
				t.Errorf("a set has %d members, want %d: %v", set.Count(), want, err)
			}
		}
	}
	if diff := blocktest.Diff(fold(empty(), KeepLowest(lowest), whole), cut); diff != "" {
		t.Errorf("a merge changes the lowest members: %s", diff)
	}
	copied := empty()
	fold(copied, EmitLarge(2000, func(b *block.Block) error {
		copied.AppendBlock(b)
		return nil
	}), loads...)
	if diff := blocktest.Diff(fold(empty(), Limiter{}, copied), whole); diff != "" || copied.Rows() < 4*keys {
		t.Errorf("the copy has %d rows: %s", copied.Rows(), diff)
	}
}

func TestAMergeKeepsALargeSetInParts(t *testing.T) {
	const keys, loads, members, partBytes = 2, 5, 400, 4000
	var runs []Run
	for load := range int64(loads) {
		b := block.New(value.Types(unionColumns))
		for i := load * members; i < (load+1)*members; i++ {
			set, _ := sets.Makers["bitmap_hash64"].Append(nil, strconv.AppendInt(nil, i, 10))
			appendUnionRow(b, i%keys, set, i)
		}
		runs = append(runs, Run{Rows: b, Columns: unionColumns, Rank: []int64{2, 3, 6, 4, 5}[load]})
	}
	for name, sortBytes := range map[string]int{"in memory": 1 << 30, "on disk": 10_000} {
		c := Codec{FS: vfs.Default, TempDir: t.TempDir(), GroupBytes: 1000, SortBytes: sortBytes}
		fold := func(limit Limiter, runs ...Run) *block.Block {
			all := block.New(value.Types(unionColumns))
			for b, err := range c.Fold(t.Context(), runs, unionColumns, limit) {
				if err != nil {
					t.Fatal(err)
				}
				all.AppendBlock(b)
			}
			return all
		}
		var repeatsKeys bool
		limit := ForMerge(&repeatsKeys)
		limit.partBytes = partBytes
		parts := fold(limit, runs...)
		for row := range parts.Rows() {
			if size := len(parts.Col(1).Raw(row)); size > partBytes {
				t.Errorf("%s: a set has %d bytes", name, size)
			}
		}
		if values := parts.Rows() - parts.Col(3).NullCount(); values != keys || !repeatsKeys {
			t.Errorf("%s: %d of %d rows have a value to replace; repeats keys: %t", name, values, parts.Rows(), repeatsKeys)
		}
		if diff := blocktest.Diff(fold(c.RefuseLarge(), Run{Rows: parts, Columns: unionColumns}), fold(c.RefuseLarge(), runs...)); diff != "" {
			t.Errorf("%s: the merge changes what a reader gets: %s", name, diff)
		}
	}
}

func TestRefuseLargeNamesTheKey(t *testing.T) {
	b := block.New(value.Types(unionColumns))
	appendUnionRow(b, 7, make([]byte, MaxUnionBytes(0)+1), 0)
	err := Codec{}.RefuseLarge().apply(b, unionColumns)
	if !doriserr.Is(err, doriserr.ExceededLimit) || !strings.Contains(err.Error(), "column u of the key (7)") {
		t.Errorf("got %v", err)
	}
}
