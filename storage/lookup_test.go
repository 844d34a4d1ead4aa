package storage_test

import (
	"math/rand/v2"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/storagetest"
)

func lookupAt(version int64, columns int) storage.Lookup {
	return storage.Lookup{PartitionID: part, TabletID: uniqueTablet, Version: version, Columns: storagetest.UniqueColumns(false)[:columns]}
}

// checkLookups reads some keys and a range at a version, which may be gone only if it is
// below the visible one.
func (r *uniqueReplica) checkLookups(v, visible int64) {
	r.t.Helper()
	rng, table := rand.New(rand.NewPCG(uint64(v), uint64(visible))), r.history[v-2].ByKey
	l := lookupAt(v, 1+rng.IntN(3))
	compare := func(what any, b *block.Block, err error, want []int64) {
		r.t.Helper()
		if v < visible && doriserr.Is(err, doriserr.VersionGone) {
			return
		}
		var got []int64
		for i := 0; err == nil && i < b.Rows(); i++ {
			got = append(got, b.Col(0).Int64(i))
		}
		if err != nil || !slices.Equal(got, want) {
			r.t.Fatalf("%v at version %d, visible %d: got %v, %v, want %v", what, v, visible, got, err, want)
		}
	}

	var keys [][]byte
	var want []int64
	var wantFound []int32
	for i := range int32(12) {
		k := rng.Int64N(storagetest.Keys)
		if keys = append(keys, storagetest.Key(k)); table[k] != 0 {
			want, wantFound = append(want, table[k]), append(wantFound, i)
		}
	}
	b, found, err := r.RowsByKey(r.t.Context(), l, keys)
	if compare(keys, b, err, want); err == nil && !slices.Equal(found, wantFound) {
		r.t.Fatalf("%v at version %d: found %v, want %v", keys, v, found, wantFound)
	}

	first, last, limit := rng.Int64N(30), 20+rng.Int64N(30), rng.IntN(20)
	span := pk.Range{From: storagetest.Key(first), To: pk.After(storagetest.Key(last)), Descending: rng.IntN(2) == 0}
	for want = nil; first <= last; first++ {
		if table[first] != 0 {
			want = append(want, table[first])
		}
	}
	if span.Descending {
		slices.Reverse(want)
	}
	b, err = r.RowsInRange(r.t.Context(), l, span, limit)
	compare(span, b, err, want[:min(limit, len(want))])
}
