package duck

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
)

// DuckDB has a fast operator for a join by two inequalities, but stops using it at the first materialized
// CTE of a plan. The join then takes quadratic time. This file keeps all CTEs out of such plans.

// rangeJoinHint begins a statement that has a range join. sql/logical writes it.
const rangeJoinHint = "/*+ RANGE_JOIN */ "

// cteOptimizers add CTEs to a plan.
const cteOptimizers = "common_subplan,distinct_aggregate_rewrite,grouping_sets"

var (
	outerJoin = regexp.MustCompile(` (LEFT|RIGHT|FULL) JOIN `)
	// stackedFilter matches a filter on a subquery, a view or a CTE, which may have filters of its own.
	stackedFilter = regexp.MustCompile(`"__d\d+" WHERE `)
	// readsAllRows matches the statements that a LIMIT cannot end early.
	readsAllRows = regexp.MustCompile(` (ORDER|GROUP) BY |(^|\) )SELECT (\w*\()*(count|sum|avg|min|max)\(`)
)

// setJoinThresholds keeps the engine from choosing a quadratic join by too low an estimate.
func (c *conn) setJoinThresholds(ctx context.Context, sql string, sizes []int64) error {
	const nestedLoopDefault = 5
	rows := mergeJoinThreshold(sql, sizes)
	err := c.exec(ctx, fmt.Sprint("SET SESSION merge_join_threshold=", rows))
	if err != nil || rows >= nestedLoopDefault {
		return err
	}
	return c.exec(ctx, fmt.Sprint("SET SESSION nested_loop_join_threshold=", rows))
}

// mergeJoinThreshold returns the estimated rows below which a side gets the quadratic merge join.
// sizes has the rows of each of the statement's relations.
func mergeJoinThreshold(sql string, sizes []int64) int64 {
	const engineDefault, breakEven = 1000, 200
	switch {
	case strings.Contains(sql, " LIMIT ") && !readsAllRows.MatchString(sql):
		return engineDefault // the merge join gives its first rows without reading all
	case !outerJoin.MatchString(sql):
		return breakEven
	}
	// Below an outer join, DuckDB 2.0.1 applies each filter's selectivity of a fifth twice. This makes up
	// for two filters, but a relation that really is small keeps its merge join.
	threshold := int64(engineDefault / 5 / 5)
	if stackedFilter.MatchString(sql) {
		threshold = 0 // four filters reduce the estimate of 100,000 rows to one
	}
	for _, rows := range sizes {
		if rows < breakEven {
			threshold = max(threshold, rows+1)
		}
	}
	return threshold
}

// countRows sets rows to the size of the relation. Streamed rows count as they are read.
func (in *TableInput) countRows(rows *int64) {
	*rows = in.fedRows()
	for _, f := range in.Files {
		*rows += f.RowsRead()
	}
	for _, r := range in.Runs {
		*rows += r.File.Rows
	}
	if stream := in.Rows; stream != nil {
		in.Rows = func(yield func(*block.Block, error) bool) {
			stream(func(b *block.Block, err error) bool {
				if err == nil {
					*rows += int64(b.Rows())
				}
				return yield(b, err)
			})
		}
	}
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
	defer mapping.DestroyResult(&res)
	// The statement commits once its result has been read to the end.
	for rows := (&Rows{conn: c, res: res, ctx: ctx}); ; {
		chunk, err := rows.fetch(ctx)
		if err != nil || chunk.Ptr == nil {
			return err
		}
		mapping.DestroyDataChunk(&chunk)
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
