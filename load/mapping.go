package load

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// Mapping says which source field goes to which column of a table, and what the
// other columns get. It is made once for a load and then read only, until Renew.
type Mapping struct {
	table *meta.Table
	types []value.Type
	// sources are the names of the fields in file (or jsonpaths) order. fieldColumns has the first
	// column of each, or noColumn for one that is not loaded as it is.
	sources      []string
	fieldColumns []*meta.Column
	// sourceNames and columnNames are indexes by lower-case name, made when they
	// are needed.
	sourceNames, columnNames map[string]int
	// targets are the fields that are loaded as they are.
	targets []target
	// memberFields are those that expressions make members of a BITMAP.
	memberFields []int
	// fills are the columns that are the same in every row.
	fills []fill
	// templates has one row: the evaluated default of each column that has one.
	templates *block.Block
	opts      block.ConvertOptions
	// These are the options of the same names.
	strict, lossless, jsonStrings bool
	// misreadConstants are the warnings about constants with a short year.
	misreadConstants []string
	// steps are the expressions, nil for a load without any.
	steps []*step
	// omitted are the columns that rows keep in a partial update.
	omitted           []int
	partial, flexible bool
	// kept is nil unless each row of a partial update may omit other columns. It says for each column
	// whether it keeps its value then.
	kept []bool
	// renewable says that nothing but the templates depends on the time of the load.
	renewable bool
	growth    growth
	maxRow    int
	// onOmission is the option of that name.
	onOmission error

	// sign is the column of the delete sign, or -1.
	sign int
	// lacksSign says that the table takes deletes, but the load has no rule for them.
	// marks are its unused source fields that are named like DeleteMarks.
	lacksSign bool
	marks     []int
	// newKeys says that AUTO_INCREMENT gives each row its key.
	newKeys bool
	// parts is empty unless keys are checked. wholeKey are those that are key columns, and keyFields their fields.
	parts     []keyPart
	wholeKey  partSet
	keyFields []int
	// replaces says that a row erases values of an earlier one with the same key.
	replaces bool
	// conditionFields are those of the filter, of where and of the delete sign.
	filterFields, whereFields, conditionFields []int
}

type target struct {
	field, col int
	// varies says that the column's values have no fixed width.
	varies bool
	// maker, unless it is nil, makes the column's set of the field.
	maker *sets.Maker
}

type fill struct {
	col int
	// from has the value in its first row; nil fills with NULL.
	from *block.Column
}

// MappingOptions are what a load's headers say about conversion.
type MappingOptions struct {
	// Columns are the source fields in order; nil means the table's columns.
	Columns []string
	// Derived are columns that are computed from source fields. They go before a
	// source of the same name.
	Derived []Derived
	// Explicit leaves columns that are not derived to their defaults, whatever
	// the sources are called.
	Explicit bool
	// Filter chooses source rows before they are converted, by their fields;
	// Where chooses rows by their converted columns. "" is none. Rows that are not
	// chosen count as unselected.
	Filter, Where string
	// Compile is needed if there are expressions.
	Compile Compile
	// Origin names where expressions come from in errors: "Header `columns`" if
	// it is empty.
	Origin string
	// Strict is strict_mode. It does not apply to derived columns.
	Strict bool
	// Lossless filters the rows in which a value would be lost, also in an expression, and refuses likely mistakes (mistakes.go).
	// Unlike Strict, it lets an empty field become NULL.
	Lossless bool
	// JSONStrings says that the body is JSON, so that a field which is no JSON text was a string.
	JSONStrings bool
	// CheckKeys filters the rows that lack their key, or warns of them, in tables that merge rows by key.
	CheckKeys bool
	// Location is the load's time zone; nil means UTC.
	Location *time.Location
	// Now is when the request came: CURRENT_TIMESTAMP and CURRENT_DATE.
	Now time.Time
	// StringLimit is the longest STRING and JSON in bytes, 0 for the default.
	StringLimit int
	// MaxRow filters the rows whose decoded values have more bytes; 0 is no limit.
	MaxRow int
	// Partial makes the load a partial update. With Flexible too, its fields are all of the
	// table's columns, each row may miss others, and there are no expressions.
	Partial, Flexible bool
	// Sparse says that a row may lack fields. A partial update then omits their columns from that row.
	Sparse bool
	// OnOmission, unless it is nil, fails a load that leaves out a column, or that has a row without one of its fields.
	OnOmission error
}

// NewMapping binds a load's source fields to a table. It fails, before any byte
// of the body is read, if an expression is wrong, or if a column that has no
// source has no default and is NOT NULL.
func NewMapping(t *meta.Table, o MappingOptions) (*Mapping, error) {
	o.Location = cmp.Or(o.Location, time.UTC)
	o.Origin = cmp.Or(o.Origin, "Header `columns`")
	m := &Mapping{
		table:       t,
		types:       t.Types(),
		strict:      o.Strict,
		lossless:    o.Lossless,
		jsonStrings: o.JSONStrings,
		partial:     o.Partial,
		flexible:    o.Flexible,
		onOmission:  o.OnOmission,
		maxRow:      cmp.Or(o.MaxRow, math.MaxInt),
		opts:        block.ConvertOptions{Loc: o.Location, StringLimit: o.StringLimit, Lossy: !o.Strict && !o.Lossless},
	}
	m.templates, m.renewable = block.New(m.types), len(o.Derived) == 0 && o.Filter == "" && o.Where == ""
	if err := m.evaluate(o.Now); err != nil {
		return nil, err
	}
	given := make([]bool, len(m.types))
	if o.Flexible || o.Partial && o.Sparse {
		m.omitByRow()
	}
	m.sources = slices.Clone(o.Columns)
	if o.Flexible {
		m.sources = appendNames(m.sources, t.Columns)
	} else if o.Columns == nil {
		m.sources = appendNames(nil, t.Visible())
	}
	m.fieldColumns = slices.Repeat([]*meta.Column{&noColumn}, len(m.sources))
	computed, err := m.derive(&o, given)
	if err != nil {
		return nil, err
	}
	if !o.Explicit {
		m.bindTargets(given, o.Columns == nil && !o.Flexible)
	}
	for i := range t.Columns {
		if given[i] {
			continue
		}
		if o.Partial {
			if err := m.omit(i); err != nil {
				return nil, err
			}
			continue
		}
		if o.OnOmission != nil && i < len(t.Visible()) {
			return nil, o.OnOmission
		}
		if err := t.CheckOmitted(i); err != nil {
			return nil, err
		}
		if err := m.fillDefault(i); err != nil {
			return nil, err
		}
	}
	if err := m.compile(&o, computed); err != nil {
		return nil, err
	}
	m.sign = slices.IndexFunc(t.Columns, func(c meta.Column) bool { return c.Name == meta.DeleteSignColumn })
	m.bindConditions()
	m.bindMarks(given)
	auto := t.AutoColumn()
	m.newKeys = auto >= 0 && t.Columns[auto].Key && !given[auto]
	if o.CheckKeys && t.Keys != meta.DuplicateKeys {
		m.bindKey(given)
	}
	m.measureGrowth()
	return m, nil
}

func appendNames(names []string, columns []meta.Column) []string {
	for i := range columns {
		names = append(names, columns[i].Name)
	}
	return names
}

// bindTargets lets the sources that are called as a column go there; same says
// that the sources are the columns.
func (m *Mapping) bindTargets(given []bool, same bool) {
	for f, name := range m.sources {
		col := f
		if !same {
			col = m.columnOf(name)
		}
		if col >= 0 && !given[col] {
			given[col] = true
			m.target(f, col)
		}
	}
}

func (m *Mapping) target(field, col int) {
	m.targets = append(m.targets, target{field: field, col: col, varies: m.types[col].IsVar()})
	if m.fieldColumns[field] == &noColumn {
		m.fieldColumns[field] = &m.table.Columns[col]
	}
}

// columnOf is the table's column of a name, or -1.
func (m *Mapping) columnOf(name string) int {
	if m.columnNames == nil {
		m.columnNames = make(map[string]int, len(m.table.Columns))
		for i := range m.table.Columns {
			m.columnNames[strings.ToLower(m.table.Columns[i].Name)] = i
		}
	}
	return lookup(m.columnNames, name)
}

// FieldOf is the source field of a name, or -1.
func (m *Mapping) FieldOf(name string) int {
	if m.sourceNames == nil {
		m.sourceNames = make(map[string]int, len(m.sources))
		for i, source := range m.sources {
			m.sourceNames[strings.ToLower(source)] = i
		}
	}
	return lookup(m.sourceNames, name)
}

func lookup(names map[string]int, name string) int {
	if i, ok := names[strings.ToLower(name)]; ok {
		return i
	}
	return -1
}

func (m *Mapping) fillDefault(col int) error {
	f := fill{col: col}
	if m.hasDefault(col) {
		f.from = m.templates.Col(col)
	} else if !m.table.Columns[col].TakesNull() {
		return doriserr.New(doriserr.Analysis, "Column has no default value, column=%s", m.table.Columns[col].Name)
	}
	m.fills = append(m.fills, f)
	return nil
}

// evaluate fills the templates: defaults belong to the request, not to the
// group that carries it later.
func (m *Mapping) evaluate(now time.Time) error {
	m.templates.Reset()
	now = now.In(m.opts.Loc)
	opts := m.opts
	opts.Lossy = true // a table of release 0.8.0 may have an INT with the default 1.5
	for i := range m.table.Columns {
		c := &m.table.Columns[i]
		dst := m.templates.Col(i)
		if c.Default == nil || c.Default.Kind == meta.DefaultNull {
			dst.AppendNull()
			continue
		}
		if err := dst.AppendText([]byte(c.DefaultAt(now)), &opts); err != nil {
			return doriserr.Wrap(doriserr.Analysis, err, "cannot evaluate the default of column %s", c.Name)
		}
	}
	m.templates.EndRow()
	return nil
}

// Renew makes the mapping that of a later load with the same options, which came at now. It
// reports false if that takes a new mapping, since expressions may depend on the time.
func (m *Mapping) Renew(now time.Time) bool {
	timed := slices.ContainsFunc(m.table.Columns, func(c meta.Column) bool { return c.HasTimedDefault() })
	return m.renewable && (!timed || m.evaluate(now) == nil)
}

func (m *Mapping) hasDefault(col int) bool {
	d := m.table.Columns[col].Default
	return d != nil && d.Kind != meta.DefaultNull
}

// Table is the table that the load is for.
func (m *Mapping) Table() *meta.Table { return m.table }

// Location is the load's time zone.
func (m *Mapping) Location() *time.Location { return m.opts.Loc }

// Fields is the number of source fields of a row.
func (m *Mapping) Fields() int { return len(m.sources) }

// FieldName is the name of source field i.
func (m *Mapping) FieldName(i int) string { return m.sources[i] }

// UsesFields reports whether anything of a source row matters to the load, as it
// does unless all columns are constants.
func (m *Mapping) UsesFields() bool {
	return len(m.targets) > 0 || len(m.steps) > 0 && len(m.steps[0].prog.Sources) > 0
}

// FieldColumn is the column that source field i goes to, or a zero Column. It is not to be changed.
func (m *Mapping) FieldColumn(i int) *meta.Column { return m.fieldColumns[i] }

// FieldType is the type of FieldColumn.
func (m *Mapping) FieldType(i int) value.Type { return m.fieldColumns[i].Type }

var noColumn meta.Column

// TakesJSON reports whether source field i goes to VARIANT columns and nowhere else. A string
// may then keep its quotes, so that "1" does not become a number.
func (m *Mapping) TakesJSON(i int) bool {
	return m.FieldType(i).Kind == value.Variant && m.goesOnlyTo(i, value.Variant)
}

// TakesIntegers reports whether source field i goes to integer columns and nowhere else. A number may then be rounded.
func (m *Mapping) TakesIntegers(i int) bool {
	t := m.FieldType(i)
	return t.Kind >= value.TinyInt && t.Kind <= value.LargeInt && m.goesOnlyTo(i, t.Kind)
}

func (m *Mapping) goesOnlyTo(i int, k value.Kind) bool {
	return !slices.ContainsFunc(m.targets, func(t target) bool { return t.field == i && m.types[t.col].Kind != k }) &&
		!slices.ContainsFunc(m.steps, func(s *step) bool { return slices.Contains(s.prog.Sources, i) })
}

// CanMiss is an error if no row can do without source field i, because it goes to
// a column that is NOT NULL, has no default and does not keep its value.
func (m *Mapping) CanMiss(i int) error {
	for _, t := range m.targets {
		if c := &m.table.Columns[t.col]; t.field == i && !c.TakesNull() && !m.hasDefault(t.col) && !m.keeps(t.col) {
			return doriserr.New(doriserr.Analysis, "Column has no default value, column=%s", c.Name)
		}
	}
	return nil
}

// Types are the types of the blocks that a load makes: the table's columns in
// order. The slice is not to be changed.
func (m *Mapping) Types() []value.Type { return m.types }

// typeName is a column's type in row error texts.
func (m *Mapping) typeName(col int) string {
	t := m.types[col]
	if t.Kind == value.String {
		return "STRING"
	}
	if t.IsNested() {
		return t.String() // the names of fields keep their case
	}
	return strings.ToUpper(t.String())
}
