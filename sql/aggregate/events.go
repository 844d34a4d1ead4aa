package aggregate

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
)

// maxEvents bounds the conditions of retention, window_funnel and the functions of sequences.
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

// timeline collects the events as a text, which each backend can begin, for the functions of package duck.
func (t *translator) timeline(at operand, conds []operand) (*expr.Node, error) {
	if !at.Null && at.Class() != function.DateClass {
		return nil, doriserr.New(doriserr.Analysis, "the time of %s must be a DATE, a DATETIME or a TIMESTAMPTZ: cast it", t.call.Name)
	}
	event := expr.SQL("CASE WHEN $2 = 0 AND $1 IS NOT NULL THEN '' ELSE epoch_us(CAST($1 AS TIMESTAMP)) || ':' || $2 || ' ' END", at.Node, t.events(conds))
	return t.agg("string_agg", event, expr.Quote("")), nil
}

func funnel(t *translator, a []operand) (operand, error) {
	window, mode := a[0], a[1]
	switch {
	case !window.Node.IsConstant() || !window.Null && !window.Class().Numeric():
		return operand{}, doriserr.New(doriserr.Analysis, "the window of window_funnel must be a constant number of seconds")
	case !mode.Null && !slices.Contains(funnelModes, function.LiteralText(mode)):
		return operand{}, doriserr.New(doriserr.Analysis, "the mode of window_funnel must be one of the constants %s", strings.Join(funnelModes, ", "))
	}
	events, err := t.timeline(a[2], a[3:])
	return function.Typed(function.IntType, "CAST(window_funnel(CAST($1 AS VARCHAR), $2, $3) AS INTEGER)", t.Bits(window), function.AsText(mode), events), err
}

func sequenceMatch(t *translator, a []operand) (operand, error) {
	count, err := sequenceCount(t, a)
	return function.Typed(function.BoolType, "($1 > 0)", count.Node), err
}

// sequenceCount is the number of chains of events that match a pattern and do not overlap.
func sequenceCount(t *translator, a []operand) (operand, error) {
	steps := function.AsText(function.Null) // while a statement is prepared
	if !a[0].Null {
		text, err := stepsOf(function.LiteralText(a[0]), len(a)-2)
		if err != nil {
			return operand{}, doriserr.New(doriserr.Analysis, "the pattern of %s %v", t.call.Name, err)
		}
		steps = expr.Quote(text)
	}
	events, err := t.timeline(a[1], a[2:])
	return function.Typed(function.BigType, "CAST(sequence_count($1, $2) AS BIGINT)", steps, events), cmp.Or(err, t.NeedLevel(8, t.call.Name))
}

// patternStep matches an event, with what may come before it: any events, or a condition on the time.
var patternStep = regexp.MustCompile(`^(?:((?:\.\*)+)|\(\?t(<=|<|>=|>|==)([0-9]{1,12})\))?(?:\(\?([0-9]+)\)|\.)`)

// maxSteps bounds the passes over the events of a group.
const maxSteps = 100

// stepsOf translates a pattern for the engine's sequence_count.
func stepsOf(pattern string, conds int) (steps string, err error) {
	for strings.HasSuffix(pattern, ".*") {
		pattern = strings.TrimSuffix(pattern, ".*")
	}
	for n := 0; n == 0 || pattern != ""; n++ {
		m := patternStep.FindStringSubmatch(pattern)
		// Doris would measure a time beside .* from any event, which no user means.
		if m == nil || n == 0 && m[2] != "" || n == maxSteps {
			return "", fmt.Errorf("must be a constant such as '(?1).*(?2)(?t<=60)(?3)', with up to %d events. A time stands right between two events, and allows others between them", maxSteps)
		}
		pattern = pattern[len(m[0]):]
		mask := int64(1)<<conds - 1
		if m[4] != "" {
			cond, _ := strconv.Atoi(m[4]) // the greatest int if it is too long
			if cond < 1 || cond > conds {
				return "", fmt.Errorf("names condition %s, and the call has %d", m[4], conds)
			}
			mask = 1 << (cond - 1)
		}
		seconds, _ := strconv.ParseInt(m[3], 10, 64) // 0 for none
		d := seconds * 1e6
		gap := map[string][2]int64{"": {0, math.MaxInt64}, "<": {0, d - 1}, "<=": {0, d}, "==": {d, d}, ">=": {d, math.MaxInt64}, ">": {d + 1, math.MaxInt64}}[m[2]]
		reach := math.MaxInt32
		if m[1] == "" && m[2] == "" {
			reach = 1
		}
		steps += fmt.Sprintf("%d %d %d %d ", mask, reach, gap[0], gap[1])
	}
	return steps, nil
}
