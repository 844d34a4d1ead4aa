package show

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/inverted"
	"dorisgo/value"
)

// indexRows are the rows of SHOW INDEX: one for each column of each index.
func indexRows(t *meta.Table) (rows [][]string) {
	for _, x := range t.Indexes {
		nonUnique, kind, comment, properties := "1", "BTREE", "not built", ""
		switch x.Kind {
		case meta.ForeignKey, meta.Check:
			continue
		case meta.PrimaryKey:
			nonUnique, comment = "0", ""
		case meta.UniqueIndex:
			nonUnique, comment = "0", "not enforced"
		case meta.FulltextIndex:
			kind = "FULLTEXT"
		}
		if x.IsSearch() {
			kind, properties, _ = strings.Cut(x.Detail, " PROPERTIES")
			if inverted.WhyNotBuilt(t, &x) == "" {
				comment = ""
			}
		}
		for i, name := range x.Columns {
			nullable, null := "", result.Null
			if slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Name == name && c.Nullable }) {
				nullable = "YES"
			}
			rows = append(rows, []string{t.Name, nonUnique, x.Name, itoa(i + 1), name, "A", null, null, null, nullable, kind, comment, properties})
		}
	}
	return rows
}

func showIndex(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, err := s.shownTable(st.Table)
	if err != nil {
		return nil, err
	}
	return &Result{Rows: indexRows(t), Columns: []string{"Table", "Non_unique", "Key_name", "Seq_in_index", "Column_name", "Collation",
		"Cardinality", "Sub_part", "Packed", "Null", "Index_type", "Comment", "Properties"}}, nil
}

func (r *schemaReader) statistics(db string, t *meta.Table) {
	for _, x := range indexRows(t) {
		r.add(internal, db, x[0], x[1], db, x[2], x[3], x[4], x[5], nil, nil, nil, x[9], x[10], x[11], "")
	}
}

var constraintTypes = map[meta.IndexKind]string{
	meta.PrimaryKey: "PRIMARY KEY", meta.UniqueIndex: "UNIQUE", meta.ForeignKey: "FOREIGN KEY", meta.Check: "CHECK",
}

func (r *schemaReader) tableConstraints(db string, t *meta.Table) {
	for _, x := range t.Indexes {
		if kind := constraintTypes[x.Kind]; kind != "" {
			r.add(internal, db, x.Name, db, t.Name, kind)
		}
	}
}

func (r *schemaReader) checkConstraints(db string, t *meta.Table) {
	for _, x := range t.Indexes {
		if x.Kind == meta.Check {
			r.add(internal, db, x.Name, x.Detail)
		}
	}
}

func (r *schemaReader) keyColumnUsage(db string, t *meta.Table) {
	for _, x := range t.Indexes {
		if constraintTypes[x.Kind] == "" {
			continue
		}
		for i, name := range x.Columns {
			target := make([]cell, 4)
			if to := x.References; to != nil {
				target = []cell{itoa(i + 1), cmp.Or(to.DB, db), to.Table, to.Columns[i]}
			}
			r.add(append([]cell{internal, db, x.Name, internal, db, t.Name, name, itoa(i + 1)}, target...)...)
		}
	}
}

func (r *schemaReader) referentialConstraints(db string, t *meta.Table) {
	for _, x := range t.Indexes {
		if to := x.References; to != nil {
			r.add(internal, db, x.Name, internal, cmp.Or(to.DB, db), "PRIMARY", "NONE", cmp.Or(to.OnUpdate, "RESTRICT"), cmp.Or(to.OnDelete, "RESTRICT"), t.Name, to.Table)
		}
	}
}

// columnKey is COLUMN_KEY: MySQL's mark in a table of its spelling, else Doris'.
func columnKey(t *meta.Table, c *meta.Column) (mark string) {
	switch {
	case c.Key && t.MySQL && t.Keys == meta.UniqueKeys:
		return "PRI"
	case c.Key:
		return keysMark(t.Keys)
	}
	for _, x := range t.Indexes {
		switch {
		case x.IsSearch() || len(x.Columns) == 0 || x.Columns[0] != c.Name:
		case x.Kind == meta.UniqueIndex && len(x.Columns) == 1:
			return "UNI"
		default:
			mark = "MUL"
		}
	}
	return mark
}

// columnExtra is EXTRA as MySQL has it, or the column's aggregation.
func columnExtra(c *meta.Column) string {
	switch {
	case c.Aggregation != value.NoAggregation:
		return c.Aggregation.String()
	case c.AutoIncrement:
		return "auto_increment"
	case c.OnUpdate:
		return "on update " + ddl.CurrentTimestamp(c.Type.Scale)
	}
	return ""
}

// declaredMeasures describes a column by the type that it was declared with, so that an
// ORM finds nothing to migrate.
func declaredMeasures(t *meta.Table, c *meta.Column) measures {
	m := measuresOf(c.Type)
	if c.Declared == "" && !(t.MySQL && c.Type.Kind == value.String) {
		return m
	}
	m.columnType = c.TypeName()
	name, params, _ := strings.Cut(strings.TrimSuffix(m.columnType, " unsigned"), "(")
	m.dataType = name
	if n, err := strconv.Atoi(strings.TrimSuffix(params, ")")); err == nil && c.Type.IsVar() {
		m.length, m.size = itoa(n), itoa(n)
	}
	return m
}
