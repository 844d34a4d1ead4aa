package insert

import (
	"cmp"
	"errors"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// CheckWidth refuses a query of n columns unless the target takes as many.
func (g *Target) CheckWidth(n int) error {
	if n == g.Width() {
		return nil
	}
	return doriserr.New(doriserr.ColumnCount, "Column count doesn't match value count: the query has %d columns, the INSERT takes %d", n, g.Width())
}

// Instants says which of the values of a row go to columns of instants.
func (g *Target) Instants() []bool {
	instants := make([]bool, g.Width())
	for i := range instants {
		instants[i] = g.Column(i).Type.IsInstant()
	}
	return instants
}

// Kinds are those of the columns to which the values of a row go.
func (g *Target) Kinds() []value.Kind {
	kinds := make([]value.Kind, g.Width())
	for i := range kinds {
		kinds[i] = g.Column(i).Type.Kind
	}
	return kinds
}

// Converter turns the result of a query into rows of a table. Each value is treated
// as its literal would be in VALUES. A Converter belongs to one goroutine.
type Converter struct{ d Decoder }

// NewConverter returns the converter for one statement.
func NewConverter(t *Target) *Converter { return &Converter{Decoder{target: t}} }

// NewAssigner returns a strict converter for Assign and Now. now is in the session's zone, and lossy is that of block.ConvertOptions.
func NewAssigner(t *meta.Table, now time.Time, lossy bool) *Converter {
	g := &Target{table: t}
	g.set(now, now.Location(), true)
	g.opts.Lossy = lossy
	return NewConverter(g)
}

// Assign appends a value of src to dst, as one of the table's column at.
func (c *Converter) Assign(dst *block.Column, at int, src *block.Column, row int) error {
	c.d.at, c.d.row = at, dst.Len()+1
	if src.IsNull(row) && !c.d.target.table.Columns[at].Nullable {
		return c.d.valueError(nil)
	}
	if err := c.d.convert(dst, src, row); err != nil {
		return c.d.rejected(dst, err, new(bool))
	}
	if function.IsYear(c.d.target.table.Columns[at].Declared) {
		completeYear(dst)
	}
	return nil
}

// Now appends the time of the statement.
func (c *Converter) Now(dst *block.Column) error { return c.d.target.appendNow(dst, dst.Type().Scale) }

// Result counts the rows of all blocks so far.
func (c *Converter) Result() Result { return c.d.res }

// Numbered notes the first automatic id of a block for the Result.
func (c *Converter) Numbered(id int64) { c.d.res.FirstID = cmp.Or(c.d.res.FirstID, id) }

// Doubted notes a ShortYear of the query for the Result.
func (c *Converter) Doubted(date string) { c.d.res.ShortYear = cmp.Or(c.d.res.ShortYear, date) }

// Append converts the rows of src and appends them to dst, which has the columns of
// the target's table. After an error dst is as before and the statement has failed.
func (c *Converter) Append(dst, src *block.Block) error {
	if err := c.d.target.CheckWidth(src.NumCols()); err != nil {
		return err
	}
	base := dst.Rows()
	for row := range src.Rows() {
		if err := c.row(dst, src, row); err != nil {
			dst.Truncate(base)
			if errors.Is(err, block.ErrFull) {
				return doriserr.Wrap(doriserr.ExceededLimit, err, "the rows of the query are too large")
			}
			return err
		}
	}
	c.d.res.Loaded += dst.Rows() - base
	return nil
}

func (c *Converter) row(dst, src *block.Block, row int) error {
	d, bad := &c.d, false
	d.row++
	for i, at := range d.target.cols {
		d.at = at
		if err := d.convert(dst.Col(at), src.Col(i), row); err != nil {
			if err = d.rejected(dst.Col(at), err, &bad); err != nil {
				return err
			}
		}
	}
	return d.endRow(dst, bad)
}

// convert appends a computed value as if it were a literal.
func (d *Decoder) convert(dst, src *block.Column, row int) error {
	switch t := src.Type(); {
	case src.IsNull(row):
		return d.null(dst)
	case t.IsNested() && dst.Type().IsNested():
		return d.typed(dst, src.Raw(row))
	case t.IsNested() && dst.Type().IsJSON():
		return d.text(dst, value.JSONWriterOf(t)(nil, src.Raw(row)))
	case t.IsJSON() && dst.Type().IsJSON():
		return d.text(dst, src.Raw(row))
	case t.Kind == value.Boolean && dst.Type().IsJSON():
		return d.truth(dst, src.Raw(row)[0] != 0)
	case t.IsSet() && t == dst.Type(): // it is canonical already, and may be larger than a client's value
		if !dst.Fits(len(src.Raw(row))) {
			return block.ErrFull
		}
		dst.AppendFrom(src, row)
		return nil
	case t.IsVar():
		return d.text(dst, value.Text(t, value.RoundFor(src.Raw(row), t.Kind, dst.Kind())))
	case t.IsInstant() && !dst.Type().IsInstant():
		clock := value.Clock{Zone: d.target.opts.Loc}
		if t.ShowsOffset() && dst.Type().IsVar() {
			return d.text(dst, clock.Append(d.scratch[:0], src.Int64(row), t.Scale))
		}
		return d.moment(dst, value.AppendDateTime(d.scratch[:0], clock.Local(src.Int64(row)), t.Scale))
	case t == dst.Type() && t.Kind <= value.Double:
		// Decimals and dates are not copied: the engine's exceed the range of a column.
		dst.AppendFrom(src, row)
		return nil
	}
	d.scratch = value.AppendText(d.scratch[:0], src.Type(), src.Raw(row))
	if src.Type().Kind <= value.Decimal {
		return d.numeral(dst, d.scratch, src.Kind())
	}
	return d.moment(dst, d.scratch)
}
