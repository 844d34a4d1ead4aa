package parquet

import (
	"errors"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/value"
)

// File is an open Parquet file.
type File interface {
	// Columns are the names of its columns.
	Columns() []string
	// FirstCut is the first time of a column whose nanoseconds Read cuts off, or "".
	FirstCut(column int) (string, error)
	// Kind is that of a column, or of its elements if it is a list.
	Kind(column int) value.Kind
	// Read starts reading columns by their index. Each comes as a STRING, or may come as values if wanted has a type for it.
	Read(columns []int, wanted []value.Type) (Rows, error)
	Close() error
}

// Rows are rows of a file.
type Rows interface {
	// Next returns the next rows, one column for each that was asked for,
	// and io.EOF after the last. They are good until the next call.
	Next() (*block.Block, error)
	Close() error
}

// Decoder reads a Parquet body. It implements load.Decoder.
type Decoder struct {
	m    *load.Mapping
	open func() (File, error)
	file File
	rows Rows
	// block is what is decoded at present, at its next row; cols are the block's
	// columns of the source fields, or -1 for those that the file does not have.
	block  *block.Block
	at     int
	cols   []int
	fields [][]byte
	// types are those of the fields that are values.
	types []value.Type
}

// NewDecoder makes a decoder for a mapping whose source fields are found by name.
// The file is opened by the first Decode: that is when the body is read.
func NewDecoder(m *load.Mapping, open func() (File, error)) *Decoder {
	return &Decoder{m: m, open: open}
}

// Decode implements load.Decoder.
func (d *Decoder) Decode(r *load.Rows, maxBytes int) error {
	if d.rows == nil {
		if err := d.start(r); err != nil {
			return err
		}
	}
	for full := load.NewFull(d.m, maxBytes); ; {
		if d.block == nil || d.at == d.block.Rows() {
			b, err := d.rows.Next()
			if err != nil {
				return err
			}
			d.take(b)
		}
		size := d.row(r)
		if err := r.Stopped(); err != nil {
			return err
		}
		if full.Add(r, 1, size) {
			return nil
		}
	}
}

// start opens the file and finds the source fields in it.
func (d *Decoder) start(r *load.Rows) (err error) {
	if d.file, err = d.open(); err != nil {
		return err
	}
	if d.cols, err = d.m.Locate(d.file.Columns(), "the Parquet file"); err != nil {
		return err
	}
	r.WarnUnread(d.file.Columns(), d.cols, "the Parquet file")
	r.NoteKinds(d.cols, d.file.Kind)
	d.fields = make([][]byte, len(d.cols))
	d.types = make([]value.Type, len(d.cols))
	var wanted []int
	var types []value.Type
	for i, at := range d.cols {
		if at < 0 {
			continue
		}
		d.cols[i] = len(wanted)
		wanted = append(wanted, at)
		t := d.m.FieldType(i)
		types = append(types, value.Type{})
		if d.m.TakesValue(i) {
			types[d.cols[i]] = t
		}
		if !t.IsVar() { // only a string could keep nanoseconds
			continue
		}
		if cut, err := d.file.FirstCut(at); err != nil {
			return err
		} else if cut != "" {
			r.WarnOnce("Column " + d.m.FieldName(i) + ": the value '" + cut + "' is the first that was cut to microseconds. To keep all digits, write the file with a string or an integer there.")
		}
	}
	d.rows, err = d.file.Read(wanted, types)
	return err
}

// take makes a block the present one.
func (d *Decoder) take(b *block.Block) {
	d.block, d.at = b, 0
	for i, at := range d.cols {
		if at >= 0 && b.Col(at).Kind() != value.String && b.Col(at).Kind() != value.JSON {
			d.types[i] = b.Col(at).Type()
		}
	}
}

// row hands the next row on, and returns its size.
func (d *Decoder) row(r *load.Rows) (size int) {
	for i, at := range d.cols {
		switch {
		case at < 0:
			d.fields[i] = load.Missing
		case d.block.Col(at).IsNull(d.at):
			d.fields[i] = nil
		default:
			d.fields[i] = d.block.Col(at).Raw(d.at)
		}
		size += len(d.fields[i]) + 1
	}
	d.at++
	r.AppendTyped(d.fields, d.types)
	return size
}

// Close gives back what reading took.
func (d *Decoder) Close() error {
	var errs []error
	if d.rows != nil {
		errs = append(errs, d.rows.Close())
	}
	if d.file != nil {
		errs = append(errs, d.file.Close())
	}
	return errors.Join(errs...)
}
