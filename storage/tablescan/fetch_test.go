package tablescan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// keyedColumns are a key, a number, a text and the delete sign.
func keyedColumns() []value.Column {
	cols := blocktest.Columns(bigint, bigint, text, value.Type{Kind: value.TinyInt})
	cols[0].Key, cols[3].DeleteSign = true, true
	return cols
}

func (r *rig) loadKeys(n int, key func(i int) int) {
	cols := keyedColumns()
	r.load(cols, r.rowsOf(cols, n, func(i int) []any { return []any{key(i), 7 * key(i), fmt.Sprint("row ", key(i)), 0} }))
}

func (r *rig) byKey(cols []value.Column, keys ...int64) *block.Block {
	var encoded [][]byte
	for _, k := range keys {
		encoded = append(encoded, storagetest.Key(k))
	}
	b, _, err := r.engine.RowsByKey(r.Context(), storage.Lookup{PartitionID: partitionID, TabletID: tabletID, Version: r.version, Columns: cols}, encoded)
	r.must(err)
	return b
}

// wantKeys also reads a widened column and an added one.
func (r *rig) wantKeys(keys ...int64) {
	r.Helper()
	cols := append(keyedColumns()[1:3], value.Column{UniqueID: 99, Type: bigint, Default: new("42")})
	cols[0].Type = value.Type{Kind: value.LargeInt}
	want := r.rowsOf(cols, len(keys), func(i int) []any { return []any{7 * keys[i], fmt.Sprint("row ", keys[i]), 42} })
	if !slices.Equal(block.AppendEncoded(nil, r.byKey(cols, keys...)), block.AppendEncoded(nil, want)) {
		r.Errorf("got other rows than those of the keys %v", keys)
	}
}

func TestCachedRowsAreFetchedWithoutFiles(t *testing.T) {
	r := newRig(t, 2<<10)
	for load := range 10 {
		r.loadKeys(50, func(i int) int { return 10*i + load })
	}
	r.must(r.engine.Flush(t.Context(), tabletID))
	r.loadKeys(500, func(i int) int { return 500 + i/2 }) // a file at once, with each key twice
	for first := range int64(20) {
		keys := []int64{first, 749}
		for k := first; k < 750; k += 20 {
			keys = append(keys, k)
		}
		r.wantKeys(keys...)
		if first == 0 {
			r.must(r.fs.RemoveAll(r.pin()[0].Store.Dir()))
		}
	}
}

func TestFetchWithEqualHashes(t *testing.T) {
	r := newRig(t, 1<<20)
	r.loadKeys(20, func(i int) int { return i })
	r.must(r.engine.Flush(t.Context(), tabletID))
	r.wantKeys(5)
	hashes := r.cache.get(key{rowset: r.pin()[0].Rowsets[0], kind: addressesKind}).([]uint32)
	hashes[2], hashes[9] = hashAddress(pk.At(2, 0, 5)), hashAddress(pk.At(2, 0, 5))
	r.wantKeys(5)
	r.wantKeys(9, 5, 1)
}

// BenchmarkFetch reads 50 random rows of a merged file that has a million.
func BenchmarkFetch(b *testing.B) {
	const loads, each = 100, 10_000
	r, keys := newRig(b, 8<<20), make([]int64, 50)
	r.engine.AllowKeyRuns()
	order := rand.New(rand.NewPCG(1, 0)).Perm(loads * each)
	for load := range loads {
		r.loadKeys(each, func(i int) int { return order[load*each+i] })
	}
	r.must(r.engine.Flush(b.Context(), tabletID))
	for _, limit := range []int64{1 << 20, 64 << 20} {
		b.Run(fmt.Sprintf("cache=%dMiB", limit>>20), func(b *testing.B) {
			r.cache = Cache{Limit: limit}
			for b.Loop() {
				for i := range keys {
					keys[i] = rand.Int64N(loads * each)
				}
				r.byKey(keyedColumns()[1:3], keys...)
			}
		})
	}
}
