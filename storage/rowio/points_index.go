package rowio

import (
	"context"
	"encoding/binary"
	"math"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// maxSeries bounds a SeriesIndex to about 9 MB.
const maxSeries = 1 << 18

// SeriesIndex has the latest time of each series in a tablet of points. It is kept only in memory, and filled from the
// rows as far back as publishes need it. A time that is too late costs only a lookup, so a failed publish leaves it valid.
// It belongs to whoever publishes in the tablet.
type SeriesIndex struct {
	// No stored point from the time from on is later than its series' entry in latest, unless that is full.
	from   int64
	latest map[int64]int64
	// spans has the times of the rowsets that the last search met.
	spans map[rowset.ID]span
}

// unknown returns the times from least on that the index does not cover. A full one starts again.
func (x *SeriesIndex) unknown(least int64) span {
	if x.latest == nil || len(x.latest) == maxSeries {
		x.from, x.latest = math.MaxInt64, map[int64]int64{}
	}
	return span{least, x.from - 1}
}

// note enters a point, and reports whether it may have come before.
func (x *SeriesIndex) note(p point) (late bool) {
	series := p.id >> 10 // an id includes the nanoseconds of the time
	if latest, ok := x.latest[series]; ok && p.time <= latest || len(x.latest) == maxSeries {
		return true
	}
	x.latest[series] = p.time
	return false
}

// within returns those of a tablet's rowsets that may have points of some times.
func (x *SeriesIndex) within(ctx context.Context, r *Reader, rowsets []*tablet.Rowset, times span) (found []*tablet.Rowset, _ error) {
	spans := make(map[rowset.ID]span, len(rowsets))
	for _, rs := range rowsets {
		own, known := x.spans[rs.ID]
		if !known {
			own = noTimes
			err := r.eachGroup(ctx, rs, func(g *pointGroup) error {
				own = own.with(g.times.least).with(g.times.most)
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
		if spans[rs.ID] = own; own.overlaps(times) {
			found = append(found, rs)
		}
	}
	x.spans = spans
	return found, nil
}

// pointGroup is a row group, or an inline rowset.
type pointGroup struct {
	times span
	// points reads the times and the ids, and rows all columns of some rows.
	points func() (*block.Block, error)
	rows   func([]int32) (*block.Block, error)
}

// each visits the points of the group, unless it has none of some times.
func (g *pointGroup) each(times span, visit func(row int, p point)) error {
	if !g.times.overlaps(times) {
		return nil
	}
	b, err := g.points()
	if err != nil {
		return err
	}
	at := []int{0, 1}
	for row := range b.Rows() {
		if p, ok := pointAt(b, at, row); ok && times.least <= p.time && p.time <= times.most {
			visit(row, p)
		}
	}
	return nil
}

// eachPoint visits the points of some times in a rowset, dead or not.
func (r *Reader) eachPoint(ctx context.Context, rs *tablet.Rowset, times span, visit func(point)) error {
	return r.eachGroup(ctx, rs, func(g *pointGroup) error { return g.each(times, func(_ int, p point) { visit(p) }) })
}

// rowsOfPoints returns the rows of the wanted ones among those points.
func (r *Reader) rowsOfPoints(ctx context.Context, rs *tablet.Rowset, times span, wanted func(point) bool) (*block.Block, error) {
	out := block.New(value.Types(rs.Columns))
	return out, r.eachGroup(ctx, rs, func(g *pointGroup) error {
		var rows []int32
		err := g.each(times, func(row int, p point) {
			if wanted(p) {
				rows = append(rows, int32(row))
			}
		})
		if err != nil || rows == nil {
			return err
		}
		b, err := g.rows(rows)
		if err == nil {
			out.AppendBlock(b)
		}
		return err
	})
}

func (r *Reader) eachGroup(ctx context.Context, rs *tablet.Rowset, visit func(*pointGroup) error) error {
	switch {
	case rs.Rows == 0 || !HasPoints(rs.Columns):
		return nil
	case rs.Kind == rowset.File:
		return r.Store.eachRowGroup(ctx, rs, visit)
	}
	return r.eachInline(ctx, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) error {
		cols, err := block.DecodeColumns(data, rs.Columns, pointColumns(rs.Columns))
		if err != nil {
			return damaged(rs, "unreadable: "+err.Error())
		}
		points := cols[0].Beside(cols[1])
		return visit(&pointGroup{
			times:  span{points.Col(0).Int64(0), points.Col(0).Int64(points.Rows() - 1)}, // the rows are sorted
			points: func() (*block.Block, error) { return points, nil },
			rows: func(rows []int32) (*block.Block, error) {
				b, err := decodeInline(rs, data)
				if err != nil {
					return nil, err
				}
				return b.Gather(rows), nil
			},
		})
	})
}

func (s *Store) eachRowGroup(ctx context.Context, rs *tablet.Rowset, visit func(*pointGroup) error) error {
	file, r, err := rowfile.Open(ctx, s.File(rs))
	if err != nil {
		return err
	}
	defer file.Close()
	if object, ok := file.(*cold.File); ok {
		object.Planned = true // reading ahead would fetch the other columns too
	}
	at := pointColumns(rs.Columns)
	cols := []value.Column{rs.Columns[at[0]], rs.Columns[at[1]]}
	points := block.New(value.Types(cols))
	for group := range r.Groups() {
		chunk, err := r.Chunk(group, &cols[0])
		if err != nil {
			return err
		}
		err = visit(&pointGroup{
			times:  timesOf(&chunk),
			points: func() (*block.Block, error) { return points, r.ReadGroup(points, group, cols) },
			rows: func(rows []int32) (*block.Block, error) {
				b := block.New(value.Types(rs.Columns))
				return b, r.ReadRows(b, group, rs.Columns, rows)
			},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func timesOf(chunk *parquet.Chunk) span {
	stats := chunk.Stats()
	if !stats.Bounded {
		return allTimes
	}
	return span{int64(binary.LittleEndian.Uint64(stats.Min)), int64(binary.LittleEndian.Uint64(stats.Max))}
}
