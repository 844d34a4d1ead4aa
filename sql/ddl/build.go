package ddl

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// BuildOptions is what a table depends on besides its statement.
type BuildOptions struct {
	// MaxBuckets refuses more; 0 is no limit.
	MaxBuckets int
	// Zone is the session's; nil is UTC.
	Zone *time.Location
	// RequireKey is sql_require_primary_key.
	RequireKey bool
	// Warn, unless nil, hears of what the statement asks for and the table does not get.
	Warn func(text string)
}

// noKeysProperty makes a table without a key clause one without keys.
const noKeysProperty = "enable_duplicate_without_keys_by_default"

// Build checks a CREATE TABLE and makes its table, without ids, partitions and
// Props: the caller fills these (see AllProperties).
// Only Props.AutoBucket is set, for BUCKETS AUTO. The texts are those of Doris.
func (c *CreateTable) Build(o BuildOptions) (*meta.Table, error) {
	b := builder{c: c, t: &meta.Table{Name: c.Name.Table, Comment: c.Comment, Keys: c.Keys, MySQL: c.isMySQL()}}
	b.now = b.now.In(cmp.Or(o.Zone, time.UTC))
	b.warn(c.Lost...)
	for _, step := range []func() error{
		b.clauses, b.columns, b.autoIncrement, b.dropUnfitKey, b.keys, b.types,
		func() error { return b.addIndexes(c.Indexes...) }, func() error { return b.distribution(o) }, b.partitioning, b.model,
	} {
		if err := step(); err != nil {
			return nil, c.named(err)
		}
	}
	if o.RequireKey && b.t.Keys == meta.DuplicateKeys {
		return nil, analysis("table %s needs a PRIMARY KEY, since sql_require_primary_key is on", c.Name.Table)
	}
	if o.Warn != nil {
		for _, text := range b.warnings() {
			if c.Dump {
				text = "table '" + c.Name.Table + "': " + text
			}
			o.Warn(text)
		}
	}
	return b.t, nil
}

// builder makes the table of a CREATE TABLE, or changes that of an ALTER TABLE.
type builder struct {
	// c is nil for ALTER TABLE.
	c      *CreateTable
	t      *meta.Table
	losses []loss
	// now and hashed, the ids of the distribution columns, are set for ALTER TABLE.
	now    time.Time
	hashed []int32
	// plain is HasPlainLayout of the table that is altered. spellsKeys is set if AlterTable.SpellsKeys is too.
	plain, spellsKeys bool
}

func analysis(format string, args ...any) error {
	return doriserr.New(doriserr.Analysis, format, args...)
}

func unsupported(format string, args ...any) error {
	return doriserr.New(doriserr.Unsupported, format+" is not supported", args...)
}

// maxColumns is MySQL's limit. Tables that have more stay as they are, but cannot grow.
const maxColumns = 4096

var errTooManyColumns = analysis("Too many columns: a table may have %d at most", maxColumns)

// clauses refuses what a table of ours cannot have.
func (b *builder) clauses() error {
	c := b.c
	foreign := c.Engine != "" && c.Engine != "OLAP" && !slices.Contains(mysqlEngines, c.Engine)
	if foreign && c.Dump {
		b.warn("ENGINE=" + c.Engine + " is ignored: the table has the rows that are in the dump, and no others")
	}
	switch {
	case foreign && !c.Dump:
		return doriserr.New(doriserr.Unsupported, "ENGINE=%s is not supported: leave it out, every table is ENGINE=OLAP", c.Engine)
	case len(c.Columns) == 0:
		return analysis("table should contain at least one column")
	case len(c.Columns) > maxColumns:
		return errTooManyColumns
	}
	return checkName(c.Name.Table, c.Dump)
}

// columns makes the columns and checks each by itself.
func (b *builder) columns() error {
	for i := range b.c.Columns {
		d := &b.c.Columns[i]
		if err := b.columnName(d.Name); err != nil {
			return err
		}
		col, err := b.column(d)
		if err != nil {
			return err
		}
		b.completeDefault(&col)
		b.t.Columns = append(b.t.Columns, col)
	}
	return b.hasColumns(b.c.tuned)
}

func (b *builder) columnName(name string) error {
	if err := CheckNewColumnName(name); err != nil {
		return err
	}
	if b.t.ColumnByName(name) >= 0 {
		return analysis("Duplicate column name '%s'", name)
	}
	return nil
}

// checkDefault checks that a default fits its column.
func checkDefault(c *meta.Column) error {
	d := c.Default
	if d == nil {
		return nil
	}
	if c.AutoIncrement {
		return analysis("the auto increment column %s can't have default value.", c.Name)
	}
	switch d.Kind {
	case meta.DefaultNull:
		if !c.Nullable {
			return analysis("Can not set null default value to non nullable column: %s", c.Name)
		}
	case meta.DefaultCurrentTimestamp:
		if c.Type.Kind != value.DateTime {
			return analysis("Types other than DATETIME and DATETIMEV2 cannot use current_timestamp as the default value")
		}
		if d.Scale > c.Type.Scale {
			return analysis("default value precision: current_timestamp(%d) can not be greater than type precision: %s", d.Scale, c.Type)
		}
	case meta.DefaultCurrentDate:
		if c.Type.Kind != value.Date {
			return analysis("Types other than DATE and DATEV2 cannot use current_date as the default value")
		}
	case meta.DefaultLiteral:
		switch {
		case c.Type.Kind == value.Array && d.Text != "[]":
			return analysis("Array type column default value only support null or []")
		case c.Type.Kind == value.Map, c.Type.Kind == value.Struct:
			return analysis("%s type column default value just support null", nestedNames[c.Type.Kind])
		}
		_, err := canonical(c, d.Text, time.UTC)
		return err
	}
	return nil
}

// keys finds the key columns. In Doris' spelling they lead the columns.
func (b *builder) keys() error {
	if d := b.c.primaryKey(); d != nil {
		return b.primaryKeys(d)
	}
	if n := b.c.impliedAggregateKeys(); b.t.Keys == 0 && n > 0 && !b.t.MySQL {
		b.t.Keys = meta.AggregateKeys
		b.markKeys(n)
		return nil
	}
	if b.t.Keys == 0 {
		b.t.Keys = meta.DuplicateKeys
		switch {
		case b.wantsNoKeys():
		case b.t.MySQL:
			b.warn("the table has no PRIMARY KEY: it is a DUPLICATE KEY table, whose rows cannot be updated")
		default:
			b.markKeys(b.defaultKeys())
		}
		return nil
	}
	cols := b.c.KeyColumns
	if len(cols) > len(b.t.Columns) {
		return analysis("The number of key columns should be less than the number of columns.")
	}
	for i, name := range cols {
		if b.t.ColumnByName(name) < 0 {
			return analysis("Key column[%s] doesn't exist.", name)
		}
		if got := b.t.Columns[i].Name; !strings.EqualFold(got, name) {
			return analysis("Key columns should be a ordered prefix of the schema. KeyColumns[%d] (starts from zero) is %s, "+
				"but corresponding column is %s in the previous columns declaration.", i, name, got)
		}
	}
	b.markKeys(len(cols))
	return nil
}

func (b *builder) wantsNoKeys() bool {
	return slices.ContainsFunc(b.c.Properties, func(p Property) bool {
		return strings.EqualFold(p.Key, noKeysProperty) && strings.EqualFold(p.Value, "true")
	})
}

// The limits of the key that is chosen for a table without a key clause.
const (
	maxDefaultKeyColumns = 3
	maxDefaultKeyBytes   = 36
)

// defaultKeys is how many leading columns become the key of a table without a
// key clause: up to three that take at most 36 bytes, ending with the first
// VARCHAR. There are none if the first column cannot be a key.
func (b *builder) defaultKeys() int {
	size := 0
	for i, c := range b.t.Columns {
		if keyTypeError(&c) != nil || b.c.Columns[i].Aggregate != "" {
			return i
		}
		size += keySize(c.Type)
		if i == maxDefaultKeyColumns || size > maxDefaultKeyBytes {
			if i == 0 && c.Type.IsVar() {
				return 1
			}
			return i
		}
		if c.Type.Kind == value.VarChar {
			return i + 1
		}
	}
	return min(len(b.t.Columns), maxDefaultKeyColumns)
}

func keySize(t value.Type) int {
	switch t.Kind {
	case value.Char:
		return int(t.Length)
	case value.VarChar:
		return 20
	}
	return t.Width()
}

func (b *builder) markKeys(n int) {
	for i := range n {
		b.t.Columns[i].Key = true
	}
}

func (b *builder) types() error {
	for i := range b.t.Columns {
		if err := b.role(&b.t.Columns[i], &b.c.Columns[i]); err != nil {
			return err
		}
	}
	return nil
}

// role checks the type of a key, or the aggregation of another column.
func (b *builder) role(c *meta.Column, d *ColumnDef) error {
	switch {
	case c.Key && d.Aggregate != "":
		return analysis("Key column %s can not set aggregation type", c.Name)
	case c.Key && c.OnUpdate && b.t.Keys == meta.UniqueKeys:
		return analysis("Key column %s can not have ON UPDATE", c.Name)
	case c.Key:
		return keyTypeError(c)
	case d.Key:
		return analysis("Column[%s] is not in the key clause", c.Name)
	case b.t.Keys == meta.AggregateKeys:
		return checkAggregation(c, d)
	case d.Aggregate != "":
		return analysis("Cannot specify aggregation type %s of column %s in a table that is not an AGGREGATE KEY table", d.Aggregate, c.Name)
	}
	return nil
}

// keyTypeError says why the column's type cannot be that of a key.
func keyTypeError(c *meta.Column) error {
	switch c.Type.Kind {
	case value.Float, value.Double:
		return analysis("Float or double can not used as a key, use decimal instead.")
	case value.String:
		return analysis("String Type should not be used in key column[%s]", c.Name)
	case value.JSON:
		return analysis("JsonType type should not be used in key column[%s].", c.Name)
	case value.Variant:
		return analysis("Variant type should not be used in key column[%s].", c.Name)
	case value.Bitmap, value.HLL:
		return analysis("column %s of type %s cannot be part of a key", c.Name, c.Type)
	case value.Array, value.Map, value.Struct:
		return analysis("%s can only be used in the non-key column of the duplicate table at present.", nestedNames[c.Type.Kind])
	}
	return nil
}

// nestedNames are the nested types as Doris' texts call them.
var nestedNames = map[value.Kind]string{value.Array: "Array", value.Map: "Map", value.Struct: "Struct"}

// distribution checks DISTRIBUTED BY; without one the table is hashed by its PRIMARY KEY, or RANDOM.
func (b *builder) distribution(o BuildOptions) error {
	d := b.c.Distribution
	if d == nil {
		d = &Distribution{}
		if key := b.c.primaryKey(); key != nil {
			d.Columns = key.Columns
		}
	}
	for _, name := range d.Columns {
		i := b.t.ColumnByName(name)
		if i < 0 {
			return analysis("Distribution column(%s) doesn't exist.", name)
		}
		if err := b.distributionColumn(i); err != nil {
			return err
		}
		b.t.DistCols = append(b.t.DistCols, i)
	}
	if len(d.Columns) == 0 && b.randomRefused() {
		return analysis("Should not be distributed by random when keys type is %s", keysName(b.t.Keys))
	}
	b.t.Buckets = max(d.Buckets, 1)
	b.t.Props.AutoBucket = d.Buckets == 0
	if o.MaxBuckets > 0 && b.t.Buckets > o.MaxBuckets {
		return analysis("the number of buckets is %d, at most %d are allowed", b.t.Buckets, o.MaxBuckets)
	}
	return nil
}

func (b *builder) distributionColumn(i int) error {
	c := &b.t.Columns[i]
	switch {
	case slices.Contains(b.t.DistCols, i):
		return analysis("Duplicated distribution column %s", c.Name)
	case !c.Key && b.t.Keys != meta.DuplicateKeys:
		return analysis("Distribution column[%s] is not key column", c.Name)
	}
	return hashTypeError(c)
}

// hashTypeError says why the column's type cannot choose a bucket.
func hashTypeError(c *meta.Column) error {
	switch c.Type.Kind {
	case value.Float, value.Double:
		return analysis("Floating point type should not be used in distribution column[%s].", c.Name)
	case value.String:
		return analysis("String Type should not be used in distribution column[%s].", c.Name)
	case value.JSON:
		return analysis("JsonType type should not be used in distribution column[%s].", c.Name)
	case value.Variant:
		return analysis("Variant type should not be used in distribution column[%s].", c.Name)
	case value.Bitmap, value.HLL:
		return analysis("column %s of type %s cannot be a distribution column", c.Name, c.Type)
	case value.Array, value.Map, value.Struct:
		return analysis("%s Type should not be used in distribution column[%s].", nestedNames[c.Type.Kind], c.Name)
	}
	return nil
}

// randomRefused says that rows of one key must meet in one bucket.
func (b *builder) randomRefused() bool {
	return b.t.Keys == meta.UniqueKeys || b.t.Replaces()
}

// model refuses what the table model rules out.
func (b *builder) model() error {
	// Scans find replaced rows by DuckDB's column of this name, which a file must not have.
	if b.t.Keys != meta.DuplicateKeys && b.t.ColumnByName("file_row_number") >= 0 {
		return analysis("The column name file_row_number is reserved in %s KEY tables: choose another one", strings.ToUpper(keysName(b.t.Keys)))
	}
	if b.t.Keys == meta.AggregateKeys && b.t.AutoColumn() >= 0 {
		return analysis("the auto increment is only supported in duplicate table and unique table.")
	}
	return nil
}

func keysName(k meta.KeysType) string {
	switch k {
	case meta.UniqueKeys:
		return "unique"
	case meta.AggregateKeys:
		return "aggregate"
	}
	return "duplicate"
}
