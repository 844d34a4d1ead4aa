package show

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/reports"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/prop"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
	"dorisgo/sql/eval"
)

func showDatabases(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Database"}}
	mine := s.user.Rights()
	for _, d := range meta.Read(s.Catalog, (*meta.State).Databases) {
		if mine.See(meta.Scope{DB: d.Name}) {
			r.Rows = append(r.Rows, []string{d.Name})
		}
	}
	r.Rows = append(r.Rows, []string{meta.InformationSchema})
	if s.lacksMySQL() {
		r.Rows = append(r.Rows, []string{priv.MySQLDatabase})
	}
	return r, nil
}

// lacksMySQL reports whether the database mysql, which clients expect, is only virtual. A dump of all databases creates it.
func (s *request) lacksMySQL() bool {
	db, _ := s.Catalog.Database(priv.MySQLDatabase) // a virtual one is never unknown
	return db == nil
}

// tablesOf are the tables and views that the user sees in the database that a SHOW names or the
// session has. Hidden tables are left out, or dumps would try to create them.
func (s *request) tablesOf(name string) (string, []*meta.Table, error) {
	name, tables, err := s.allTablesOf(name)
	return name, slices.DeleteFunc(tables, (*meta.Table).Hidden), err
}

func (s *request) allTablesOf(name string) (string, []*meta.Table, error) {
	name = cmp.Or(name, s.user.Vars.DB)
	db, err := s.Catalog.Database(name)
	if err != nil {
		return name, nil, err
	}
	if strings.EqualFold(name, meta.InformationSchema) {
		return meta.InformationSchema, schemaList(), nil
	}
	if db == nil {
		return name, nil, nil
	}
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Relations(db.ID) })
	mine := s.user.Rights()
	return name, slices.DeleteFunc(tables, func(t *meta.Table) bool { return !mine.See(meta.Scope{DB: name, Table: t.Name}) }), nil
}

func showTables(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	name, tables, err := s.tablesOf(st.DB)
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"Tables_in_" + name}}
	if st.Full {
		r.Columns = append(r.Columns, "Table_type", "Storage_format", "Inverted_index_storage_format")
	}
	for _, t := range tables {
		if st.Kind == ddl.ShowViews && t.View == nil {
			continue
		}
		kind, _, format := tableKind(name, t)
		row := []string{t.Name}
		if st.Full {
			row = append(row, kind, format, "")
		}
		r.Rows = append(r.Rows, row)
	}
	return r, nil
}

// tableKind is a table's type, engine and storage format, as lists of tables show them.
func tableKind(db string, t *meta.Table) (kind, engine, format string) {
	switch {
	case db == meta.InformationSchema:
		return "SYSTEM VIEW", "SYSTEM VIEW", ""
	case t.View != nil:
		return "VIEW", "View", ""
	}
	return "BASE TABLE", "Doris", "PARQUET"
}

func showTableStatus(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	db, tables, err := s.tablesOf(st.DB)
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"Name", "Engine", "Version", "Row_format", "Rows", "Avg_row_length", "Data_length", "Max_data_length", "Index_length",
		"Data_free", "Auto_increment", "Create_time", "Update_time", "Check_time", "Collation", "Checksum", "Create_options", "Comment"}}
	for _, t := range tables {
		row := []string{t.Name}
		// Behind the name and the type the columns are the same.
		for _, c := range s.tableRow(db, t, s.tableSize(t))[4:] {
			row = append(row, cellText(c))
		}
		r.Rows = append(r.Rows, row)
	}
	return r, nil
}

// reportLag is how far the backends' reports may trail the commits.
const reportLag = time.Minute

// tableSize is what backends have reported to this frontend. A new partition counts as empty until its
// first report, or a table would lose its size whenever it gets one.
func (s *Server) tableSize(t *meta.Table) tableSize {
	if len(t.Partitions) == 0 && !t.Partitioned() { // a view, or a table of information_schema
		return tableSize{}
	}
	var a reports.Size
	for _, p := range t.Partitions {
		size := s.Cluster.Reports.Size(p)
		a.Rows, a.Bytes = a.Rows+size.Rows, a.Bytes+size.Bytes
		if size.Unknown {
			var v meta.PartitionVersion
			s.Catalog.View(func(st *meta.State) { v, _ = st.PartitionVersion(p.ID) })
			if v.Visible > txn.FirstVersion && time.Since(time.UnixMilli(v.VisibleTimeMs)) > reportLag {
				return tableSize{}
			}
		}
	}
	return tableSize{rows: itoa(a.Rows), average: itoa(a.Bytes / max(a.Rows, 1)), bytes: itoa(a.Bytes)}
}

func showColumns(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, err := s.shownTable(st.Table)
	if err != nil {
		return nil, err
	}
	r := Columns(s.user, t, st.Full)
	if !st.Full && !t.MySQL { // Doris spells Null and Key otherwise here than in DESC
		for _, row := range r.Rows {
			row[2], row[3] = strings.ToUpper(row[2]), strings.ToUpper(yesNo(row[3] == "true"))
		}
	}
	return r, nil
}

// FieldList is the columns of a table in the current database, for completion in shells.
func (s *Server) FieldList(ctx context.Context, user *access.User, table string) (cols []result.Column, err error) {
	if err := user.CatchUp(ctx); err != nil {
		return nil, err
	}
	if err := user.Check("DESCRIBE", meta.Scope{DB: user.Vars.DB, Table: table}); err != nil {
		return nil, err
	}
	t, err := (&request{Server: s, user: user}).shownTable(ddl.TableName{Table: table})
	if err != nil {
		return nil, err
	}
	for _, c := range shownColumns(user, t) {
		cols = append(cols, result.Column{Name: c.Name, Type: c.Type, Schema: user.Vars.DB, Table: t.Name, NotNull: !c.Nullable})
	}
	return cols, nil
}

// shownColumns are the columns of a table that the session lists.
func shownColumns(user *access.User, t *meta.Table) []meta.Column {
	if user.Vars.Bool("show_hidden_columns") {
		return t.Columns
	}
	return t.Visible()
}

// Columns describes the columns of a table, as DESC or SHOW FULL COLUMNS does.
func Columns(user *access.User, t *meta.Table, full bool) *Result {
	r := &Result{Columns: []string{"Field", "Type", "Null", "Key", "Default", "Extra"}}
	if full {
		r.Columns = []string{"Field", "Type", "Collation", "Null", "Key", "Default", "Extra", "Privileges", "Comment"}
	}
	for i := range shownColumns(user, t) {
		c := &t.Columns[i]
		null, key, more := strings.ToUpper(yesNo(c.Nullable)), columnKey(t, c), columnExtra(c)
		switch {
		case t.MySQL:
		case !full:
			null, key, more = yesNo(c.Nullable), strconv.FormatBool(c.Key), extra(t, c)
		case c.Key:
			key = "YES"
		}
		row := []string{c.Name, c.TypeName(), null, key, defaultText(c), more}
		if full {
			row = append(slices.Insert(row, 2, cellText(measuresOf(c.Type).collation)), "", c.Comment)
		}
		r.Rows = append(r.Rows, row)
	}
	return r
}

// allColumns is the part of DESC t ALL that lists the table itself.
func allColumns(user *access.User, t *meta.Table) *Result {
	r := &Result{Columns: []string{"IndexName", "IndexKeysType", "Field", "Type", "InternalType", "Null", "Key", "Default", "Extra", "Visible", "DefineExpr", "WhereClause"}}
	for i, c := range Columns(user, t, false).Rows {
		r.Rows = append(r.Rows, slices.Concat([]string{"", ""}, c[:2], c[1:], []string{strconv.FormatBool(i < len(t.Visible())), "", ""}))
	}
	r.Rows[0][0] = t.Name
	r.Rows[0][1] = map[meta.KeysType]string{meta.DuplicateKeys: "DUP_KEYS", meta.UniqueKeys: "UNIQUE_KEYS", meta.AggregateKeys: "AGG_KEYS"}[t.Keys]
	return r
}

func extra(t *meta.Table, c *meta.Column) string {
	if (t.Keys == meta.DuplicateKeys || t.Keys == meta.UniqueKeys) && !c.Key {
		return strings.TrimSuffix("NONE,"+strings.ToUpper(columnExtra(c)), ",")
	}
	return strings.ToUpper(columnExtra(c))
}

func defaultText(c *meta.Column) string {
	if c.Default == nil {
		return result.Null
	}
	switch c.Default.Kind {
	case meta.DefaultLiteral:
		if c.Type.IsSet() {
			return ddl.EmptySetName(c.Type)
		}
		return c.Default.Text
	case meta.DefaultCurrentTimestamp:
		return ddl.CurrentTimestamp(c.Default.Scale)
	case meta.DefaultCurrentDate:
		return "CURRENT_DATE"
	}
	return result.Null
}

// Describe answers DESC t.
func (s *Server) Describe(user *access.User, st *ddl.Describe) (*Result, error) {
	t, err := (&request{Server: s, user: user}).shownTable(st.Name)
	if err != nil {
		return nil, err
	}
	r := Columns(user, t, false)
	if st.All && t.Buckets > 0 {
		r = allColumns(user, t)
		r.Rows = append(r.Rows, (&request{Server: s, user: user}).materializedColumns(cmp.Or(st.Name.DB, user.Vars.DB), t)...)
	}
	if st.Column != "" {
		r.Rows = slices.DeleteFunc(r.Rows, func(row []string) bool { return !eval.Like(st.Column, row[0]) })
		// Only MySQL has this form, and Perl's DBI compares Null with MySQL's "YES".
		for _, row := range r.Rows {
			row[2] = strings.ToUpper(row[2])
		}
	}
	return r, nil
}

func showCreateTable(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, err := s.shownTable(st.Table)
	if err != nil {
		return nil, err
	}
	if t.View != nil {
		return showCreateView(ctx, s, st)
	}
	if s.user.CheckSeesPartitions(cmp.Or(st.Table.DB, s.user.Vars.DB), t) != nil {
		t = new(*t)
		t.Partitions = nil
	}
	if t.AutoColumn() >= 0 && s.LastID != nil { // a copy must not give out the ids of deleted rows
		t = new(*t)
		t.AutoStart = min(s.LastID(ctx, t), t.MaxAutoID(), math.MaxInt64-1) + 1
	}
	return &Result{Columns: []string{"Table", "Create Table"}, Rows: [][]string{{t.Name, ddl.ShowCreate(t, prop.Show(t))}}}, nil
}

func showCreateDatabase(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	db, err := s.Catalog.Database(st.Name)
	if err != nil {
		return nil, err
	}
	text := ddl.CreateDatabaseText(cmp.Or(db, &meta.Database{Name: st.Name}), st.IfNotExists)
	return &Result{Columns: []string{"Database", "Create Database"}, Rows: [][]string{{st.Name, text}}}, nil
}

// cellText is a cell of information_schema as SHOW has it.
func cellText(c cell) string {
	if text, ok := c.(string); ok {
		return text
	}
	return result.Null
}

// shownTable is a table or view whose definition a statement shows.
func (s *request) shownTable(n ddl.TableName) (*meta.Table, error) {
	db, err := s.user.DatabaseOf(n)
	if err != nil {
		return nil, err
	}
	if t, _ := s.Catalog.Table(db, n.Table); t != nil {
		return s.retyped(db, t), nil
	}
	return s.user.TableOf(n)
}
