package rowfile

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// The rows that a copy gets for a key add up to its total, and the last has the value of the highest rank.
func TestOverflowingSumsKeepSeveralRows(t *testing.T) {
	cols := []value.Column{
		{UniqueID: 1, Name: "k", Type: value.Type{Kind: value.Int}, Key: true, Aggregation: value.Group},
		{UniqueID: 2, Name: "n", Type: value.Type{Kind: value.TinyInt}, Nullable: true, Aggregation: value.Sum},
		{UniqueID: 3, Name: "rank", Type: value.Type{Kind: value.BigInt}, Aggregation: value.Replace},
	}
	const keys, loads = 3, 40
	rng := rand.New(rand.NewPCG(1, 0))
	var runs []Run
	var want [keys][2]int64
	for _, rank := range rng.Perm(loads) {
		b := block.New(value.Types(cols))
		for range 200 {
			k, n := rng.Int64N(keys), rng.Int64N(200)-72
			b.Col(0).AppendInt64(k)
			b.Col(1).AppendInt64(n)
			b.Col(2).AppendInt64(int64(rank))
			b.EndRow()
			want[k] = [2]int64{want[k][0] + n, loads - 1}
		}
		runs = append(runs, Run{Rows: b, Columns: cols, Rank: int64(rank)})
	}
	for name, sortBytes := range map[string]int{"in memory": 1 << 30, "on disk": 10_000} {
		c := Codec{FS: vfs.Default, TempDir: t.TempDir(), GroupBytes: 1000, SortBytes: sortBytes}
		var got [keys][2]int64
		for b, err := range c.Fold(t.Context(), runs, cols, Limiter{}) {
			if err != nil {
				t.Fatal(err)
			}
			for row := range b.Rows() {
				k := b.Col(0).Int64(row)
				got[k] = [2]int64{got[k][0] + b.Col(1).Int64(row), b.Col(2).Int64(row)}
			}
		}
		if got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
		var err error
		for _, err = range c.Fold(t.Context(), runs, cols, c.RefuseLarge()) {
		}
		const text = "the sum in column n of the key (0) is out of range for tinyint: to read it, widen the column with ALTER TABLE ... MODIFY COLUMN `n` bigint SUM"
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: a reader gets %v", name, err)
		}
	}
}

// The earlier of the two rows has the higher rank.
func TestAnOverflowKeepsEachSummand(t *testing.T) {
	var runs []Run
	for i, n := range []int64{math.MaxInt32, 5} {
		b := block.New(value.Types(unionColumns))
		appendUnionRow(b, 1, []byte(sets.Empty), n)
		runs = append(runs, Run{Rows: b, Columns: unionColumns, Rank: int64(2 - i)})
	}
	c, sum := Codec{GroupBytes: 1000, SortBytes: 1 << 20}, int64(0)
	for b, err := range c.Fold(t.Context(), runs, unionColumns, Limiter{}) {
		if err != nil {
			t.Fatal(err)
		}
		for row := range b.Rows() {
			sum += b.Col(2).Int64(row)
		}
	}
	if want := int64(math.MaxInt32 + 5); sum != want {
		t.Errorf("the rows add up to %d, want %d", sum, want)
	}
}
