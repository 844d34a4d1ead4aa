package tablescan

import (
	"context"
	"math"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/value"
)

// sumsFit reports whether statistics prove that no key of a tablet has a total beyond the type of a SUM column
// in the scan. Only a fold could name such a key, which its readers must fail on.
func (s *Scan) sumsFit(ctx context.Context, t *storage.Snapshot) (bool, error) {
	for i, c := range s.Columns {
		if c.Aggregation != value.Sum {
			continue
		}
		var total float64
		for _, rs := range t.Rowsets {
			src := &source{Rowset: Rowset{t, rs}, scan: s}
			most, err := src.largestSum(ctx, i)
			if err != nil {
				return false, src.failed(err)
			}
			total += most
		}
		// The margin is for the rounding of these bounds. A NaN fails too.
		if fits := total < 0.999*largest(c.Type); !fits {
			return false, nil
		}
	}
	return true, nil
}

// largestSum bounds the magnitude of what the rowset adds to a column of one key.
func (s *source) largestSum(ctx context.Context, column int) (float64, error) {
	if s.Rows == 0 {
		return 0, nil
	}
	l, err := s.scan.layoutOf(s.Columns, nil)
	if err != nil {
		return 0, err
	}
	s.layout = l
	stats, err := s.stats(ctx, &l.columns[column])
	switch {
	case err != nil || stats.whole.Nulls == stats.whole.Rows:
		return 0, err
	case !stats.whole.Bounded:
		return math.Inf(1), nil
	}
	bounds := boundsOf(s.scan.Columns[column].Type, &stats.whole).Col(0)
	most := max(magnitude(bounds, 0), magnitude(bounds, 1))
	if s.NeedsFolding() {
		most *= float64(s.Rows)
	}
	return most, nil
}

// magnitude is the absolute value of a number. That of a DECIMAL is unscaled.
func magnitude(c *block.Column, row int) float64 {
	switch c.Kind() {
	case value.Float, value.Double:
		return math.Abs(c.Float64(row))
	case value.Decimal, value.LargeInt:
		f, _ := c.Int128(row).Big().Float64()
		return math.Abs(f)
	}
	return math.Abs(float64(c.Int64(row)))
}

// largest is the greatest magnitude of a type.
func largest(t value.Type) float64 {
	switch t.Kind {
	case value.Float:
		return math.MaxFloat32
	case value.Double:
		return math.MaxFloat64
	case value.Decimal:
		return math.Pow10(int(t.Precision)) - 1
	}
	return math.Ldexp(1, 8*t.Width()-1) - 1
}
