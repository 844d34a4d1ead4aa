package ddl

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// ShowCreate is the statement that SHOW CREATE TABLE shows, with the
// properties in the order given (docs/compatibility.md).
func ShowCreate(t *meta.Table, props []Property) string {
	b := append([]byte("CREATE TABLE "), token.AppendName(nil, t.Name)...)
	b = append(b, " (\n"...)
	for i := range t.Visible() {
		if i > 0 {
			b = append(b, ",\n"...)
		}
		b = appendColumn(append(b, "  "...), t, &t.Columns[i])
	}
	for i := range t.Indexes {
		b = appendIndex(append(b, ",\n  "...), &t.Indexes[i])
		b = appendWaiver(b, t, &t.Indexes[i])
	}
	if t.Buckets == 0 { // of information_schema
		return string(append(b, "\n) ENGINE=SCHEMA;"...))
	}
	if t.MySQL {
		return string(appendMySQLOptions(b, t, props))
	}
	b = append(b, "\n) ENGINE=OLAP\n"...)
	b = appendKeys(b, t)
	if t.Comment != "" {
		b = append(appendQuoted(append(b, "COMMENT "...), t.Comment, '\''), '\n')
	}
	b = append(appendPartitioning(b, t, "\n"), DistributionOf(t)...)
	b = appendProperties(append(b, "\nPROPERTIES (\n"...), props, ",\n")
	return string(append(b, "\n);"...))
}

// appendMySQLOptions ends a table in MySQL's spelling. ORMs expect its options in one line.
func appendMySQLOptions(b []byte, t *meta.Table, props []Property) []byte {
	b = append(b, "\n) ENGINE=InnoDB"...)
	if t.AutoColumn() >= 0 && t.AutoStart > 1 {
		b = strconv.AppendInt(append(b, " AUTO_INCREMENT="...), t.AutoStart, 10)
	}
	b = append(b, " DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin "...)
	if t.Comment != "" {
		b = append(appendMySQLQuoted(append(b, "COMMENT="...), t.Comment), ' ')
	}
	if t.HasPrimaryKey() && !t.Props.StoreRowColumn {
		props = append(slices.Clip(props), Property{Key: "store_row_column", Value: "false"})
	}
	b = append(appendPartitioning(appendKeys(b, t), t, " "), DistributionOf(t)...)
	return append(appendProperties(append(b, " PROPERTIES ("...), props, ", "), ')')
}

func appendProperties(b []byte, props []Property, separator string) []byte {
	for i, p := range props {
		if i > 0 {
			b = append(b, separator...)
		}
		b = appendQuoted(b, p.Key, '"')
		b = appendQuoted(append(b, " = "...), p.Value, '"')
	}
	return b
}

// appendColumn appends a column's definition.
func appendColumn(b []byte, t *meta.Table, c *meta.Column) []byte {
	quote := func(b []byte, s string) []byte { return appendQuoted(b, s, '"') }
	if t.MySQL {
		quote = appendMySQLQuoted
	}
	b = append(token.AppendName(b, c.Name), ' ')
	name := c.TypeName()
	if scale, ok := strings.CutPrefix(name, "timestamp"); ok && !c.Type.IsInstant() { // before 0.9.0, a TIMESTAMP had no zone
		name = "datetime" + scale
	}
	b = append(b, name...)
	if c.Aggregation != value.NoAggregation {
		b = append(b, " "+c.Aggregation.String()...)
	}
	if c.Nullable {
		b = append(b, " NULL"...)
	} else {
		b = append(b, " NOT NULL"...)
	}
	if c.AutoIncrement {
		if b = append(b, " AUTO_INCREMENT"...); !t.MySQL {
			b = append(strconv.AppendInt(append(b, '('), t.AutoStart, 10), ')')
		}
	}
	switch d := c.Default; {
	case d == nil:
	case c.Type.Kind == value.HLL: // Doris takes no DEFAULT for it
	case c.Type.Kind == value.Bitmap && d.Kind == meta.DefaultLiteral:
		b = append(b, " DEFAULT "+EmptySetName(c.Type)...)
	case d.Kind == meta.DefaultLiteral:
		b = quote(append(b, " DEFAULT "...), d.Text)
	case d.Kind == meta.DefaultCurrentTimestamp:
		b = append(b, " DEFAULT "+CurrentTimestamp(d.Scale)...)
	case d.Kind == meta.DefaultCurrentDate:
		b = append(b, " DEFAULT CURRENT_DATE"...)
	}
	if c.OnUpdate {
		b = append(b, " ON UPDATE "+CurrentTimestamp(c.Type.Scale)...)
	}
	if c.Type.HasLocalZone() { // so late that programs which parse this text still find the clauses that they know
		b = append(b, " WITH LOCAL TIME ZONE"...)
	}
	if c.Comment != "" {
		b = quote(append(b, " COMMENT "...), c.Comment)
	}
	return b
}

// CurrentTimestamp spells the present time with so many digits of a second.
func CurrentTimestamp(scale uint8) string {
	if scale == 0 {
		return "CURRENT_TIMESTAMP"
	}
	return "CURRENT_TIMESTAMP(" + strconv.Itoa(int(scale)) + ")"
}

func appendIndex(b []byte, x *meta.Index) []byte {
	switch {
	case x.Kind == meta.PrimaryKey:
		b = append(b, x.Kind...)
	case x.Kind.IsConstraint():
		b = append(token.AppendName(append(b, "CONSTRAINT "...), x.Name), " "+x.Kind...)
	default:
		b = token.AppendName(append(b, x.Kind+" "...), x.Name)
	}
	if x.Kind == meta.Check {
		return append(b, " "+x.Detail...)
	}
	b = fmt.Appendf(b, " (%s)", nameList(x.Columns, ","))
	if x.IsSearch() {
		return append(b, " USING "+x.Detail...)
	}
	r := x.References
	if r == nil {
		return b
	}
	if b = append(b, " REFERENCES "...); r.DB != "" {
		b = append(token.AppendName(b, r.DB), '.')
	}
	b = fmt.Appendf(b, "%s (%s)", quotedName(r.Table), nameList(r.Columns, ","))
	if r.OnDelete != "" {
		b = append(b, " ON DELETE "+r.OnDelete...)
	}
	if r.OnUpdate != "" {
		b = append(b, " ON UPDATE "+r.OnUpdate...)
	}
	return b
}

// appendKeys appends the key clause; a table without keys or with a PRIMARY KEY has none.
func appendKeys(b []byte, t *meta.Table) []byte {
	keys := t.KeyColumns()
	if len(keys) == 0 || t.HasPrimaryKey() {
		return b
	}
	return fmt.Appendf(b, "%s KEY(%s)\n", strings.ToUpper(keysName(t.Keys)), columnList(t, keys))
}

var mysqlEscapes = strings.NewReplacer(`'`, `''`, `\`, `\\`, "\n", `\n`, "\r", `\r`)

// appendMySQLQuoted appends s as MySQL's SHOW CREATE TABLE quotes it.
func appendMySQLQuoted(b []byte, s string) []byte {
	return append(b, "'"+mysqlEscapes.Replace(s)+"'"...)
}

// DistributionOf is a table's clause DISTRIBUTED BY.
func DistributionOf(t *meta.Table) string {
	by, buckets := "RANDOM", "AUTO"
	if len(t.DistCols) > 0 {
		by = "HASH(" + columnList(t, t.DistCols) + ")"
	}
	if !t.Props.AutoBucket {
		buckets = strconv.Itoa(t.Buckets)
	}
	return "DISTRIBUTED BY " + by + " BUCKETS " + buckets
}

// nameList joins names in back quotes.
func nameList(names []string, separator string) string {
	list := make([]string, len(names))
	for i, name := range names {
		list[i] = quotedName(name)
	}
	return strings.Join(list, separator)
}

// columnList is the nameList of some columns of a table.
func columnList(t *meta.Table, columns []int) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = t.Columns[c].Name
	}
	return nameList(names, ", ")
}

// appendQuoted appends s as a string literal in the quotes q.
func appendQuoted(b []byte, s string, q byte) []byte {
	b = append(b, q)
	for i := range len(s) {
		if s[i] == q || s[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, s[i])
	}
	return append(b, q)
}

// CreateDatabaseText is the statement that SHOW CREATE DATABASE shows.
func CreateDatabaseText(db *meta.Database, ifNotExists bool) string {
	b := []byte("CREATE DATABASE ")
	if ifNotExists {
		b = append(b, "IF NOT EXISTS "...)
	}
	b = token.AppendName(b, db.Name)
	props := []Property{{Key: prop.TTL, Value: db.TTL}, {Key: prop.StoragePolicy, Value: db.StoragePolicy}}
	props = slices.DeleteFunc(props, func(p Property) bool { return p.Value == "" })
	if len(props) > 0 {
		b = append(appendProperties(append(b, "\nPROPERTIES (\n"...), props, ",\n"), "\n)"...)
	}
	return string(b)
}
