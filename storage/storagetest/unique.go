package storagetest

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// UniqueColumns are those of a UNIQUE KEY table whose first column tells rows apart.
func UniqueColumns(sequence bool) []value.Column {
	number := value.Type{Kind: value.BigInt}
	return []value.Column{
		{UniqueID: 1, Name: "v", Type: number},
		{UniqueID: 2, Name: "k", Type: number, Key: true},
		{UniqueID: 3, Name: "s", Type: number, Nullable: true, Sequence: sequence},
		{UniqueID: 4, Name: "sign", Type: value.Type{Kind: value.TinyInt}, DeleteSign: true},
	}
}

// Keys is how many keys, from 0, a History uses.
const Keys = 50

// Key is the encoding of an integer key.
func Key(k int64) []byte {
	b := block.New([]value.Type{{Kind: value.BigInt}})
	b.Col(0).AppendInt64(k)
	b.EndRow()
	return b.AppendKey(nil, []int{0}, 0)
}

// Upserts is one version of a table with UniqueColumns.
type Upserts struct {
	pk.Version
	Parts []*block.Block
	// Partial says that they end with rowset.GivenColumn.
	Partial bool
	// Live are the values of the first column at this version, sorted.
	Live []int64
	// ByKey has them by key.
	ByKey map[int64]int64
}

// History makes n random versions, numbered from 2, and works out with a map what
// the table holds after each.
func History(rng *rand.Rand, n int, sequence bool) []Upserts { return history(rng, n, sequence, false) }

// PartialHistory is a History in which two of three versions are partial updates.
func PartialHistory(rng *rand.Rand, n int, sequence bool) []Upserts {
	return history(rng, n, sequence, true)
}

func history(rng *rand.Rand, n int, sequence, partial bool) []Upserts {
	const null = -2
	type row struct{ v, s, sign, version, rank int64 }
	table := map[int64]row{}
	var out []Upserts
	var serial, forget int64
	for version := int64(2); len(out) < n; version++ {
		forget = max(forget, version-1-rng.Int64N(20))
		maps.DeleteFunc(table, func(_ int64, r row) bool { return r.sign == 1 && r.version <= forget })
		u := Upserts{Version: pk.Version{Number: version, Forget: forget}, ByKey: map[int64]int64{}}
		cols := UniqueColumns(sequence)
		if u.Partial = partial && version%3 != 2; u.Partial {
			cols = append(cols, rowset.GivenColumn)
		} else if rng.IntN(4) == 0 {
			u.CountsAs = max(1, version-rng.Int64N(8))
		}
		for range 1 + rng.IntN(3) {
			b := block.New(value.Types(cols))
			for range 1 + rng.IntN(16) {
				serial++
				k, r := rng.Int64N(Keys), row{serial, null + rng.Int64N(4), rng.Int64N(4) / 3, version, cmp.Or(u.CountsAs, version)}
				for i, v := range []int64{r.v, k, r.s, r.sign} {
					if v == null {
						b.Col(i).AppendNull()
					} else {
						b.Col(i).AppendInt64(v)
					}
				}
				given := []byte("ggggi")
				if u.Partial {
					given[0], given[2], given[4] = "go"[rng.IntN(2)], "go"[rng.IntN(2)], "iiiu"[rng.IntN(4)]
					b.Col(4).AppendBytes(given)
				}
				b.EndRow()
				old, ok := table[k]
				if live := ok && old.sign == 0; live && given[0] == rowset.Omitted {
					r.v = old.v
				} else if !live && given[4] == rowset.OnlyUpdate {
					continue
				}
				if ok && given[2] == rowset.Omitted {
					r.s = old.s
				}
				if !sequence {
					r.s = 0
				}
				if !ok || r.s > old.s || r.s == old.s && r.rank >= old.rank {
					table[k] = r
				}
			}
			u.Parts = append(u.Parts, b.Gather(b.SortPermutation([]int{1})))
		}
		for k, r := range table {
			if r.sign == 0 {
				u.Live, u.ByKey[k] = append(u.Live, r.v), r.v
			}
		}
		slices.Sort(u.Live)
		out = append(out, u)
	}
	return out
}
