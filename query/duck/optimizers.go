package duck

import (
	"cmp"
	"context"
	"runtime"
	"strings"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// fragileOptimizers may fail an assertion together. In DuckDB 2.0.1, join_elimination fails on the rewrite
// of a DISTINCT aggregate whose value a correlated subquery does not need.
const fragileOptimizers = cteOptimizers + ",join_elimination"

// linkerCorrectsSums says that sum_linux.cc is part of the program. A test changes it.
var linkerCorrectsSums = runtime.GOOS == "linux"

// disabledOptimizers returns the optimizers that are off for the whole life of an instance.
func (o Options) disabledOptimizers() string {
	switch {
	case o.small:
		return idleOptimizers // includes statistics_propagation
	case !linkerCorrectsSums:
		return "statistics_propagation" // the source of the wrong bounds that sum_linux.cc describes
	}
	return ""
}

// plan submits a statement. The caller destroys the result, also after an error.
func (c *conn) plan(sql string) (pending mapping.PendingResult, err error) {
	if c.rangeJoin {
		pending, err = c.planWithout(cteOptimizers, sql)
	} else {
		pending = submit(c.raw, sql)
	}
	if err != nil || pending.Ptr == nil || !strings.HasPrefix(mapping.PendingError(pending), "INTERNAL Error") {
		return pending, err
	}
	// The statement has not run yet, and a failure of the planner leaves the instance valid.
	mapping.DestroyPending(&pending)
	return c.planWithout(fragileOptimizers, sql)
}

// planWithout submits a statement with some optimizers off. DuckDB has one list of optimizers
// for a whole instance, so all statements that are planned meanwhile lose them too.
func (c *conn) planWithout(optimizers, sql string) (mapping.PendingResult, error) {
	err := c.in.countDisabled(optimizers, 1)
	pending := submit(c.raw, sql)
	return pending, cmp.Or(err, c.in.countDisabled(optimizers, -1))
}

// countDisabled changes a count of in.disabled by 1 or -1, even if it returns an error.
func (in *instance) countDisabled(optimizers string, change int) error {
	in.optimizersMu.Lock()
	defer in.optimizersMu.Unlock()
	in.disabled[optimizers] += change
	var lists []string
	for list, count := range in.disabled {
		if count > 0 {
			lists = append(lists, list)
		}
	}
	c, err := in.connect() // on the statement's own connection, SET would cancel the statement
	if err != nil {
		return err
	}
	defer c.close()
	return c.exec(context.Background(), "SET disabled_optimizers="+quoteString(strings.Join(lists, ",")))
}
