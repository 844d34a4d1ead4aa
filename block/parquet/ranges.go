package parquet

import (
	"strings"

	"dorisgo/internal/fulltext"
)

// ByteRange is the bytes of a file from one offset up to another, which is not among them.
type ByteRange struct{ From, To int64 }

// Ranges have the pages that Read needs.
func (c Chunk) Ranges() (ranges []ByteRange) {
	if c.split == nil {
		return []ByteRange{{c.meta.start(), c.end()}}
	}
	for _, at := range c.split.places {
		ranges = append(ranges, Chunk{meta: &c.group.Chunks[at].Meta}.Ranges()...)
	}
	return ranges
}

// filterShare bounds the filters in Metadata to one part in so many of the file, as far as leaving out those of grams can.
const filterShare = 6

// Metadata returns, in order, where a file of size bytes has the Bloom filters of its words and grams, and its footer. With these
// alone, a scan rules out row groups.
func (r *Reader) Metadata(size int64) ([]ByteRange, error) {
	_, footerAt, err := r.readFooter(size)
	ranges, bytes := r.filters.ranges(func(name string) bool { return strings.HasPrefix(name, fulltext.ListsPrefix) })
	if bytes > size/filterShare {
		ranges, _ = r.filters.ranges(func(name string) bool {
			return strings.HasPrefix(name, fulltext.ListsPrefix) || strings.HasPrefix(name, fulltext.GramsPrefix)
		})
	}
	return append(ranges, ByteRange{footerAt, size}), err
}

func (f *WordFilters) ranges(leftOut func(name string) bool) (ranges []ByteRange, bytes int64) {
	for i, p := range f.places {
		if p.pages == 0 || leftOut(f.names[i%len(f.names)].name) {
			continue
		}
		end := p.at + p.pages*pageBytes
		if last := len(ranges) - 1; last >= 0 && ranges[last].To == p.at {
			ranges[last].To = end
		} else {
			ranges = append(ranges, ByteRange{p.at, end})
		}
		bytes += end - p.at
	}
	return ranges, bytes
}
