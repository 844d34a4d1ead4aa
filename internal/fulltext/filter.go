package fulltext

import "math/bits"

// revision is part of each filter's name. It must be raised if any text gets other words or
// hashes: older filters are then ignored (TestRevision).
const revision = "1"

// Field names the filters that have the words of a column by one analyzer.
type Field struct {
	// Column is its unique id.
	Column   int32
	Analyzer Analyzer
}

// Name tells a column's filters apart, in files and between nodes.
func (f Field) Name() string { return revision + ":" + f.Analyzer.String() }

// The filters of grams and the lists of rows have these prefixes before the Name of their field.
const (
	GramsPrefix = "grams"
	ListsPrefix = "lists"
)

// Names are those of all that a row group stores for the field: its filter of words, and unless the
// parser is none, its filter of grams and its lists.
func (f Field) Names() []string {
	name := f.Name()
	if f.Analyzer.Parser == None {
		return []string{name}
	}
	return []string{name, GramsPrefix + name, ListsPrefix + name}
}

// mix multiplies by 2^64 divided by the golden ratio, and folds the product.
func mix(x uint64) uint64 {
	hi, lo := bits.Mul64(x, 0x9e3779b97f4a7c15)
	return hi ^ lo
}

// hash is never 0. A filter has mix of it, which only distinct words are worth.
func (s *Splitter) hash(start, end int) uint64 {
	h := uint64(end-start) << 56
	for ; end-start > 8; start += 8 {
		h = mix(h ^ s.load(start))
	}
	return mix(h^s.load(start)&first(end-start)) | 1
}

// Hash is what a filter has of a word (docs/internals/format/rowset.md).
func Hash(word []byte) uint64 {
	var s Splitter
	s.set(word)
	return mix(s.hash(0, len(word)))
}
