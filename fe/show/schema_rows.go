package show

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/result"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// schemaReader makes the rows of one mention of a table of information_schema.
type schemaReader struct {
	ctx       context.Context
	s         *request
	databases schemaCatalog
	rights    priv.Rights
	// needsSizes says that the query looks at a column with the size of a table.
	needsSizes bool
	// add takes a row, with a cell for each column. It drops those after the query has stopped reading.
	add     func(...cell)
	stopped bool
}

// schemaCatalog is what the user sees, the same for all tables of a query.
type schemaCatalog []shownDatabase

type shownDatabase struct {
	name   string
	tables []*meta.Table
}

// visible are the databases and tables that the user sees.
func (s *request) visible() (c schemaCatalog) {
	mine := s.user.Rights()
	s.Catalog.View(func(st *meta.State) {
		tables := map[int64][]*meta.Table{}
		for _, t := range st.Relations(0) {
			if !t.Hidden() { // see tablesOf
				tables[t.DBID] = append(tables[t.DBID], t)
			}
		}
		for _, d := range st.Databases() {
			if mine.See(meta.Scope{DB: d.Name}) {
				c = append(c, shownDatabase{d.Name, tables[d.ID]})
			}
		}
	})
	for i := range c {
		d := &c[i]
		d.tables = slices.DeleteFunc(d.tables, func(t *meta.Table) bool { return !mine.See(meta.Scope{DB: d.name, Table: t.Name}) })
	}
	c = append(c, shownDatabase{meta.InformationSchema, schemaList()})
	if s.lacksMySQL() {
		c = append(c, shownDatabase{name: priv.MySQLDatabase})
	}
	return c
}

// restrict leaves out what a query does not ask for: many ask for one table.
func (c schemaCatalog) restrict(wanted map[string]string) (out schemaCatalog) {
	db, oneDB := wanted["TABLE_SCHEMA"]
	table, oneTable := wanted["TABLE_NAME"]
	if !oneDB && !oneTable {
		return c
	}
	for _, d := range c {
		if oneDB && d.name != db {
			continue
		}
		if oneTable {
			d.tables = slices.DeleteFunc(slices.Clone(d.tables), func(t *meta.Table) bool { return t.Name != table })
		}
		out = append(out, d)
	}
	return out
}

// cell is a value in information_schema: a string, or nil for NULL.
type cell any

// Cells that many rows have.
const (
	internal  = "internal" // the catalog, as Doris calls it
	charset   = session.Charset
	collation = session.Collation
)

// cellOf is NULL for the text that stands for it.
func cellOf(text, null string) cell {
	if text == null {
		return nil
	}
	return text
}

func yesOrNo(b bool) cell { return strings.ToUpper(yesNo(b)) }

// fromShow takes the rows from a SHOW, whose columns at are those of the table.
func fromShow(kind ddl.ShowKind, at ...int) func(*schemaReader) error {
	return fromShowOf(&ddl.Show{Kind: kind}, at...)
}

func fromShowOf(st *ddl.Show, at ...int) func(*schemaReader) error {
	return func(r *schemaReader) error {
		list, err := forms[st.Kind].show(r.ctx, r.s, st)
		if err != nil {
			return err
		}
		cells := make([]cell, len(at))
		for _, row := range list.Rows {
			for i, k := range at {
				cells[i] = row[k]
			}
			r.add(cells...)
		}
		return nil
	}
}

// perTable makes a table of information_schema from the rows about each visible table and view.
func perTable(rows func(r *schemaReader, db string, t *meta.Table)) func(*schemaReader) error {
	return func(r *schemaReader) error {
		for _, d := range r.databases {
			for i := 0; i < len(d.tables) && !r.stopped; i++ {
				rows(r, d.name, d.tables[i])
			}
		}
		return nil
	}
}

func (r *schemaReader) schemata() error {
	for _, d := range r.databases {
		r.add(internal, d.name, charset, collation, nil, "NO")
	}
	return nil
}

func (r *schemaReader) tables() error {
	for _, d := range r.databases {
		sizes, err := r.sizes(d)
		if err != nil || r.stopped {
			return err
		}
		for _, t := range d.tables {
			r.add(r.s.tableRow(d.name, t, sizes(t))...)
		}
	}
	return nil
}

// tableRow is a table's row in information_schema.tables, and most of it that of SHOW
// TABLE STATUS.
func (s *request) tableRow(db string, t *meta.Table, size tableSize) []cell {
	kind, engine, _ := tableKind(db, t)
	var options, none cell
	if t.Buckets > 0 {
		options = "buckets=" + itoa(t.Buckets) + " replication_num=" + itoa(t.Props.ReplicationNum)
		none = "0" // DATA_LENGTH includes the indexes, and tools add INDEX_LENGTH and DATA_FREE to it
	}
	return []cell{internal, db, t.Name, kind, engine, nil, nil,
		cellOf(size.rows, ""), cellOf(size.average, ""), cellOf(size.bytes, ""), nil, none, none, nil,
		cellOf(s.localTime(t.CreatedMs), result.Null), s.changed(t), nil, collation, nil, options, t.Comment}
}

// changed is when rows became visible in a table for the last time.
func (s *request) changed(t *meta.Table) cell {
	var last int64
	s.Catalog.View(func(st *meta.State) {
		for _, p := range t.Partitions {
			v, _ := st.PartitionVersion(p.ID)
			last = max(last, v.VisibleTimeMs)
		}
	})
	return cellOf(s.localTime(last), result.Null)
}

// tableSize is the number of a table's rows, their average length and the bytes of all
// replicas, empty as long as nothing is known.
type tableSize struct{ rows, average, bytes string }

// sizes gives the sizes of a database's tables. Backends report them to the leader, which
// is asked if this frontend does not lead and they are wanted.
func (r *schemaReader) sizes(d shownDatabase) (func(*meta.Table) tableSize, error) {
	if !r.needsSizes || d.name == meta.InformationSchema || len(d.tables) == 0 {
		return func(*meta.Table) tableSize { return tableSize{} }, nil
	}
	if !r.s.Cluster.Follows() {
		return r.s.tableSize, nil
	}
	list, err := r.s.askLeader(r.ctx, "SHOW TABLE STATUS FROM "+string(token.AppendName(nil, d.name)))
	if err != nil && !doriserr.Is(err, doriserr.NotLeader) {
		return nil, err
	}
	if err != nil {
		r.s.user.Warn(withoutLeader)
		list = &Result{}
	}
	byName := map[string]tableSize{}
	for _, row := range list.Rows {
		byName[row[0]] = tableSize{row[4], row[5], row[6]}
	}
	return func(t *meta.Table) tableSize { return byName[t.Name] }, nil
}

// partitionSizes is sizes for the partitions of a table, by name. The leader rounds the bytes.
func (r *schemaReader) partitionSizes(db string, t *meta.Table) (map[string]tableSize, error) {
	list, err := showPartitions(r.ctx, r.s, &ddl.Show{Table: ddl.TableName{DB: db, Table: t.Name}})
	if r.s.Cluster.Follows() {
		list, err = r.s.askLeader(r.ctx, fmt.Sprintf("SHOW PARTITIONS FROM %s.%s", token.AppendName(nil, db), token.AppendName(nil, t.Name)))
	}
	if doriserr.Is(err, doriserr.NotLeader) || doriserr.Is(err, doriserr.UnknownTable) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	sizes := map[string]tableSize{}
	for _, row := range list.Rows {
		if rows, err := strconv.ParseInt(row[slices.Index(list.Columns, "RowCount")], 10, 64); err == nil {
			bytes := bytesOf(row[slices.Index(list.Columns, "DataSize")])
			sizes[row[1]] = tableSize{itoa(rows), itoa(bytes / max(rows, 1)), itoa(bytes)}
		}
	}
	return sizes, nil
}

func (r *schemaReader) partitions() error {
	for _, d := range r.databases {
		sizes, err := r.sizes(d)
		if err != nil || r.stopped {
			return err
		}
		for _, t := range d.tables {
			if r.s.user.CheckSeesPartitions(d.name, t) != nil {
				continue
			}
			own := map[string]tableSize{t.Name: sizes(t)}
			if r.needsSizes && t.Partitioned() && !r.stopped {
				if own, err = r.partitionSizes(d.name, t); err != nil {
					return err
				}
			}
			for i, p := range t.Partitions {
				size := own[p.Name]
				method, columns, values := "UNPARTITIONED", cell(nil), cell(nil)
				if by := &t.Partitioning; t.Partitioned() {
					method, columns, values = string(by.Kind), columnNames(t, by.Columns, ", "), strings.TrimPrefix(partition.Text(partition.Listed(t, p.Bounds)), "IN ")
				}
				r.add(internal, d.name, t.Name, p.Name, nil, itoa(i+1), nil, method, nil,
					columns, nil, values, cellOf(size.rows, ""), cellOf(size.average, ""), cellOf(size.bytes, ""), nil, "0", "0", nil, r.s.changed(t), nil, nil,
					"", nil, nil)
			}
		}
	}
	return nil
}

func (r *schemaReader) columns(db string, t *meta.Table) {
	t = r.s.retyped(db, t)
	on, privileges := meta.Scope{DB: db, Table: t.Name}, ""
	if r.rights.Allow(priv.Select, on) {
		privileges = "select"
	}
	if r.rights.Allow(priv.Load, on) && t.View == nil {
		privileges = strings.TrimPrefix(privileges+",insert", ",")
	}
	for i := range t.Visible() {
		c := &t.Columns[i]
		m := declaredMeasures(t, c)
		var def cell
		if c.Default != nil && c.Default.Kind != meta.DefaultNull {
			def = defaultText(c)
		}
		r.add(internal, db, t.Name, c.Name, itoa(i+1), def, yesOrNo(c.Nullable),
			m.dataType, m.length, m.length, m.precision, m.scale, m.fraction, m.charset, m.collation, m.columnType, columnKey(t, c),
			columnExtra(c), privileges, c.Comment, m.size, m.scale, nil, nil)
	}
}

// keysMark is the COLUMN_KEY of a key column, by Doris' names.
func keysMark(k meta.KeysType) string {
	switch k {
	case meta.UniqueKeys:
		return "UNI"
	case meta.AggregateKeys:
		return "AGG"
	}
	return "DUP"
}

// measures are what information_schema.columns says of a type.
type measures struct {
	dataType, columnType                                         string
	length, precision, scale, fraction, size, charset, collation cell
}

// stringLength is how long Doris says that a STRING may be.
const stringLength = 1<<31 - 5

// measuresOf has Doris' names of types, which are MySQL's where that has the type, and
// the numbers of digits of MySQL.
func measuresOf(t value.Type) measures {
	m := measures{dataType: t.Name(), columnType: t.String()}
	integer := func(data, column string, digits int) {
		m.dataType, m.columnType = data, column
		m.precision, m.scale, m.size = itoa(digits), itoa(0), itoa(digits)
	}
	text := func(data, column string, length int) {
		m.dataType, m.columnType = data, column
		m.length, m.size, m.charset, m.collation = itoa(length), itoa(length), charset, collation
	}
	switch t.Kind {
	case value.Boolean:
		integer("tinyint", "tinyint(1)", 3)
	case value.TinyInt:
		integer("tinyint", "tinyint(4)", 3)
	case value.SmallInt:
		integer("smallint", "smallint(6)", 5)
	case value.Int:
		integer("int", "int(11)", 10)
	case value.BigInt:
		integer("bigint", "bigint(20)", 19)
	case value.LargeInt:
		integer("bigint unsigned", "largeint", 39)
	case value.Float:
		m.precision, m.size = itoa(12), itoa(12)
	case value.Double:
		m.precision, m.size = itoa(22), itoa(22)
	case value.Decimal:
		m.precision, m.scale, m.size = itoa(int(t.Precision)), itoa(int(t.Scale)), itoa(int(t.Precision))
	case value.Date:
		m.size = itoa(len(time.DateOnly))
	case value.DateTime, value.Time:
		size := len(time.DateTime)
		if t.Kind == value.Time {
			size = len("-838:59:59")
		}
		if t.Scale > 0 {
			size += 1 + int(t.Scale)
		}
		m.fraction, m.size = itoa(int(t.Scale)), itoa(size)
	case value.Char:
		text("char", t.String(), int(t.Length))
	case value.VarChar:
		text("varchar", t.String(), int(t.Length))
	case value.String:
		text("varchar", "string", stringLength)
	}
	return m
}

func (r *schemaReader) tableOptions(db string, t *meta.Table) {
	if db == meta.InformationSchema || t.View != nil {
		return
	}
	kind := "HASH"
	if len(t.DistCols) == 0 {
		kind = "RANDOM"
	}
	r.add(internal, db, t.Name, keysMark(t.Keys), columnNames(t, t.KeyColumns(), ","), columnNames(t, t.DistCols, ","), kind, itoa(t.Buckets), itoa(len(t.Partitions)))
}

func (r *schemaReader) tableProperties(db string, t *meta.Table) {
	if db != meta.InformationSchema && t.View == nil {
		for _, p := range prop.Show(t) {
			r.add(internal, db, t.Name, p.Key, p.Value)
		}
	}
}

// grantedOn makes a table of the privileges on the scopes with so many names: 0 for the cluster, 1 for databases and 2 for tables.
func grantedOn(depth int) func(*schemaReader) error {
	return func(r *schemaReader) error {
		r.grants(depth)
		return nil
	}
}

// grants adds the user's own privileges, and those of others if the user may see them.
func (r *schemaReader) grants(depth int) {
	accounts := r.s.Catalog.Snapshot()
	users := []string{r.s.user.Vars.User}
	if r.s.user.Check("SHOW ALL GRANTS", meta.Scope{}) == nil {
		users = slices.Sorted(maps.Keys(accounts.Users))
	}
	for _, user := range users {
		// Every user may log in.
		for _, g := range append(priv.Of(accounts, user), meta.Grant{}).ByScope() {
			cells := slices.DeleteFunc([]cell{g.DB, g.Table}, func(name cell) bool { return name == "" })
			if len(cells) != depth || access.IsSchema(g.DB) {
				continue
			}
			names, grantable := priv.Rights{g}.MySQL(g.Scope)
			if len(names) == 0 {
				names = []string{"USAGE"}
			}
			for _, name := range names {
				row := append([]cell{"'" + user + "'@'%'", internal}, cells...)
				r.add(append(row, name, yesOrNo(grantable))...)
			}
		}
	}
}
