package insert

import (
	"cmp"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/eval"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// hiddenPrefix starts the names of columns that only a column list reaches.
const hiddenPrefix = "__DORIS_"

// Target maps the values of a statement to the columns of a block that has all
// columns of the table in their order. It holds what belongs to one statement
// (the time of its defaults, its zone, strictness): Begin renews that, so that
// a session may keep the target of a table and column list. It belongs to one
// goroutine.
type Target struct {
	table *meta.Table
	// all says that the statement had no column list.
	all bool
	// cols is the block column of each value position.
	cols []int
	// fill are the columns that no value reaches; they take their defaults.
	fill []int
	// kept are those of them that an existing row keeps, in a partial update.
	kept []int
	// defaults has one row: the default of each column, NULL for none.
	defaults *block.Block
	// timed says that a default depends on the time of the statement.
	timed  bool
	strict bool
	now    time.Time
	opts   block.ConvertOptions
	filter partition.Filter
	// members are those of ENUM and SET columns, once a number has asked for one.
	members map[int][][]byte
	// rawBytes says that some column takes a string as bits or as a shape.
	rawBytes bool
}

// NewTarget maps the column list cols (nil for all columns) of a statement
// that started at now in a session of zone loc. Column names match without
// case. strict is enable_insert_strict.
func NewTarget(t *meta.Table, cols []string, now time.Time, loc *time.Location, strict bool) (*Target, error) {
	return mapColumns(t, cols, now, loc, strict, false)
}

// NewPartialTarget is NewTarget for enable_unique_key_partial_update. A kept column without
// a default gets NULL.
func NewPartialTarget(t *meta.Table, cols []string, now time.Time, loc *time.Location, strict bool) (*Target, error) {
	return mapColumns(t, cols, now, loc, strict, t.Keys == meta.UniqueKeys && cols != nil)
}

func mapColumns(t *meta.Table, cols []string, now time.Time, loc *time.Location, strict, partial bool) (*Target, error) {
	g := &Target{table: t, all: cols == nil, defaults: block.New(t.Types())}
	used := make([]bool, len(t.Columns))
	if cols == nil {
		for i, c := range t.Columns {
			if !strings.HasPrefix(c.Name, hiddenPrefix) {
				g.cols = append(g.cols, i)
				used[i] = true
			}
		}
	}
	for _, name := range cols {
		i := t.ColumnByName(name)
		if i < 0 {
			return nil, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in '%s'", name, t.Name)
		}
		if used[i] {
			return nil, doriserr.New(doriserr.Analysis, "Column '%s' specified twice", name)
		}
		g.cols = append(g.cols, i)
		used[i] = true
	}
	for i, u := range used {
		if u {
			continue
		}
		switch keeps, err := t.KeepsOmitted(i); {
		case partial && err != nil:
			return nil, err
		case partial && keeps:
			g.kept = append(g.kept, i)
		case !hasDefault(&t.Columns[i]):
			return nil, noDefault(&t.Columns[i])
		}
		g.fill = append(g.fill, i)
	}
	for i := range t.Columns {
		g.timed = g.timed || t.Columns[i].HasTimedDefault()
		g.rawBytes = g.rawBytes || t.Columns[i].Declared != "" && bytesKindOf(&t.Columns[i]) > asBinary
	}
	g.set(now, loc, strict)
	return g, cmp.Or(g.evaluate(), g.Into(nil))
}

// Into filters the rows that lie outside the named partitions, or outside all without names.
func (g *Target) Into(partitions []string) (err error) {
	g.filter, err = partition.NewFilter(g.table, partitions)
	g.filter.RefuseExpired(g.now, g.now.Location())
	return err
}

// IntoAgain is Into for rows that the table already has. They pass even if they have expired.
func (g *Target) IntoAgain(partitions []string) (err error) {
	g.filter, err = partition.NewFilter(g.table, partitions)
	return err
}

// IntoPresent is Into for rows that must not make automatic partitions.
func (g *Target) IntoPresent(partitions []string) (err error) {
	fixed := *g.table
	fixed.Partitioning.Auto = false
	g.filter, err = partition.NewFilter(&fixed, partitions)
	g.filter.RefuseExpired(g.now, g.now.Location())
	if g.table.Partitioning.Auto && len(partitions) == 0 {
		g.filter.Advice = "; INSERT OVERWRITE creates partitions only after SET enable_auto_create_when_overwrite = true"
	}
	return err
}

// PassHeldBack keeps the filter from dropping rows whose partitions a quota or metadata_memory_limit holds back.
// The backend then refuses the statement. Call it for each statement, after Into.
func (g *Target) PassHeldBack(db *meta.Database) { g.filter.Awaited = partition.HeldBack(db, g.table) }

// Begin makes the target that of a new statement.
func (g *Target) Begin(now time.Time, loc *time.Location, strict bool) error {
	zone := g.opts.Loc
	g.set(now, loc, strict)
	g.filter.RefuseExpired(g.now, g.now.Location())
	if g.timed || zone != loc {
		return g.evaluate()
	}
	return nil
}

func (g *Target) set(now time.Time, loc *time.Location, strict bool) {
	g.now, g.strict = now.In(cmp.Or(loc, time.UTC)), strict
	g.opts = block.ConvertOptions{Loc: loc, StringLimit: value.MaxStringLength, Lossy: !strict}
}

// Strict reports whether a bad value fails the statement.
func (g *Target) Strict() bool { return g.strict }

// Width is the number of values that a row must have.
func (g *Target) Width() int { return len(g.cols) }

// Column is the definition of the column that value position i fills.
func (g *Target) Column(i int) *meta.Column { return &g.table.Columns[g.cols[i]] }

// Omitted are the indexes of the columns that take their defaults.
func (g *Target) Omitted() []int { return g.fill }

// Kept are the omitted columns that an existing row keeps: some only in a partial update.
func (g *Target) Kept() []int { return g.kept }

// Table is the table of the target.
func (g *Target) Table() *meta.Table { return g.table }

// hasDefault reports whether a row may leave the column out.
func hasDefault(c *meta.Column) bool { return c.Default != nil || c.TakesNull() }

func noDefault(c *meta.Column) error {
	return doriserr.New(doriserr.Analysis, "Column has no default value, column=%s", c.Name)
}

// evaluate computes the row of defaults.
func (g *Target) evaluate() error {
	g.defaults.Reset()
	for i := range g.table.Columns {
		c := &g.table.Columns[i]
		if err := g.appendDefault(g.defaults.Col(i), c); err != nil {
			return doriserr.Wrap(doriserr.Internal, err, "default value of column %s", c.Name)
		}
	}
	g.defaults.EndRow()
	return nil
}

func (g *Target) appendDefault(dst *block.Column, c *meta.Column) error {
	switch d := c.Default; {
	case d == nil:
	case d.Kind == meta.DefaultLiteral:
		// A table of release 0.8.0 may have an INT with the default 1.5.
		return dst.AppendText([]byte(d.Text), &block.ConvertOptions{Loc: g.opts.Loc, Lossy: true})
	case d.Kind == meta.DefaultCurrentTimestamp:
		return g.appendNow(dst, d.Scale)
	case d.Kind == meta.DefaultCurrentDate:
		return g.appendTime(dst, eval.Today(g.now))
	}
	dst.AppendNull()
	return nil
}

// appendFill appends the default of column i to dst.
func (g *Target) appendFill(dst *block.Column, i int) error {
	src := g.defaults.Col(i)
	if !dst.Fits(len(src.Raw(0))) {
		return block.ErrFull
	}
	dst.AppendFrom(src, 0)
	return nil
}

// appendTime appends the statement's time or date, by way of its text unless the column has
// such a type.
func (g *Target) appendTime(dst *block.Column, v eval.Value) error {
	if dst.Type().Kind == v.Type.Kind {
		v.AppendTo(dst)
		return nil
	}
	return dst.AppendText(v.AppendText(nil), &g.opts)
}

// appendNow appends the statement's time with at most scale fraction digits. It is never rounded up.
func (g *Target) appendNow(dst *block.Column, scale uint8) error {
	switch t := dst.Type(); t.Kind {
	case value.Date:
		return g.appendTime(dst, eval.Today(g.now))
	case value.DateTime:
		scale = min(scale, t.Scale)
	}
	return g.appendTime(dst, eval.Now(g.now, scale).For(dst.Type()))
}
