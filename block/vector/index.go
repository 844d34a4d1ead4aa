package vector

import (
	"hash/maphash"
	"math/bits"
)

// index lists the rows of a vector by bucket. A row's bucket is its code, or a part of the hash of its text.
type index struct {
	// rows has those of bucket i, ascending, from starts[i] up to starts[i+1].
	starts, rows []int32
}

// indexAt is the search that gives a vector an index. The earlier ones have cost about as much as that does.
const indexAt = 3

var textSeed = maphash.MakeSeed()

func hashText(text []byte) int32 { return int32(maphash.Bytes(textSeed, text)) }

// searchIndex counts a search of plain texts or of codes. It returns nil while the vector has no index.
func (v *Vector) searchIndex() *index {
	if x := v.index.Load(); x != nil {
		return x
	}
	searches := v.searches.Add(1)
	if searches != indexAt {
		return nil
	}
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	var buckets int
	if v.dictionary != nil {
		s.codes, buckets = v.Codes(s.codes, All(v.rows)), v.dictionary.rows
	} else {
		s.codes, buckets = resize(s.codes, v.rows), 1<<bits.Len(uint(v.rows/2))
		for row := range s.codes {
			s.codes[row] = hashText(v.plain.Raw(row)) & int32(buckets-1)
		}
	}
	v.index.Store(newIndex(s.codes, buckets))
	return v.index.Load()
}

// newIndex takes the bucket of each row.
func newIndex(of []int32, buckets int) *index {
	starts, rows := make([]int32, buckets+1), make([]int32, len(of))
	for _, bucket := range of {
		starts[bucket]++
	}
	for i := range buckets {
		starts[i+1] += starts[i]
	}
	for row := len(of) - 1; row >= 0; row-- {
		starts[of[row]]--
		rows[starts[of[row]]] = int32(row)
	}
	return &index{starts, rows}
}

func (x *index) withCode(code int32) []int32 { return x.rows[x.starts[code]:x.starts[code+1]] }

func (x *index) withHash(hash int32) []int32 { return x.withCode(hash & int32(len(x.starts)-2)) }

func (x *index) memSize() int {
	if x == nil {
		return 0
	}
	return 4 * (len(x.starts) + len(x.rows))
}
