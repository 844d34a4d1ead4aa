package show

import (
	"context"
	"slices"
	"strconv"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
)

// showAlterRollup lists materialized views as jobs. Each is finished, since a view is exact from the start.
func showAlterRollup(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	db, tables, err := s.tablesOf(st.DB)
	r := &Result{Columns: []string{"JobId", "TableName", "CreateTime", "FinishTime", "BaseIndexName", "RollupIndexName", "RollupId", "TransactionId", "State", "Msg", "Progress", "Timeout"}}
	for _, t := range tables {
		for _, v := range t.Views {
			if !s.user.Sees(db, v.Name) {
				continue
			}
			at := s.localTime(v.CreatedMs)
			r.Rows = append(r.Rows, []string{itoa(v.ID), t.Name, at, at, t.Name, v.Name, itoa(v.ID), "-1", "FINISHED", "", result.Null, itoa(lightChangeMs / 1000)})
		}
	}
	return r, err
}

// createMaterialized is SHOW CREATE MATERIALIZED VIEW. With ON it has the columns of Doris' synchronous views.
func createMaterialized(v *meta.Table, on string) (*Result, error) {
	if err := ddl.CheckMaterialized(v, v.Name, on); err != nil {
		return nil, err
	}
	if on != "" {
		return &Result{Columns: []string{"TableName", "ViewName", "CreateStmt"}, Rows: [][]string{{on, v.Name, ddl.CreateViewText(v)}}}, nil
	}
	return &Result{Columns: []string{"Materialized View", "Create Materialized View"}, Rows: [][]string{{v.Name, ddl.CreateViewText(v)}}}, nil
}

// materializedColumns are the rows that DESC t ALL has for the views whose queries the user may see.
func (s *request) materializedColumns(db string, t *meta.Table) (rows [][]string) {
	for _, v := range t.MaterializedViews() {
		query, _, err := syntax.ParseMaterialized(v.View.Query)
		if err != nil || s.maySeeQuery(db, v) != nil {
			continue
		}
		v = s.retyped(db, v)
		index, where := []string{v.Name, "AGG_KEYS"}, ""
		if query.Where != nil {
			where = query.Where.Source().Text
		}
		for i, it := range query.Items {
			c, key := &v.Columns[i], strconv.FormatBool(!syntax.Contains(it.Expr, func(c *syntax.Call) bool { return aggregate.Is(c.Name) }))
			rows = append(rows, slices.Concat(index, []string{c.Name, c.TypeName(), c.TypeName(), "Yes", key, result.Null, "", "true", it.Text, where}))
			index, where = []string{"", ""}, ""
		}
	}
	return rows
}
