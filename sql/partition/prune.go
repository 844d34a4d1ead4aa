package partition

import (
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

// Limit says that a number or a date is at most Text, or at least if Lower is set. Strict
// rules out Text itself.
type Limit struct {
	Text          string
	Lower, Strict bool
}

// maxSpans bounds the combinations of values that Spans tells apart.
const maxSpans = 1024

// Spans contain the keys of all rows whose columns, by their indexes, have one of the values
// in among and are within limits. They may contain more.
func Spans(t *meta.Table, among map[int][]string, limits map[int][]Limit) (spans []meta.Span) {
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
	return spans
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
