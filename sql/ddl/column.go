package ddl

import (
	"errors"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// ColumnDef is a column of CREATE TABLE or ALTER TABLE as written.
type ColumnDef struct {
	Name       string
	TypeName   string
	TypeParams []int
	// Nested is the whole text of an ARRAY, MAP or STRUCT type, without comments.
	Nested string
	// Members are those of an ENUM or a SET.
	Members  []string
	Unsigned bool
	Key      bool
	// Aggregate is the aggregation in upper case, empty for none.
	Aggregate string
	Nullable  bool
	Default   *meta.Default
	// LocalZone is WITH LOCAL TIME ZONE.
	LocalZone bool
	// OnUpdate is ON UPDATE CURRENT_TIMESTAMP.
	OnUpdate      bool
	AutoIncrement bool
	// Serial is the type SERIAL, which implies a UNIQUE key.
	Serial bool
	// Generated says that a dump may lack its values.
	Generated bool
	// AutoStart is the n of Doris' AUTO_INCREMENT(n).
	AutoStart *int64
	Comment   string
	// Indexes are the keys and constraints among the column's clauses.
	Indexes []IndexDef
	// Lost are warnings about clauses that have no effect.
	Lost []string
}

// column makes a column and checks it by itself.
func (b *builder) column(d *ColumnDef) (meta.Column, error) {
	s, declared := d.storedAs(b.t.MySQL)
	t, err := value.ParseType(s.name, s.params...)
	if d.Nested != "" && !d.Unsigned {
		t, err = value.ParseNestedType(d.Nested)
	}
	if (d.LocalZone || strings.EqualFold(d.TypeName, "timestamp")) && t.Kind == value.DateTime && !t.IsInstant() {
		t.Precision = value.WithLocalZone
	}
	c := meta.Column{
		Name: d.Name, Type: t, Declared: declared, Nullable: d.Nullable && !d.AutoIncrement || d.Generated, Default: rounded(d.Default, t),
		OnUpdate: d.OnUpdate, AutoIncrement: d.AutoIncrement, Comment: d.Comment, Aggregation: value.ParseAggregation(d.Aggregate),
	}
	switch e, _ := errors.AsType[*value.TypeError](err); {
	case e != nil && e.Unsupported:
		return c, doriserr.New(doriserr.Unsupported, "column %s: %s", c.Name, syntax.MissingType(e))
	case err != nil:
		return c, analysis("column %s: %s", c.Name, err)
	case d.LocalZone && !t.HasLocalZone():
		return c, analysis("column %s: WITH LOCAL TIME ZONE needs a DATETIME or TIMESTAMP", c.Name)
	case c.OnUpdate && t.Kind != value.DateTime:
		return c, analysis("Invalid ON UPDATE clause for '%s' column: it needs a DATETIME or TIMESTAMP", c.Name)
	case c.AutoIncrement && (t.Kind < value.TinyInt || t.Kind > value.BigInt):
		return c, analysis("the auto increment column %s must be BIGINT or a smaller integer type.", c.Name)
	}
	b.lose(c.Name, s.lost)
	for _, what := range d.Lost {
		b.lose(c.Name, what)
	}
	b.mysqlDefault(&c)
	if err := defaultToEmpty(&c); err != nil {
		return c, err
	}
	return c, checkDefault(&c)
}

// rounded is a default as a column of a type gets it. Doris' users write numbers in quotes here.
func rounded(d *meta.Default, t value.Type) *meta.Default {
	if d == nil || d.Kind != meta.DefaultLiteral {
		return d
	}
	return literal(string(value.RoundFor([]byte(d.Text), value.Decimal, t.Kind)))
}

// completeDefault spells a literal default so that every writer reads it alike: a YEAR with its century, and an instant
// with the offset of the session that sets it.
func (b *builder) completeDefault(c *meta.Column) {
	if c.Default == nil || c.Default.Kind != meta.DefaultLiteral {
		return
	}
	text, _ := value.AsDeclared([]byte(c.Default.Text), c.Type, c.Declared, true) // a lossy conversion does not fail
	if c.Type.IsInstant() && !value.NamesZone(text) {
		clock := value.Clock{Zone: b.now.Location()}
		if at, err := clock.Parse(text, c.Type.Scale); err == nil {
			text = clock.Append(nil, at, c.Type.Scale)
		}
	}
	c.Default = literal(string(text))
}

// loss is what some columns, or the table if there are none, do not get.
type loss struct {
	what    string
	columns []string
}

// lose notes a warning. Columns with the same one share it, so that the rare ones stand out.
func (b *builder) lose(column, what string) {
	for i := range b.losses {
		if l := &b.losses[i]; l.what == what && l.columns != nil {
			l.columns = append(l.columns, column)
			return
		}
	}
	if what != "" {
		b.losses = append(b.losses, loss{what, []string{column}})
	}
}

// warn notes warnings about the table.
func (b *builder) warn(texts ...string) {
	for _, text := range texts {
		b.losses = append(b.losses, loss{what: text})
	}
}

func (b *builder) warnings() (texts []string) {
	for _, l := range b.losses {
		switch names := strings.Join(l.columns, "', '"); len(l.columns) {
		case 0:
			texts = append(texts, l.what)
		case 1:
			texts = append(texts, "column '"+names+"': "+l.what)
		default:
			texts = append(texts, "columns '"+names+"': "+l.what)
		}
	}
	return texts
}
