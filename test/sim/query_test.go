package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

// scanTime is how long a tablet takes to read, so that commits come between a query's plan and its end.
const scanTime = 200 * time.Millisecond

// answerQuery stands in for DuckDB in the queries of writes to drawn tables.
func (c *cluster) answerQuery(ctx context.Context, r *bepb.QueryRequest, send func(*bepb.QueryChunk) error) (bool, error) {
	columns := schema.FromPB(r.ResultTypes)
	sql := strings.ToLower(allSQL(r))
	counts := len(columns) == 1 && (strings.Contains(sql, "count") || strings.Contains(sql, "__doris_rows__"))
	if !counts && !slices.ContainsFunc(columns, func(c value.Column) bool { return c.Type.Kind == value.Date }) {
		return false, nil
	}
	return true, c.selectRows(ctx, r, columns, counts, send)
}

func allSQL(r *bepb.QueryRequest) string {
	sql := r.Sql
	for _, table := range r.Tables {
		for _, part := range table.Parts {
			sql += allSQL(part.Query)
		}
	}
	return sql
}

// isOneOf is a condition that no predicate can stand for, and that selectRows knows.
func isOneOf(keys []key) string {
	var names []string
	for _, k := range keys {
		names = append(names, nameInSQL(k))
	}
	return "concat('key ', k, ' of ', day) IN (" + strings.Join(names, ", ") + ")"
}

func nameInSQL(k key) string { return fmt.Sprintf("'key %d of %s'", k.k, k.day) }

// selectRows knows SELECT * and SELECT count(*) of one table, with ranges of columns and isOneOf as the condition.
// It reads the replicas and versions that the frontend has planned.
func (c *cluster) selectRows(ctx context.Context, r *bepb.QueryRequest, columns []value.Column, counts bool, send func(*bepb.QueryChunk) error) error {
	if counts {
		columns[0].Type = value.Type{Kind: value.BigInt}
	}
	result, found := block.New(value.Types(columns)), int64(0)
	sql := allSQL(r)
	chooses, negated := strings.Contains(sql, "'key "), strings.Contains(sql, "IS NOT TRUE")
	err := c.scan(ctx, r, func(rows *block.Block, i int) {
		if chooses && strings.Contains(sql, nameInSQL(key{day(rows.Col(0).Int64(i)), rows.Col(1).Int64(i)})) == negated {
			return
		}
		found++
		switch {
		case counts:
		case chooses && !negated && found == 1 && rows.Col(1).Int64(i)%2 == 0:
			// A DELETE learns only the day of this row, so it has to store the other rows of that day again.
			result.Col(0).AppendFrom(rows.Col(0), i)
			for column := range len(columns) - 1 {
				result.Col(column + 1).AppendNull()
			}
			result.EndRow()
		default:
			for column := range columns { // a DELETE asks once more for those that its condition names, which are the first
				result.Col(column).AppendFrom(rows.Col(column%rows.NumCols()), i)
			}
			result.EndRow()
		}
	})
	if err != nil {
		return doriserr.New(doriserr.Internal, "cannot read a tablet: %s", err)
	}
	if counts {
		result.Col(0).AppendInt64(found)
		result.EndRow()
	}
	if err := send(&bepb.QueryChunk{Columns: schema.ToPB(columns)}); err != nil {
		return err
	}
	return send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, result)})
}

// scan calls take for each row that a request or one of its parts reads.
func (c *cluster) scan(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block, int)) error {
	table := r.Tables[0]
	for _, part := range table.Parts {
		if err := c.scan(ctx, part.Query, take); err != nil {
			return err
		}
	}
	for _, tablet := range table.Tablets {
		if err := c.scanTablet(ctx, table, tablet, take); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) scanTablet(ctx context.Context, table *bepb.QueryTable, t *bepb.ScanTablet, take func(*block.Block, int)) (err error) {
	// The engine may be another backend's, whose stop does not wait for this scan. So no time passes while it is in use.
	retry.Sleep(ctx, scanTime)
	backend := c.running(t.BackendId)
	if backend == nil {
		return errors.New("its backend does not run")
	}
	s, err := backend.Engine.Snapshot(ctx, t.PartitionId, t.TabletId, t.Version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	columns := schema.FromPB(table.Columns)
	domains := schema.DomainFromPB(table.Domains, columns)
	keys := schema.FromPB(table.Keys)
	columns = append(columns, keys[min(len(columns), len(keys)):]...) // a count may test only the first keys, but folds by all
	for rows, err := range s.Contents(ctx, columns, s.Version) {      // without the deletes
		if err != nil {
			return err
		}
		for i := range rows.Rows() {
			matches := true
			for column, set := range domains {
				if c := rows.Col(column); c.IsNull(i) {
					matches = matches && set.Null
				} else {
					matches = matches && set.Overlaps(c.Raw(i), c.Raw(i))
				}
			}
			if matches {
				take(rows, i)
			}
		}
	}
	return nil
}
