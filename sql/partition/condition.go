package partition

import (
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Outside is the SQL condition for rows that belong to none of some partitions of t, which
// are in the table's order. It is never NULL.
func Outside(t *meta.Table, parts []*meta.Partition) string {
	var within []string
	for i := 0; i < len(parts); i++ {
		p := parts[i]
		for _, v := range p.Values {
			within = append(within, equalTo(t, v.Literals))
		}
		if p.Values != nil {
			continue
		}
		for i+1 < len(parts) && parts[i+1].Lower.Key == parts[i].Upper.Key {
			i++
		}
		within = append(within, "("+atLeast(t, p.Lower)+" AND NOT "+atLeast(t, parts[i].Upper)+")")
	}
	return "NOT " + anyOf(within)
}

// anyOf joins conditions in a balanced tree, as the depth of an expression has a limit.
func anyOf(terms []string) string {
	switch len(terms) {
	case 0:
		return "FALSE"
	case 1:
		return terms[0]
	}
	return "(" + anyOf(terms[:len(terms)/2]) + " OR " + anyOf(terms[len(terms)/2:]) + ")"
}

func equalTo(t *meta.Table, literals []string) string {
	terms := make([]string, len(literals))
	for i := range literals {
		name, v := operands(t, i, literals[i])
		terms[i] = name + " <=> " + v
	}
	return "(" + strings.Join(terms, " AND ") + ")"
}

// atLeast compares as keys do: NULL lies below every value, and above a bound's last columns
// that are at their lowest.
func atLeast(t *meta.Table, bound meta.Tuple) string {
	rest := "TRUE"
	for i := len(bound.Literals) - 1; i >= 0; i-- {
		literal := bound.Literals[i]
		name, v := operands(t, i, literal)
		switch {
		case literal == "MAXVALUE":
			rest = "FALSE"
		case rest == "TRUE" && literal == Literal{Text: lowest(t.Columns[t.Partitioning.Columns[i]].Type)}.String():
		default:
			rest = "(" + name + " IS NOT NULL AND (" + name + " > " + v + " OR " + name + " = " + v + " AND " + rest + "))"
		}
	}
	return rest
}

// operands are partition column i and a literal for it. Integers lose their quotes, with
// which they would be compared as doubles.
func operands(t *meta.Table, i int, literal string) (name, v string) {
	c := &t.Columns[t.Partitioning.Columns[i]]
	switch c.Type.Kind {
	case value.Boolean, value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt:
		literal = strings.Trim(literal, `"`)
	}
	return string(token.AppendName(nil, c.Name)), literal
}
