package parquet

import (
	"bytes"
	"context"

	"dorisgo/block"
	"dorisgo/value"
)

// A file of series is a sequence of slices, which are rows that arrived at about the same time.
// Within a slice, the rows of each series lie together in the order of their times. So a condition on
// the time leaves few slices, and one on a tag few row groups of each.

// seriesMark precedes the sort key of such a file, whose row groups are not sorted by it.
const seriesMark = "series:"

// SeriesKey has the unique ids of the columns that tell series apart, and then that of the time.
type SeriesKey []int32

// places are those of the key's columns among cols, nil unless they have the time and a tag.
func (k SeriesKey) places(cols []value.Column) (places []int) {
	at := -1
	for _, id := range k {
		at = block.PlaceOf(cols, id)
		if at >= 0 {
			places = append(places, at)
		}
	}
	if at < 0 || len(places) < 2 {
		return nil
	}
	return places
}

// Fits reports whether rows of cols can be regrouped by the key.
func (k SeriesKey) Fits(cols []value.Column) bool { return k.places(cols) != nil }

const (
	// A slice has the size of sliceGroups of the largest row groups, where a row counts as at least
	// leastRowBytes. With enough memory that is a million rows.
	sliceGroups   = 16
	leastRowBytes = 256
	// largestSlice bounds the memory of a merge.
	largestSlice = 1.5
	// FinishedSlices is the size from which a file of series is never regrouped again.
	FinishedSlices = 0.6
)

// Slices is how many slices some rows fill, for a Writer with a size of row groups.
func Slices(rows, bytes, groupBytes int64) float64 {
	return float64(max(bytes, rows*leastRowBytes)) / float64(sliceGroups*groupBytes)
}

func (w *Writer) slicesOf(parts ...*part) (n float64) {
	for _, p := range parts {
		n += Slices(int64(p.Rows), int64(p.Bytes), int64(w.maxBytes))
	}
	return n
}

// BoundedBy reports whether the keys of Groups are bounds of the keys of cols, in whatever order the rows are.
func (r *Reader) BoundedBy(cols []value.Column) bool {
	return r.SortedBy(cols) || r.sortKey == seriesMark+sortKey(cols)
}

// Regroup is Merge for a file of series, by a key that Fits. The inputs may have their rows in any order.
func (w *Writer) Regroup(ctx context.Context, inputs []Input, key SeriesKey) error {
	w.sortKey = seriesMark + sortKey(w.cols)
	w.splits = false // a slice is written one column at a time
	w.inheritPaths(inputs)
	m, places := w.newMerge(), key.places(w.cols)
	var open []*part
	for i := range inputs {
		parts := inputs[i].appendParts(nil)
		if inputs[i].sortKey != w.sortKey || w.slicesOf(parts...) < FinishedSlices {
			open = append(open, parts...)
			continue
		}
		w.writeSlices(ctx, open, places)
		open = nil
		for n := 0; n < len(parts) && w.proceeds(ctx); n++ {
			m.copy(parts[n])
		}
	}
	w.writeSlices(ctx, open, places)
	return w.err
}

func (w *Writer) proceeds(ctx context.Context) bool {
	w.fail(context.Cause(ctx))
	return w.err == nil
}

// writeSlices cuts row groups into slices of about one size.
func (w *Writer) writeSlices(ctx context.Context, parts []*part, key []int) {
	for len(parts) > 0 && w.proceeds(ctx) {
		n, size := len(parts), w.slicesOf(parts...)
		if count := min(int(size+0.5), n); count > 1 {
			for n, size = 0, size/float64(count); n == 0 || n < len(parts) && size > w.slicesOf(parts[n])/2; n++ {
				size -= w.slicesOf(parts[n])
			}
		}
		w.writeKept(ctx, parts[:n], key)
		parts = parts[n:]
	}
}

// writeKept writes one slice, unless columns that were added later make its rows much wider than they are stored.
func (w *Writer) writeKept(ctx context.Context, parts []*part, key []int) {
	for len(parts) > 0 && w.proceeds(ctx) {
		s := &slice{w: w, columns: make([]sliceColumn, len(w.cols))}
		for len(parts) > 0 && w.slicesOf(s.parts...) < largestSlice {
			s.parts, parts = append(s.parts, w.kept(parts[0])...), parts[1:]
		}
		w.fail(s.write(key))
	}
}

// kept is what the output takes of a row group, if anything. Input.Keep needs whole rows, and a slice
// is read column by column, so its result becomes a file in memory.
func (w *Writer) kept(p *part) []*part {
	if p.in.Keep == nil {
		return []*part{p}
	}
	var file bytes.Buffer
	side := NewWriter(&file, w.cols, w.maxBytes)
	side.OmitPaths()
	side.newMerge().copy(p)
	info, err := side.Close()
	w.fail(err)
	r, err := Open(bytes.NewReader(file.Bytes()), info.Bytes, w.cols)
	w.fail(err)
	if w.err != nil {
		return nil
	}
	return (&Input{Reader: r}).appendParts(nil)
}

func (w *Writer) newMerge() *merge {
	return &merge{w: w, spare: map[*Input][]*block.Block{}, out: block.New(value.Types(w.cols))}
}
