package duck

/*
#include <stdbool.h>

bool dorisgo_is_planning(void);
*/
import "C"

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// DuckDB 2 refuses volatile calls in the PARTITION BY and ORDER BY of a window, which frontends of any release
// may send. Such a statement runs with substitutes that do the same, but are not declared volatile.

// drawnInPlanner is our own error, of which only the text passes through DuckDB.
const drawnInPlanner = "a random value cannot be a constant"

// late_zero ignores its argument. It fails in the planner, which then leaves the expression around the call to the execution.
func lateZero(c call) {
	if C.dorisgo_is_planning() {
		c.fail(drawnInPlanner)
		return
	}
	clear(unsafe.Slice((*int64)(mapping.VectorGetData(c.output)), c.rows))
}

func stableError(c call) {
	out := writable(c.output)
	messages := c.arg(0)
	for i := range c.rows {
		if !messages.null(i) {
			c.fail(mapping.StringTData(at[mapping.StringT](messages.data, i)))
			return
		}
		out.setNull(i)
	}
}

// queryWithAnyKeys is query for a statement whose windows may have volatile keys.
func (c *conn) queryWithAnyKeys(ctx context.Context, sql string) (mapping.Result, error) {
	res, err := c.query(ctx, sql)
	if !isOfClass(err, "Binder") || !hasVolatileKeys(sql) {
		return res, err
	}
	operands := rowOperands(sql)
	res, err = c.query(ctx, withStableKeys(sql, func(query int) string { return operands[query] }))
	if isOfClass(err, "Binder") { // a SELECT of one row has no such operand
		res, err = c.query(ctx, withStableKeys(sql, func(int) string { return "0" }))
	}
	if err != nil && strings.Contains(err.Error(), drawnInPlanner) { // last, since windows with subqueries share no draws
		return c.query(ctx, withStableKeys(sql, func(int) string { return "(SELECT 0)" }))
	}
	return res, err
}

// volatileCalls are the windowTokens that DuckDB refuses in a key.
var volatileCalls = []string{"random()", "uuid()", "seeded_random(", "error("}

func hasVolatileKeys(sql string) (found bool) {
	replaceTokens(sql, func(token string, at place) string {
		found = found || at.inWindow && slices.Contains(volatileCalls, token)
		return token
	})
	return found
}

// windowTokens matches quoted texts and names, parentheses, and the words that the substitution depends on.
var windowTokens = regexp.MustCompile(`'[^']*'|"[^"]*"|\b(?:SELECT |OVER \(|(?:GROUP|PARTITION) BY |random\(\)|uuid\(\)|seeded_random\(|error\()|[()]`)

// place is where a token stands in a statement.
type place struct {
	query    int // the number of the SELECT
	inWindow bool
}

// replaceTokens replaces each of the windowTokens by what f returns.
func replaceTokens(sql string, f func(token string, at place) string) string {
	open, queries := []place{{}}, 0 // a place for each open parenthesis
	return windowTokens.ReplaceAllStringFunc(sql, func(token string) string {
		at := &open[len(open)-1]
		switch {
		case token == "SELECT ":
			queries++
			at.query = queries
		case token == "OVER (":
			open = append(open, place{query: at.query, inWindow: true})
		case strings.HasSuffix(token, "("):
			open = append(open, *at)
		case token == ")" && len(open) > 1:
			open = open[:len(open)-1]
		}
		return f(token, open[len(open)-1])
	})
}

// rowOperands has for each SELECT an expression that the planner takes for no constant.
func rowOperands(sql string) map[int]string {
	operands := map[int]string{}
	replaceTokens(sql, func(token string, at place) string {
		switch token {
		case "SELECT ":
			operands[at.query] = "#1" // the first column of FROM
		case "GROUP BY ":
			operands[at.query] = "count(*)"
		}
		return token
	})
	return operands
}

// withStableKeys replaces the volatile calls within each OVER (…). Equal windows of one SELECT share their draws.
// operandOf returns the argument of late_zero for a SELECT.
func withStableKeys(sql string, operandOf func(query int) string) string {
	seed, draws := rand.Int64N(1<<62), int64(0)
	return replaceTokens(sql, func(token string, at place) string {
		if !at.inWindow {
			return token
		}
		// COALESCE returns no constant vector, so the call is made for each row.
		unseeded := "stable_random(COALESCE(late_zero(" + operandOf(at.query) + "), 0) + "
		draw := func() string {
			draws++
			return fmt.Sprintf("%s%d)", unseeded, seed+int64(at.query)<<32+draws)
		}
		switch token {
		case "OVER (":
			draws = 0
		case "PARTITION BY ":
			// The subquery keeps the window from becoming a self-join, whose two sides would draw different partitions.
			return token + "CASE WHEN false THEN (SELECT count(*) FROM range(1)) ELSE 0 END, "
		case "error(":
			return "stable_error("
		case "seeded_random(":
			return unseeded
		case "random()":
			return draw()
		case "uuid()":
			return "CAST(md5(CAST(" + draw() + " AS VARCHAR)) AS UUID)"
		}
		return token
	})
}
