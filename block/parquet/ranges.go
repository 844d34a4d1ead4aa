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

// Metadata returns, in order, where the file has the Bloom filters of its words and grams, and its footer. With these
// alone, a scan rules out row groups. The filters of grams are left out if the filters take more than filterBytes.
func (r *Reader) Metadata(filterBytes int64) []ByteRange {
	ranges, bytes := r.filters.ranges(func(name string) bool { return strings.HasPrefix(name, fulltext.ListsPrefix) })
	if bytes > filterBytes {
		ranges, _ = r.filters.ranges(func(name string) bool {
			return strings.HasPrefix(name, fulltext.ListsPrefix) || strings.HasPrefix(name, fulltext.GramsPrefix)
		})
	}
	return append(ranges, ByteRange{r.footerAt, r.size})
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
