package iceberg

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// DataFile is a Parquet file of rows.
type DataFile struct {
	Path         string
	Rows, Bytes  int64
	SplitOffsets []int64
	// Deletes lists the dead rows of this file and of no other. It is nil if there are none.
	Deletes *DeleteFile
	// metrics has an element for each field of the schema that the file was made for.
	metrics []metrics
}

// DeleteFile is a Parquet file of position deletes.
type DeleteFile struct {
	Path        string
	Rows, Bytes int64
}

// metrics is what is known of a column in a file, dead rows included.
type metrics struct {
	bytes, nulls, nans int64  // unknown if negative
	lower, upper       []byte // in Iceberg's binary single-value form; nil if unknown
}

// NewDataFile describes f to the readers of s. The function url gives the location of a file's name.
func NewDataFile(s *Schema, f *bepb.PinnedFile, url func(name string) string) DataFile {
	d := DataFile{Path: url(f.Name), Rows: f.Rows, Bytes: f.Bytes, SplitOffsets: f.SplitOffsets, metrics: make([]metrics, len(s.Fields))}
	if dead := f.Deletes; dead.GetRows() > 0 {
		d.Deletes = &DeleteFile{Path: url(dead.Name), Rows: dead.Rows, Bytes: dead.Bytes}
	}
	stats := make(map[int32]*bepb.ColumnStats, len(f.Columns))
	for _, c := range f.Columns {
		stats[c.UniqueId] = c
	}
	for i, field := range s.Fields {
		d.metrics[i] = metricsOf(field.Type, stats[field.ID])
	}
	return d
}

func metricsOf(t value.Type, c *bepb.ColumnStats) metrics {
	m := metrics{bytes: -1, nulls: -1, nans: -1}
	if c == nil {
		return m
	}
	m.bytes = c.Bytes
	if c.Nulls != nil {
		m.nulls = *c.Nulls
	}
	if isFloat(t) && c.Nans != nil {
		m.nans = *c.Nans
	}
	switch {
	case c.Lower == nil || c.Upper == nil:
	case isFloat(t) && m.nans != 0:
		// Engines sort NaN above all numbers, yet skip a file whose upper bound is too low.
	case isString(t):
		m.lower, m.upper = textBounds(c.Lower, c.Upper)
	default:
		m.lower, m.upper = singleValue(t, c.Lower, -1), singleValue(t, c.Upper, +1)
	}
	if m.lower == nil || m.upper == nil { // some readers expect both or neither
		m.lower, m.upper = nil, nil
	}
	return m
}

// singleValue converts a bound of Parquet's statistics, whose file may have a narrower type than t.
// It returns nil for one that makes no sense. A zero of floating point gets the sign of side.
func singleValue(t value.Type, b []byte, side float64) []byte {
	le := binary.LittleEndian
	switch {
	case t.Kind == value.Boolean && len(b) == 1:
		return b
	case t.Kind == value.Decimal && len(b) == 16:
		return decimalBound(t, b)
	case t.Kind == value.Boolean || len(b) != 4 && len(b) != 8:
		return nil
	case t.Kind == value.Decimal:
		n, be := value.Int64FromBytes(b), binary.BigEndian
		return decimalBound(t, be.AppendUint64(be.AppendUint64(nil, uint64(n>>63)), uint64(n)))
	case len(b) > max(t.Width(), 4):
		return nil
	case !isFloat(t):
		return le.AppendUint64(nil, uint64(value.Int64FromBytes(b)))[:max(t.Width(), 4)]
	}
	f := value.Float64FromBytes(b)
	if f == 0 {
		f = math.Copysign(0, side)
	}
	switch {
	case math.IsNaN(f):
		return nil
	case t.Kind == value.Float:
		return le.AppendUint32(nil, math.Float32bits(float32(f)))
	}
	return le.AppendUint64(nil, math.Float64bits(f))
}

// decimalBound drops the bytes of a big-endian number that only repeat its sign, as the specification
// asks. Types of more than 18 digits keep all 16: DuckDB before 1.5.2 takes a short bound for
// the high half of theirs, and skips files that match.
func decimalBound(t value.Type, b []byte) []byte {
	for t.Precision <= 18 && len(b) > 1 && b[0] == byte(int8(b[1])>>7) {
		b = b[1:]
	}
	return b
}

// maxTextBound is about the most bytes of a string's bound.
const maxTextBound = 64

// textBounds shortens bounds to whole characters, since readers decode them.
func textBounds(least, most []byte) (lower, upper []byte) {
	lower, upper = validPrefix(least), validPrefix(most)
	if len(upper) == len(most) {
		return lower, upper
	}
	for len(upper) > 0 {
		r, n := utf8.DecodeLastRune(upper)
		upper = upper[:len(upper)-n]
		if utf8.ValidRune(r + 1) {
			return lower, utf8.AppendRune(upper[:len(upper):len(upper)], r+1)
		}
	}
	return nil, nil
}

func validPrefix(b []byte) []byte {
	end := 0
	for end < min(len(b), maxTextBound) {
		r, n := utf8.DecodeRune(b[end:])
		if r == utf8.RuneError && n == 1 {
			break
		}
		end += n
	}
	return b[:end]
}

// pair is an entry of a map whose keys are field ids.
type pair[T any] struct {
	Key   int32 `avro:"key"`
	Value T     `avro:"value"`
}

// metricMaps are a file's metrics as manifests and scan tasks arrange them.
type metricMaps struct {
	Sizes  []pair[int64]  `avro:"column_sizes"`
	Values []pair[int64]  `avro:"value_counts"`
	Nulls  []pair[int64]  `avro:"null_value_counts"`
	NaNs   []pair[int64]  `avro:"nan_value_counts"`
	Lower  []pair[[]byte] `avro:"lower_bounds"`
	Upper  []pair[[]byte] `avro:"upper_bounds"`
}

func (p *metricMaps) add(id int32, rows int64, m *metrics) {
	count := func(to *[]pair[int64], n int64) {
		if n >= 0 {
			*to = append(*to, pair[int64]{id, n})
		}
	}
	count(&p.Sizes, m.bytes)
	count(&p.Values, rows)
	count(&p.Nulls, m.nulls)
	count(&p.NaNs, m.nans)
	if m.lower != nil {
		p.Lower, p.Upper = append(p.Lower, pair[[]byte]{id, m.lower}), append(p.Upper, pair[[]byte]{id, m.upper})
	}
}
