package ddl

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// CreateTableLike is CREATE TABLE name LIKE source.
type CreateTableLike struct {
	Name, Source TableName
	IfNotExists  bool
}

// CreateTableAs is CREATE TABLE name [(names or definitions)] [clauses] [AS] query.
type CreateTableAs struct {
	// Table has only the columns that the statement defines: see Define.
	Table *CreateTable
	// Names replace those of the query's columns, unless nil.
	Names []string
	Query string
}

func (p *parser) createTableLike(t *CreateTable) Statement {
	s := &CreateTableLike{Name: t.Name, IfNotExists: t.IfNotExists, Source: p.table()}
	if p.Accept("WITH", "ROLLUP") && p.IsSign('(') { // no table has any
		p.names()
	}
	return s
}

func (p *parser) createTableAs(t *CreateTable, names []string) Statement {
	if !p.atQuery() && !p.IsWord("VALUES") {
		p.Wrong(p.Peek(), "a query")
	}
	return &CreateTableAs{Table: t, Names: names, Query: p.rest()}
}

// atQuery reports whether a query comes next, in parentheses or not.
func (p *parser) atQuery() bool {
	ahead := *p
	for ahead.AcceptSign('(') {
	}
	return ahead.IsWord("SELECT", "WITH")
}

// atNames reports whether the next parenthesis opens a list of names without types.
func (p *parser) atNames() bool {
	ahead := *p
	ahead.Next()
	ahead.Next()
	return ahead.IsSign(',') || ahead.IsSign(')')
}

// QueryColumn is a column of a query's result.
type QueryColumn struct {
	Name string
	Type value.Type
	// Computed is false for a table's column that passes unchanged.
	Computed bool
}

// queryTableBuckets is Doris' number of buckets for CREATE TABLE AS SELECT.
const queryTableBuckets = 10

// Define returns the plain CREATE TABLE for a query with the given columns. As in MySQL, these
// come last, and a definition replaces the type of the query's column of that name.
func (c *CreateTableAs) Define(cols []QueryColumn) (*CreateTable, error) {
	if c.Names != nil && len(c.Names) != len(cols) {
		return nil, doriserr.New(doriserr.ColumnCount, "the table has %d column names and the query %d columns", len(c.Names), len(cols))
	}
	t, defined := *c.Table, c.Table.Columns
	t.Columns = slices.DeleteFunc(slices.Clone(defined), func(d ColumnDef) bool {
		return slices.ContainsFunc(cols, func(col QueryColumn) bool { return strings.EqualFold(col.Name, d.Name) })
	})
	for i, col := range cols {
		if c.Names != nil {
			col.Name = c.Names[i]
		} else if checkColumnName(col.Name) != nil { // the text of an expression
			col.Name = "__" + strconv.Itoa(i)
		}
		if at := slices.IndexFunc(defined, func(d ColumnDef) bool { return strings.EqualFold(d.Name, col.Name) }); at >= 0 {
			t.Columns = append(t.Columns, defined[at])
			continue
		}
		typ := col.storedType(i == 0 || t.placesBy(col.Name))
		t.Columns = append(t.Columns, nullableColumn(col.Name, typ))
		if by := t.Partition; by != nil && by.Unit != "" && strings.EqualFold(by.Columns[0], col.Name) {
			t.Columns[len(t.Columns)-1].Nullable = false
		}
		if i == 0 && len(defined) == 0 {
			t.defaultLayout(&meta.Column{Name: col.Name, Type: typ})
		}
	}
	return &t, nil
}

// placesBy reports whether rows are sorted or distributed by a column.
func (c *CreateTable) placesBy(column string) bool {
	same := func(name string) bool { return strings.EqualFold(name, column) }
	return slices.ContainsFunc(c.KeyColumns, same) || c.Distribution != nil && slices.ContainsFunc(c.Distribution.Columns, same) ||
		c.Partition != nil && slices.ContainsFunc(c.Partition.Columns, same) || c.primaryKey() != nil && slices.ContainsFunc(c.primaryKey().Columns, same)
}

// defaultLayout hashes by the first column. If its type rules that out, the table is
// distributed at random and has no key.
func (c *CreateTable) defaultLayout(first *meta.Column) {
	if c.Distribution != nil {
		return
	}
	c.Distribution = &Distribution{Buckets: queryTableBuckets}
	if keyTypeError(first) == nil {
		c.Distribution.Columns = []string{first.Name}
	}
}

// storedType is the type of the column in the new table. A key cannot be a STRING, and
// the length of a computed text is only a guess. A sum of BIGINTs has room for more digits than a column.
func (c *QueryColumn) storedType(key bool) value.Type {
	t := c.Type
	t.Precision = min(t.Precision, value.MaxDecimalPrecision)
	sized := t.Kind == value.Char || t.Kind == value.VarChar
	if t.Kind == value.String && key || sized && (c.Computed || t.Length == 0) {
		return value.Type{Kind: value.VarChar, Length: value.MaxVarCharLength}
	}
	return t
}

func nullableColumn(name string, t value.Type) ColumnDef {
	c := ColumnDef{Name: name, TypeName: t.Name(), Nullable: true, LocalZone: t.HasLocalZone()}
	switch t.Kind {
	case value.Array, value.Map, value.Struct:
		c.Nested = t.String()
	case value.Decimal:
		c.TypeParams = []int{int(t.Precision), int(t.Scale)}
	case value.DateTime, value.Time:
		c.TypeParams = []int{int(t.Scale)}
	case value.Char, value.VarChar:
		c.TypeParams = []int{int(t.Length)}
	}
	return c
}
