package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// splitter divides the query of a materialized view into two.
type splitter struct {
	*binder
	// items is the select list of the first query, and names has the name of each expression in it.
	items []string
	names map[string]string
	// keys are the names of the first items. means are window functions that the second query needs.
	keys, means []string
}

// mergers has the aggregate functions that a materialized view may call. Each adds its partial
// aggregates to the first query, and returns its text in the second. These texts are stored with a history, so they
// are in our own dialect. aggregate.InTwoPhases does the same in DuckDB's, and may change with each release.
var mergers = map[string]func(*splitter, *syntax.Call) string{
	"count": mergeSum, "sum": mergeSum, "avg": mergeAvg, "min_by": mergeBy, "max_by": mergeBy,
	"min": mergeSame, "max": mergeSame, "any_value": mergeSame, "bool_and": mergeSame, "bool_or": mergeSame,
	"bit_and": mergeSame, "bit_or": mergeSame, "bit_xor": mergeSame, "group_bit_and": mergeSame, "group_bit_or": mergeSame, "group_bit_xor": mergeSame,
	"std": mergeVariance, "stddev": mergeVariance, "stddev_pop": mergeVariance, "stddev_samp": mergeVariance,
	"variance": mergeVariance, "var_pop": mergeVariance, "variance_pop": mergeVariance, "var_samp": mergeVariance, "variance_samp": mergeVariance,
	"bitmap_union": mergeSame, "bitmap_union_count": mergeSets("bitmap_union", "bitmap_union_count"), "bitmap_agg": mergeSets("bitmap_agg", "bitmap_union"),
	"hll_union": mergeSame, "hll_raw_agg": mergeSame, "hll_union_agg": mergeSets("hll_union", "hll_union_agg"),
	"percentile_approx": mergePercentile,
}

// SplitView divides a materialized view's query. partial gives keys and partial aggregates for any share
// of the table's rows. final makes the view's rows of a relation "partials" that has those of all shares.
// A key that the view shows has the name of that column.
func SplitView(v *meta.Table) (partial, final string, err error) {
	defer catch(&err)
	b, stmt, q := new(Env).bindAlone(v, v.View.Query)
	s, keyNames := &splitter{binder: b, names: map[string]string{}}, map[expr.ID]string{}
	var positions, items []string
	for _, key := range stmt.GroupBy {
		if i, ok := position(key, len(q.Items), "group"); ok {
			key = stmt.Items[i].Expr
		}
		n, name := b.nodes[key], ""
		if n.IsConstant() || keyNames[n.ID()] != "" {
			continue
		}
		if i := slices.IndexFunc(q.Items, func(it logical.Item) bool { return it.Node.Equal(n) }); i >= 0 {
			name = backquoted(v.Columns[i].Name)
		}
		keyNames[n.ID()] = s.add(key.Source().Text, name)
		s.keys, positions = append(s.keys, keyNames[n.ID()]), append(positions, strconv.Itoa(len(s.items)))
	}
	for i, it := range stmt.Items {
		text := s.merged(it.Expr, keyNames)
		if name := v.View.Outputs[i]; name != "" {
			text += " AS " + backquoted(name)
		} else if slices.Contains(s.keys, text) {
			text = "coalesce(" + text + ")" // a bare column would give the output a name, and the view expects it unnamed
		}
		items = append(items, text)
	}
	from := "partials"
	if s.means != nil {
		from = "(SELECT *, " + strings.Join(s.means, ", ") + " FROM partials) AS partials"
	}
	return groupedText(s.items, rowsText(stmt), positions), groupedText(items, from, s.keys), nil
}

// merged is an item of the view in terms of the partial rows.
func (s *splitter) merged(item syntax.Expr, keyNames map[expr.ID]string) string {
	var edits []syntax.Edit
	syntax.Walk(item, func(n syntax.Node) bool {
		e, _ := n.(syntax.Expr)
		text, span := keyNames[s.nodes[e].ID()], n.Source()
		if call, ok := n.(*syntax.Call); ok && aggregating(call) {
			text = mergers[call.Name](s, call)
		}
		if text != "" {
			span.Pos -= item.Source().Pos
			edits = append(edits, span.Replace(text))
		}
		return text == ""
	})
	return string(syntax.Edited(item.Source().Text, edits))
}

// add puts an expression into the first query, once, and returns its alias. An empty name gets a generated one.
func (s *splitter) add(text, name string) string {
	if s.names[text] == "" {
		s.names[text] = cmp.Or(name, "__p"+strconv.Itoa(len(s.items)))
		s.items = append(s.items, text+" AS "+s.names[text])
	}
	return s.names[text]
}

// ofNumber adds an aggregate of a call's argument, which it reads as a number.
func (s *splitter) ofNumber(function string, c *syntax.Call) string {
	x := c.Args[0].Source().Text
	if function == "count" && s.nodes[c.Args[0]].Type.IsVar() {
		x = "(" + x + ") + 0" // NULL for non-numeric text, which sum skips too
	}
	return s.add(function+"("+x+")", "")
}

func mergeSame(s *splitter, c *syntax.Call) string { return c.Name + "(" + s.add(c.Text, "") + ")" }

func mergeSum(s *splitter, c *syntax.Call) string {
	sum := "sum(" + s.add(c.Text, "") + ")"
	if s.nodes[c].Type.Kind == value.BigInt {
		return "CAST(" + sum + " AS BIGINT)"
	}
	return sum
}

func mergeAvg(s *splitter, c *syntax.Call) string {
	mean := fmt.Sprintf("(sum(%s) / CAST(sum(%s) AS BIGINT))", s.ofNumber("sum", c), s.ofNumber("count", c))
	if typ := s.nodes[c].Type; typ.Kind == value.Decimal {
		return fmt.Sprintf("CAST(truncate(%s, %d) AS %s)", mean, typ.Scale, typ)
	}
	return mean
}

func mergePercentile(s *splitter, c *syntax.Call) string {
	return fmt.Sprintf("percentile_of_digests(%s, %s)", s.ofNumber("percentile_digest", c), c.Args[1].Source().Text)
}

func mergeBy(s *splitter, c *syntax.Call) string {
	by := fmt.Sprintf("%s(CASE WHEN (%s) IS NOT NULL THEN %s END)", strings.TrimSuffix(c.Name, "_by"), c.Args[0].Source().Text, c.Args[1].Source().Text)
	return fmt.Sprintf("%s(%s, %s)", c.Name, s.add(c.Text, ""), s.add(by, ""))
}

// mergeVariance adds up the squared deviations from the group's mean, since a sum of squares would cancel its digits away.
func mergeVariance(s *splitter, c *syntax.Call) string {
	count, mean, total := s.ofNumber("count", c), s.add("avg(CAST("+c.Args[0].Source().Text+" AS DOUBLE))", ""), "__m"+strconv.Itoa(len(s.means))
	s.means = append(s.means, fmt.Sprintf("sum(%s * %s) OVER (PARTITION BY %s) / sum(%[1]s) OVER (PARTITION BY %[3]s) AS %[4]s", count, mean, strings.Join(s.keys, ", "), total))
	divisor := "sum(" + count + ")"
	if strings.HasSuffix(c.Name, "_samp") {
		divisor += " - 1"
	}
	variance := fmt.Sprintf("(sum(%s * (%s + pow(%s - %s, 2))) / (%s))", count, s.ofNumber("var_pop", c), mean, total, divisor)
	if strings.HasPrefix(c.Name, "std") {
		return "sqrt" + variance
	}
	return variance
}
