package partition

import (
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// Limit says that a value is at most Text, or at least if Lower is set. Strict
// rules out Text itself.
type Limit struct {
	Text          string
	Lower, Strict bool
}

// maxSpans bounds the combinations of values that Prune tells apart.
const maxSpans = 1024

// Prune returns those of a table's partitions that may have rows whose columns, by their
// indexes, have one of the values in among and are within limits.
func Prune(t *meta.Table, parts []*meta.Partition, among map[int][]string, limits map[int][]Limit) []*meta.Partition {
	if !t.Partitioned() {
		return parts
	}
	var spans []meta.Span
	prefixes, rest := []string{""}, meta.Span{To: meta.MaxKey}
	for _, col := range t.Partitioning.Columns {
		longer := extend(prefixes, t.Columns[col].Type, among[col])
		if longer == nil {
			rest = within(t.Columns[col].Type, limits[col])
			break
		}
		prefixes = longer
	}
	for _, p := range prefixes {
		spans = append(spans, meta.Span{From: p + rest.From, To: p + rest.To})
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p *meta.Partition) bool { return !slices.ContainsFunc(spans, p.Meets) })
}

// extend follows each prefix with each value, or returns nil.
func extend(prefixes []string, t value.Type, texts []string) (out []string) {
	for _, text := range texts {
		col, err := convert(t, Literal{Text: text})
		if err != nil || len(out) >= maxSpans {
			return nil
		}
		for _, p := range prefixes {
			out = append(out, string(col.AppendKey([]byte(p), 0)))
		}
	}
	return out
}

func within(t value.Type, limits []Limit) meta.Span {
	s := meta.Span{To: meta.MaxKey}
	for _, l := range limits {
		col, err := convert(t, Literal{Text: l.Text})
		if err != nil {
			continue
		}
		// The value that a limit was rounded to may be within it.
		exact := strings.TrimRight(literalAt(col, 0).Text, "0:. ") == strings.TrimRight(l.Text, "0:. ")
		key := string(col.AppendKey(nil, 0))
		if l.Lower == (l.Strict && exact) {
			key += meta.MaxKey
		}
		if l.Lower {
			s.From = max(s.From, key)
		} else {
			s.To = min(s.To, key)
		}
	}
	return s
}

// Matching are those of a table's partitions in which a predicate may match rows.
func Matching(t *meta.Table, parts []*meta.Partition, p block.Predicate) []*meta.Partition {
	among, limits := map[int][]string{}, map[int][]Limit{}
	for _, term := range p {
		switch col := t.ColumnByID(term.Column.UniqueID); {
		case !slices.Contains(t.Partitioning.Columns, col):
		case term.Op == block.In:
			for row := range term.Values.Rows() {
				among[col] = append(among[col], literalAt(term.Values.Col(0), row).Text)
			}
		case block.Less <= term.Op && term.Op <= block.GreaterEqual:
			limits[col] = append(limits[col], Limit{literalAt(term.Values.Col(0), 0).Text, term.Op >= block.Greater, term.Op == block.Less || term.Op == block.Greater})
		}
	}
	return Prune(t, parts, among, limits)
}
