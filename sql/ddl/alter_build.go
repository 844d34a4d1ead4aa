package ddl

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/value"
)

// Build makes the definition that the statement asks for, for meta.AlterTable, which decides
// whether the stored rows allow it. now is the time in the session's zone.
func (a *AlterTable) Build(t *meta.Table, now time.Time) (def *meta.Table, warnings []string, err error) {
	next := *t
	next.Columns, next.Indexes, next.Partitions = slices.Clone(t.Visible()), slices.Clone(t.Indexes), nil
	next.Dropped, next.Rewrite, next.Temporary, next.Overwrites = nil, nil, nil, nil
	b := &builder{t: &next, now: now, plain: HasPlainLayout(t)}
	b.spellsKeys = b.plain && a.SpellsKeys
	for _, i := range t.DistCols {
		b.hashed = append(b.hashed, t.Columns[i].UniqueID)
	}
	for _, apply := range a.changes {
		if err := apply(b); err != nil {
			return nil, nil, err
		}
	}
	if len(next.Columns) == 0 {
		return nil, nil, analysis("table should contain at least one column")
	}
	if b.plain {
		b.shortenKey(t)
	}
	if keys := next.KeyColumns(); !next.HasPrimaryKey() && len(keys) > 0 && keys[len(keys)-1] >= len(keys) {
		return nil, nil, analysis("Invalid column order. value should be after key. table[%s]", t.Name)
	}
	if a.Distribution != nil {
		b.c, next.DistCols = &CreateTable{Distribution: a.Distribution}, nil
		if err := b.distribution(BuildOptions{}); err != nil {
			return nil, nil, err
		}
	}
	keys := len(next.KeyColumns())
	if t.HasPrimaryKey() && keys != len(t.KeyColumns()) {
		return nil, nil, errPrimaryKey
	}
	if keys == 0 && len(t.KeyColumns()) > 0 && !b.plain {
		return nil, nil, analysis("No key column left. table[%s]", t.Name)
	}
	if err := prop.CheckPoints(&next); err != nil {
		return nil, nil, err
	}
	if next.Props.MergePoints && next.Columns[0].UniqueID != t.Columns[0].UniqueID {
		return nil, nil, analysis("column %s is the time of the table's points, and must stay its key", t.Columns[0].Name)
	}
	if _, err := prop.SeriesKey(&next); err != nil {
		return nil, nil, err
	}
	next.Columns = append(next.Columns, t.Columns[len(t.Visible()):]...)
	return &next, b.warnings(), b.model()
}

// HasPlainLayout reports whether a table is laid out as CREATE TABLE does without a key or a distribution.
// Programs that are written for MySQL make such tables, and know nothing of sort keys or jobs.
func HasPlainLayout(t *meta.Table) bool { return t.Keys == meta.DuplicateKeys && len(t.DistCols) == 0 }

// shortenKey ends the key before the first column that is not part of it, and warns of the columns
// that leave the key of was.
func (b *builder) shortenKey(was *meta.Table) {
	leading := true
	for i := range b.t.Columns {
		c := &b.t.Columns[i]
		leading = leading && c.Key
		c.Key = leading
		if at := was.ColumnByID(c.UniqueID); at >= 0 && was.Columns[at].Key && !c.Key {
			b.lose(c.Name, "no longer a part of the DUPLICATE KEY, which sorts the rows")
		}
	}
}

// existing is the index of a column that a clause names.
func (b *builder) existing(name string) (int, error) {
	if i := b.t.ColumnByName(name); i >= 0 {
		return i, nil
	}
	return 0, doriserr.New(doriserr.UnknownColumn, "Column[%s] does not exist in table %s", name, b.t.Name)
}

// place inserts the column that d defines at a position, or at index i without one.
func (b *builder) place(c meta.Column, d *ColumnDef, at position, i int) error {
	if err := b.role(&c, d); err != nil {
		return err
	}
	if at.first {
		i = 0
	} else if at.after != "" {
		before, err := b.existing(at.after)
		if err != nil {
			return err
		}
		i = before + 1
	}
	b.t.Columns = slices.Insert(b.t.Columns, i, c)
	return b.addIndexes(d.Indexes...)
}

func (b *builder) addColumn(d *ColumnDef, at position) error {
	if len(b.t.Visible()) >= maxColumns {
		return errTooManyColumns
	}
	c, err := b.column(d)
	if err := cmp.Or(b.columnName(d.Name), err); err != nil {
		return err
	}
	b.completeDefault(&c)
	if c.Initial, err = b.initial(&c, d); err != nil {
		return err
	}
	if err := b.checkAddedAggregation(&c); err != nil {
		return err
	}
	c.UniqueID, c.Key = b.t.NextColumnID, d.Key || b.t.Keys == meta.AggregateKeys && d.Aggregate == ""
	b.t.NextColumnID++
	if c.Key {
		return b.place(c, d, at, len(b.t.KeyColumns()))
	}
	return b.place(c, d, at, len(b.t.Columns))
}

// initial is the value of a new column in the rows that are there. It is in the canonical
// form, which Go and DuckDB read alike, and which keeps its value in a wider type.
func (b *builder) initial(c *meta.Column, d *ColumnDef) (*string, error) {
	var text string
	switch def := cmp.Or(c.Default, &meta.Default{Kind: meta.DefaultNull}); {
	case def.Kind != meta.DefaultNull:
		text = c.DefaultAt(b.now)
	case c.Nullable:
		return nil, nil
	case !b.t.MySQL && !b.plain && !c.AutoIncrement:
		return nil, analysis("Field '%s' doesn't have a default value", c.Name)
	// The rest are MySQL's implicit defaults.
	case strings.EqualFold(d.TypeName, "enum"):
		text = d.Members[0]
	case c.Type.Kind == value.Date, c.Type.Kind == value.DateTime:
		text = "0000-01-01"
		if c.Type.IsInstant() {
			text = value.ZeroInstant
		}
		b.lose(c.Name, "it has no default, so the rows that the table has get "+text)
	case c.Type.IsJSON():
		text = "null"
	case c.Type.Kind == value.Array:
		text = "[]"
	case c.Type.IsNested():
		text = "{}"
	case !c.Type.IsVar():
		text = "0"
	}
	return canonical(c, text, b.now.Location())
}

func canonical(c *meta.Column, text string, zone *time.Location) (*string, error) {
	probe := block.New([]value.Type{c.Type}).Col(0)
	if err := probe.AppendText([]byte(text), &block.ConvertOptions{Loc: zone}); err != nil {
		return nil, analysis("Invalid default value '%s' for column %s: %v", text, c.Name, err)
	}
	text = string(value.AppendTextFor(nil, c.Type, c.Type, probe.Raw(0)))
	return &text, nil
}

// localInitial is the Initial of a column of instants, as a client in a zone reads it.
func localInitial(c *meta.Column, zone *time.Location) *string {
	if c.Initial == nil {
		return nil
	}
	clock := value.Clock{Zone: zone}
	at, _ := clock.Parse([]byte(*c.Initial), c.Type.Scale) // it is canonical
	return new(string(clock.AppendExactly(nil, at, c.Type)))
}

func (b *builder) modifyColumn(d *ColumnDef, at position) error {
	i, err := b.existing(d.Name)
	if err != nil {
		return err
	}
	c, err := b.column(d)
	if err != nil {
		return err
	}
	was := b.t.Columns[i]
	if was.Type.HasLocalZone() && c.Type.Kind == value.DateTime && !c.Type.IsInstant() { // as DESC shows it
		c.Type.Precision = value.WithLocalZone
		b.lose(c.Name, "it keeps WITH LOCAL TIME ZONE")
	}
	if strings.HasPrefix(was.Declared, "timestamp") && !was.Type.IsInstant() && c.Type.HasLocalZone() && !d.LocalZone {
		c.Type.Precision = was.Type.Precision // a TIMESTAMP from before 0.9.0 has no zone, and a change of its default must not shift it
	}
	b.completeDefault(&c)
	c.UniqueID, c.Name, c.Initial, c.Key = was.UniqueID, was.Name, was.Initial, was.Key || d.Key
	if b.plain && !d.Key && keyTypeError(&c) != nil {
		c.Key = false
	}
	c.Nullable = c.Nullable && !(c.Key && b.t.HasPrimaryKey())
	var zone *time.Location
	c.ConvertedIn = was.ConvertedIn
	if was.Type.IsInstant() && !c.Type.IsInstant() {
		zone = b.now.Location()
		c.ConvertedIn, c.Initial = zone.String(), localInitial(&was, zone)
	}
	if c.Initial != nil && c.Type != was.Type {
		// A load that began before the column was added still needs it. If it does not fit, no
		// stored row can keep it either, and that load gets the new default, if there is one.
		text := value.RoundFor([]byte(*c.Initial), was.Type.Kind, c.Type.Kind)
		if c.Initial, err = canonical(&c, string(text), zone); err != nil {
			c.Initial, _ = b.initial(&c, d)
		}
	}
	if err := hashTypeError(&c); err != nil && slices.Contains(b.hashed, c.UniqueID) {
		return err
	}
	b.t.Columns = slices.Delete(b.t.Columns, i, i+1)
	return cmp.Or(checkDefault(&c), b.place(c, d, at, i))
}

// editColumn is the change that applies edit to a column.
func editColumn(name string, edit func(*meta.Column)) change {
	return func(b *builder) error {
		i, err := b.existing(name)
		if err != nil {
			return err
		}
		edit(&b.t.Columns[i])
		b.completeDefault(&b.t.Columns[i])
		return checkDefault(&b.t.Columns[i])
	}
}

// setSeriesKey stores the names as their columns spell them.
func (b *builder) setSeriesKey(list string) error {
	b.t.Props.SeriesKey = list
	cols, err := prop.SeriesKey(b.t)
	names := make([]string, len(cols))
	for i, c := range cols {
		names[i] = c.Name
	}
	b.t.Props.SeriesKey = prop.JoinNames(names)
	return err
}

func (b *builder) dropColumn(name string) error {
	i, err := b.existing(name)
	series := prop.SplitNames(b.t.Props.SeriesKey)
	switch {
	case err != nil:
		return err
	case b.t.Columns[i].Name == b.t.Sequence():
		return analysis("Can not drop sequence column[%s]", name)
	case len(series) > 0 && series[len(series)-1] == b.t.Columns[i].Name:
		return analysis("cannot drop column %s, which is the time of series_key: change the property first", name)
	case b.t.Columns[i].Key && b.t.Keys == meta.UniqueKeys:
		return analysis("Can not drop key column in Unique data model table")
	}
	b.t.Indexes = slices.DeleteFunc(b.t.Indexes, func(x meta.Index) bool {
		return slices.Contains(x.Columns, b.t.Columns[i].Name) && (len(x.Columns) == 1 || x.Kind == meta.ForeignKey)
	})
	b.replaceMentions(name)
	b.t.Columns = slices.Delete(b.t.Columns, i, i+1)
	return nil
}

func (b *builder) renameColumn(from, to string) error {
	i, err := b.existing(from)
	if err == nil && b.t.ColumnByName(to) != i {
		err = b.columnName(to)
	}
	if err != nil {
		return err
	}
	b.t.Columns[i].Name = to
	b.replaceMentions(from, to)
	return nil
}

// replaceMentions replaces a column's name in indexes and properties, by one name or none.
func (b *builder) replaceMentions(name string, with ...string) {
	replace := func(names []string) (out []string) {
		for _, n := range names {
			if strings.EqualFold(n, name) {
				out = append(out, with...)
			} else {
				out = append(out, n)
			}
		}
		return out
	}
	for i := range b.t.Indexes {
		b.t.Indexes[i].Columns = replace(b.t.Indexes[i].Columns)
	}
	p := &b.t.Props
	p.SequenceCol = strings.Join(replace([]string{p.SequenceCol}), "")
	p.SeriesKey = prop.JoinNames(replace(prop.SplitNames(p.SeriesKey)))
	for _, list := range []*string{&p.BloomFilterColumns, &p.RowStoreColumns} {
		names := strings.Split(*list, ",")
		for i, n := range names {
			if strings.EqualFold(strings.TrimSpace(n), name) {
				names[i] = name
			}
		}
		*list = strings.Join(replace(names), ",")
	}
}

func (b *builder) reorder(names []string) error {
	var ordered []meta.Column
	for _, name := range names {
		i := b.t.ColumnByName(name)
		if i < 0 {
			return analysis("Column[%s] does not exist or is listed twice", name)
		}
		ordered = append(ordered, b.t.Columns[i])
		b.t.Columns = slices.Delete(b.t.Columns, i, i+1)
	}
	if len(b.t.Columns) > 0 {
		return analysis("Reorder stmt should contains all columns: %s is missing", b.t.Columns[0].Name)
	}
	b.t.Columns = ordered
	return nil
}

func (b *builder) renameIndex(from, to string) error {
	switch i, other := b.findIndex(from, false), b.findIndex(to, false); {
	case i < 0:
		return analysis("index %s does not exist", from)
	case b.t.Indexes[i].Kind == meta.PrimaryKey:
		return analysis("the PRIMARY KEY cannot be renamed")
	case other >= 0 && other != i:
		return analysis("Duplicate index name '%s'", to)
	default:
		b.t.Indexes[i].Name = to
		return checkIndexName(to)
	}
}
