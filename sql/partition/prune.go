package partition

import (
	"encoding/binary"
	"slices"
	"sort"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
	"dorisgo/value/domain"
)

const (
	// maxSpans bounds the combinations of values that Prune tells apart.
	maxSpans = 1024
	// maxHashed bounds those that Buckets hashes.
	maxHashed = 64
)

// Prune returns those of a table's partitions that may have rows within a domain.
func Prune(t *meta.Table, parts []*meta.Partition, within domain.Columns) []*meta.Partition {
	if within.Empty() {
		return nil
	}
	if !t.Partitioned() || len(within) == 0 {
		return parts
	}
	spans := []meta.Span{{To: meta.MaxKey}}
	for _, col := range t.Partitioning.Columns {
		s, ok := within[col]
		if !ok || len(spans) > 1 && len(spans)*(len(s.Ranges)+1) > maxSpans {
			break
		}
		spans = extend(spans, s)
		if !s.Discrete() {
			break
		}
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p *meta.Partition) bool {
		for own := range p.Spans {
			i := sort.Search(len(spans), func(i int) bool { return spans[i].To > own.From })
			if i < len(spans) && spans[i].From < own.To {
				return false
			}
		}
		return true
	})
}

// Hull is the smallest span that has all keys of a partition.
func Hull(p *meta.Partition) meta.Span {
	hull := meta.Span{From: meta.MaxKey}
	for own := range p.Spans {
		hull = meta.Span{From: min(hull.From, own.From), To: max(hull.To, own.To)}
	}
	return hull
}

// Spans are the keys whose first column is in a set.
func Spans(s domain.Set) []meta.Span { return extend([]meta.Span{{}}, s) }

// extend narrows spans, each of the keys with one prefix, by the next column's set. They stay in ascending order.
func extend(prefixes []meta.Span, s domain.Set) (out []meta.Span) {
	col := block.New([]value.Type{s.Type}).Col(0)
	col.AppendNull()
	nullKey := string(col.AppendKey(nil, 0))
	key := func(b domain.Bound) string {
		switch b.Side {
		case domain.BelowAll:
			return nullKey + meta.MaxKey
		case domain.AboveAll:
			return meta.MaxKey
		}
		AppendPhysical(col, b.Value)
		key := string(col.AppendKey(nil, col.Len()-1))
		if b.Side == domain.Above {
			key += meta.MaxKey
		}
		return key
	}
	for _, p := range prefixes {
		if s.Null {
			out = append(out, meta.Span{From: p.From + nullKey, To: p.From + nullKey + meta.MaxKey})
		}
		for _, r := range s.Ranges {
			out = append(out, meta.Span{From: p.From + key(r.Low), To: p.From + key(r.High)})
		}
	}
	return out
}

// Buckets returns those of so many buckets that may have rows within a domain, nil for all.
func Buckets(t *meta.Table, count int, within domain.Columns) []int32 {
	size := func(s domain.Set) int {
		if s.Null {
			return len(s.Ranges) + 1
		}
		return len(s.Ranges)
	}
	types, cols, rows := make([]value.Type, len(t.DistCols)), make([]int, len(t.DistCols)), 1
	for i, c := range t.DistCols {
		s, ok := within.Discrete(c)
		types[i], cols[i], rows = s.Type, i, rows*size(s)
		if !ok || rows > maxHashed {
			return nil
		}
	}
	if len(cols) == 0 {
		return nil
	}
	b := block.New(types)
	for n := range rows {
		for i, c := range t.DistCols {
			s := within[c]
			if at := n % size(s); at < len(s.Ranges) {
				AppendPhysical(b.Col(i), s.Ranges[at].Low.Value)
			} else {
				b.Col(i).AppendNull()
			}
			n /= size(s)
		}
		b.EndRow()
	}
	return b.Buckets(cols, count, make([]int32, 0, rows))
}

var orders = map[block.Op]domain.Order{
	block.In: domain.Equal, block.Less: domain.Less, block.LessEqual: domain.Less | domain.Equal,
	block.Greater: domain.Greater, block.GreaterEqual: domain.Greater | domain.Equal,
}

// Matching are those of a table's partitions in which a predicate may match rows.
func Matching(t *meta.Table, parts []*meta.Partition, p block.Predicate) []*meta.Partition {
	within := domain.Columns{}
	for _, term := range p {
		col, order := t.ColumnByID(term.Column.UniqueID), orders[term.Op]
		if order == 0 || !slices.Contains(t.Partitioning.Columns, col) {
			continue
		}
		values, sets := term.Values.Col(0), make([]domain.Set, term.Values.Rows())
		for row := range sets {
			sets[row] = domain.Compared(values.Type(), order, values.Raw(row))
		}
		within.Restrict(col, domain.Union(sets...))
	}
	return Prune(t, parts, within)
}

// AppendPhysical appends a value in the form that value.Compare takes.
func AppendPhysical(c *block.Column, raw []byte) {
	switch width := c.Type().Width(); {
	case width == 0:
		c.AppendBytes(raw)
	case width > 8:
		c.AppendInt128(value.Int128FromBytes(raw))
	default:
		var word [8]byte
		copy(word[:], raw)
		c.AppendInt64(int64(binary.LittleEndian.Uint64(word[:])))
	}
}
