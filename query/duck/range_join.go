package duck

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// DuckDB has a fast operator for a join by two inequalities, but stops using it at the first materialized
// CTE of a plan. The join then takes quadratic time. This file keeps all CTEs out of such plans.

// rangeJoinHint begins a statement that has a range join. sql/logical writes it.
const rangeJoinHint = "/*+ RANGE_JOIN */ "

// cteOptimizers add CTEs to a plan.
const cteOptimizers = "common_subplan,distinct_aggregate_rewrite,grouping_sets"

// preferInequalityJoin lowers the estimated rows below which a side gets the quadratic merge join. The default
// is 1,000, but DuckDB 2.0.1 applies a filter's selectivity of a fifth twice below an outer join.
const preferInequalityJoin = "SET SESSION merge_join_threshold=200"

// mayStopEarly reports whether a statement may need only the first rows of a join. The merge join gives those without reading all.
func mayStopEarly(sql string) bool {
	return strings.Contains(sql, " LIMIT ") && !strings.Contains(sql, " ORDER BY ") && !strings.Contains(sql, " GROUP BY ")
}

// rangePlanners counts the statements with range joins that an instance is planning. DuckDB has one
// list of optimizers for a whole instance, so other statements lose the cteOptimizers during that time too.
type rangePlanners struct {
	mu    sync.Mutex
	count int
}

// countRangePlanner changes that count by 1 or -1, even if it returns an error.
func (in *instance) countRangePlanner(change int) error {
	p := &in.rangePlanners
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count += change
	disabled := ""
	if p.count > 0 {
		disabled = cteOptimizers
	}
	c, err := in.connect() // on the statement's own connection, SET would cancel the statement
	if err != nil {
		return err
	}
	defer c.close()
	return c.exec(context.Background(), "SET disabled_optimizers="+quoteString(disabled))
}

// plan submits a statement. The caller destroys the result, also after an error.
func (c *conn) plan(sql string) (mapping.PendingResult, error) {
	if !c.rangeJoin {
		return submit(c.raw, sql), nil
	}
	err := c.in.countRangePlanner(1)
	pending := submit(c.raw, sql)
	return pending, cmp.Or(err, c.in.countRangePlanner(-1))
}

// leadingCTE matches the next CTE of a statement's WITH, up to the parenthesis of its query.
var leadingCTE = regexp.MustCompile(`^(?:WITH|,) ("\w+") AS (NOT MATERIALIZED )?\(`)

// detachCTEs makes TEMP tables and views of the CTEs that a statement begins with, and returns the rest of the statement.
func (c *conn) detachCTEs(ctx context.Context, sql string) (string, error) {
	for rest := sql; ; {
		head := leadingCTE.FindStringSubmatch(rest)
		if head == nil {
			return rest, nil
		}
		kind := "TABLE"
		if head[2] != "" {
			kind = "VIEW"
		}
		query, after := cutAtClosing(rest[len(head[0]):])
		err := c.define(ctx, "CREATE TEMP "+kind+" "+head[1]+" AS "+query)
		if _, ofEngine := errors.AsType[*engineError](err); ofEngine && !invalidates(err) {
			// The statement may never need the value that failed, or room for all rows at once.
			return sql, nil
		}
		if err != nil {
			return "", err
		}
		rest = after
	}
}

// define runs a CREATE … AS. Unlike exec, it plans and schedules the statement as a query.
func (c *conn) define(ctx context.Context, sql string) error {
	res, err := c.queryWithAnyKeys(ctx, sql)
	if err != nil {
		return err
	}
	defer destroy(&res)
	// The statement commits once its result has been read to the end.
	for rows := (&Rows{conn: c, res: res, ctx: ctx}); ; {
		chunk, err := rows.fetch(ctx)
		if err != nil || chunk.Ptr == nil {
			return err
		}
		destroyChunk(&chunk)
	}
}

// cutAtClosing cuts SQL around the first closing parenthesis that has no opening one.
func cutAtClosing(sql string) (before, after string) {
	depth := 0
	for i := 0; i < len(sql); i++ {
		switch sql[i] {
		case '\'', '"':
			i += 1 + strings.IndexByte(sql[i+1:], sql[i])
		case '(':
			depth++
		case ')':
			if depth == 0 {
				return sql[:i], sql[i+1:]
			}
			depth--
		}
	}
	return sql, ""
}
