package parquet

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// Input is a file to be merged. For Merge it must be SortedBy the columns of the output.
type Input struct {
	*Reader
	// Keep makes rows of the output from a row group, which begins at a position in the file. It may
	// drop rows, and add or convert columns, but changes no value of a column that stays as it is.
	// It may be nil if the file has the columns of the output, and all of its rows stay.
	Keep func(b *block.Block, position int) (*block.Block, error)
}

// part is a row group of an input: a run of sorted rows.
type part struct {
	in *Input
	Group
	group, position int
	// number counts through the groups of all inputs. It orders rows with equal keys.
	number int
	// copied says that its rows stay together.
	copied bool
}

func (in *Input) appendParts(parts []*part) []*part {
	position := 0
	for n, g := range in.groups {
		parts = append(parts, &part{in: in, Group: g, group: n, position: position, number: len(parts)})
		position += g.Rows
	}
	return parts
}

// column is the place of c in the part's file, -1 if it is not stored there as it is or if p
// is nil.
func (p *part) column(c *value.Column) int {
	if p == nil {
		return -1
	}
	if at, ok := p.in.places[c.UniqueID]; ok && at.typ == c.Type {
		return at.number
	}
	return -1
}

// point is a place in the order of the merged rows.
type point struct {
	key    string
	number int
}

func (a point) compare(b point) int {
	return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(a.number, b.number))
}

func (p *part) first() point { return point{p.Low, p.number} }
func (p *part) last() point  { return point{p.High, p.number} }

const (
	// neighbours is how many other row groups one may overlap and still be copied. Where keys rise
	// with time, each load overlaps the ones before and after it by a few rows, and sorting these
	// would not let a scan skip more. Overlaps that add up are sorted out by a later merge.
	neighbours = 2
	// A row group is too small to be copied if it is filled to less than one part in smallest.
	smallest = 4
)

// plan returns the row groups of inputs by their first keys, and the memory that those take which
// a merge has to hold at the same time.
func (w *Writer) plan(inputs []Input) (parts []*part, memory int) {
	for i := range inputs {
		parts = inputs[i].appendParts(parts)
	}
	slices.SortFunc(parts, func(a, b *part) int { return a.first().compare(b.first()) })
	byLast := slices.SortedFunc(slices.Values(parts), func(a, b *part) int { return a.last().compare(b.last()) })
	held, gone := 0, 0
	for _, p := range parts {
		for ; byLast[gone].last().compare(p.first()) < 0 && gone < len(parts)-1; gone++ {
			if !byLast[gone].copied {
				held -= byLast[gone].Bytes
			}
		}
		begun := sort.Search(len(parts), func(i int) bool { return parts[i].first().compare(p.last()) > 0 })
		large := p.Rows*smallest >= w.maxRows || p.Bytes*smallest >= w.maxBytes
		if p.copied = large && begun-gone-1 <= neighbours; !p.copied {
			held += p.Bytes
		}
		memory = max(memory, held)
	}
	return parts, memory
}

// MergeMemory is about how much memory Merge needs for the row groups that it reads.
func (w *Writer) MergeMemory(inputs []Input) int {
	_, memory := w.plan(inputs)
	return memory
}
