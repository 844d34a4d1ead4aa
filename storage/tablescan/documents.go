package tablescan

import (
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// needsParts reports whether the scan or a DELETE reads a split column, in a file with these paths.
func (s *source) needsParts(paths []string) bool {
	return slices.ContainsFunc(s.layout.columns, func(c column) bool { return c.parts != nil }) ||
		paths != nil && slices.ContainsFunc(block.Tested(s.deletes()), func(c value.Column) bool { return parquet.PartsOf(paths, &c) != nil })
}

// ReadsSplit reports whether the scan needs split documents, which the engine cannot read.
func (s *Scan) ReadsSplit() bool {
	return slices.ContainsFunc(s.Units, func(u *Unit) bool { return u.source.split })
}

// assemble is gather for a split column. A rare path, or a test for NULL, needs only the shapes.
func (u *Unit) assemble(f *file, dst *block.Column, c *column, rows []int32) error {
	parts := c.parts.Columns
	b := block.New(value.Types(parts))
	if err := u.shapes(f, b.Col(0), c, rows); err != nil {
		return err
	}
	if !parquet.HasHoles(b.Col(0)) {
		dst.AppendColumn(b.Col(0))
		return nil
	}
	for i := 1; i < len(parts); i++ {
		if err := u.gather(f, b.Col(i), asStored(&parts[i]), rows); err != nil {
			return err
		}
	}
	b.EndRows(len(rows))
	return c.parts.Join(dst, b)
}

// shapes fills an empty column with the wanted part of some rows' shapes. It searches each shape of a dictionary once.
func (u *Unit) shapes(f *file, dst *block.Column, c *column, rows []int32) error {
	stored := asStored(&c.parts.Columns[0])
	if !c.converted() {
		return u.gather(f, dst, stored, rows)
	}
	dictionary, err := u.dictionary(f, stored)
	if err != nil {
		return err
	}
	shapes := block.NewColumn(c.wanted.Type)
	if dictionary == nil || dictionary.Len() > len(rows) {
		err := u.gather(f, shapes, stored, rows)
		if err == nil {
			c.appendWanted(dst, shapes)
		}
		return err
	}
	v, err := u.vector(f, stored)
	if err == nil {
		c.appendWanted(shapes, dictionary.Column())
		dst.Gather(shapes, v.Codes(nil, rows))
	}
	return err
}

func (c *column) appendWanted(dst, shapes *block.Column) {
	nullTested, path := c.nullTested(), c.wanted.Path
	for row := range shapes.Len() {
		switch part := path.In(shapes.Raw(row)); {
		case shapes.IsNull(row), path != "" && part == nil:
			dst.AppendNull()
		case nullTested:
			dst.AppendBytes([]byte("0"))
		default:
			dst.AppendBytes(part)
		}
	}
}
