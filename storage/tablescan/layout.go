package tablescan

import (
	"slices"
	"unique"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// layout says how the columns of a scan come from those that a rowset was written with.
type layout struct {
	written []value.Column
	columns []column
}

type column struct {
	wanted *value.Column
	// stored is nil for a column that was added later. Then initial has its value in all rows.
	stored  *value.Column
	initial *vector.Vector
	// as is set if the stored values have to be widened, or are the documents that contain the wanted path.
	as unique.Handle[conversion]
	// parts is set if the stored documents are split.
	parts *parquet.Parts
}

type conversion struct {
	typ  value.Type
	path value.Path
	// nullTested is set for split documents among Request.NullTested.
	nullTested bool
}

func (c *column) converted() bool { return c.as != unique.Handle[conversion]{} }

func (c *column) nullTested() bool { return c.converted() && c.as.Value().nullTested }

// asStored reads a column of a rowset as it is.
func asStored(c *value.Column) *column { return &column{wanted: c, stored: c} }

// layoutOf is for a rowset that stores some paths beside the columns that it was written with.
func (s *Scan) layoutOf(written []value.Column, paths []string) (*layout, error) {
	for _, l := range slices.Backward(s.layouts) {
		if len(l.written) == len(written) && (&l.written[0] == &written[0] || value.SameColumns(l.written, written)) {
			return l.withPaths(paths, s.NullTested), nil
		}
	}
	l := &layout{written, make([]column, len(s.Columns))}
	for i := range l.columns {
		c := &l.columns[i]
		c.wanted = &s.Columns[i]
		if err := c.find(written); err != nil {
			return nil, err
		}
	}
	s.layouts = append(s.layouts, l)
	return l.withPaths(paths, s.NullTested), nil
}

func (c *column) find(written []value.Column) error {
	if at := block.PlaceOf(written, c.wanted.UniqueID); at >= 0 {
		c.stored = &written[at]
		if c.wanted.Path != "" || !sameBytes(c.stored.Type, c.wanted.Type) {
			c.as = unique.Make(conversion{typ: c.wanted.Type, path: c.wanted.Path})
		}
		return nil
	}
	row, err := block.Defaults([]value.Column{*c.wanted})
	if err != nil {
		return err
	}
	c.initial = vector.Plain(row.Col(0))
	return nil
}

// maxDefaultBytes keeps a row group in bounds: a Reader copies a default into each row, while the engine has it once.
const maxDefaultBytes = 256

// defaultBytes is the size of the texts that each row gets from columns that were added later.
func (l *layout) defaultBytes() (n int) {
	for _, c := range l.columns {
		if c.initial != nil && c.wanted.Type.IsVar() {
			n += len(c.initial.Column().Data())
		}
	}
	return n
}

// sameBytes reports whether widening a type has left its values as they are.
func sameBytes(was, now value.Type) bool {
	return was.Width() == now.Width() && parquet.ReadsAs(was, now)
}

func (l *layout) withPaths(paths []string, nullTested []int32) *layout {
	if len(paths) == 0 {
		return l
	}
	own := &layout{l.written, slices.Clone(l.columns)}
	for i, c := range own.columns {
		if c.wanted.Type.Kind != value.Variant {
			continue
		}
		if stored := parquet.PathColumn(c.wanted.UniqueID, c.wanted.Path); slices.Contains(paths, stored.Name) {
			own.columns[i] = column{wanted: c.wanted, stored: &stored}
		} else {
			own.columns[i].parts = l.partsOf(paths, c.wanted)
		}
		if own.columns[i].parts != nil && slices.Contains(nullTested, int32(i)) {
			own.columns[i].as = unique.Make(conversion{c.wanted.Type, c.wanted.Path, true})
		}
	}
	return own
}

// partsOf gives the time the type that it was written with, since its cached vectors serve other scans too.
func (l *layout) partsOf(paths []string, c *value.Column) *parquet.Parts {
	p := parquet.PartsOf(paths, c)
	if p != nil && p.HasTime {
		if at := block.PlaceOf(l.written, p.Columns[1].UniqueID); at >= 0 {
			p.Columns[1] = l.written[at]
		}
	}
	return p
}

// convert makes the wanted values of a block of stored ones.
func (c *column) convert(b *block.Block) (*block.Column, error) {
	b, err := b.Project([]value.Column{*c.stored}, []value.Column{*c.wanted})
	if err != nil {
		return nil, err
	}
	return b.Col(0), nil
}
