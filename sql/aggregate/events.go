package aggregate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
)

// maxEvents bounds the conditions of retention and window_funnel.
const maxEvents = 32

// events has a bit for each condition that a row meets. It is NULL if one of them is.
func (t *translator) events(conds []operand) *expr.Node {
	bits := make([]*expr.Node, len(conds))
	for i, c := range conds {
		bits[i] = expr.SQL("CAST($1 AS BIGINT) * $2", t.TruthOf(c), int64(1)<<i)
	}
	return expr.SQL("($1)", expr.Join(bits, " + "))
}

// retention says for each condition whether both it and the first one hold, in any rows.
func retention(t *translator, a []operand) (operand, error) {
	flags := expr.SQL("CASE WHEN __m IS NOT NULL THEN list_transform(range($1), lambda __i: ((__m >> __i) & __m & 1) = 1) END", len(a))
	return function.FromElements(operand{Node: expr.Let("__m", t.agg("bit_or", t.events(a)), flags), Type: function.BoolType})
}

var funnelModes = []string{"default", "deduplication", "fixed", "increase"}

// funnel collects the events as a text, which each backend can begin, for the function of package duck.
func funnel(t *translator, a []operand) (operand, error) {
	window, mode, at := a[0], a[1], a[2]
	switch {
	case !window.Node.IsConstant() || !window.Null && !window.Class().Numeric():
		return operand{}, doriserr.New(doriserr.Analysis, "the window of window_funnel must be a constant number of seconds")
	case !mode.Null && !slices.Contains(funnelModes, function.LiteralText(mode)):
		return operand{}, doriserr.New(doriserr.Analysis, "the mode of window_funnel must be one of the constants %s", strings.Join(funnelModes, ", "))
	case !at.Null && at.Class() != function.DateClass:
		return operand{}, doriserr.New(doriserr.Analysis, "the third parameter of window_funnel must be a DATE, a DATETIME or a TIMESTAMPTZ: cast it")
	}
	event := expr.SQL("CASE WHEN $2 = 0 AND $1 IS NOT NULL THEN '' ELSE epoch_us(CAST($1 AS TIMESTAMP)) || ':' || $2 || ' ' END", at.Node, t.events(a[3:]))
	return function.Typed(function.IntType, "CAST(window_funnel(CAST($1 AS VARCHAR), $2, $3) AS INTEGER)",
		t.Bits(window), function.AsText(mode), t.agg("string_agg", event, expr.Quote(""))), nil
}
