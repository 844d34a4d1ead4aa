package insert

import (
	"bytes"
	"math"
	"slices"

	"dorisgo/block"
)

// minBatchRows is the number of rows from which decoding by column is faster than decoding by row.
const minBatchRows = 6

// readBatch decodes the next rows by column, if they consist of parameters alone. If any of those rows causes an error
// or a warning, readBatch leaves no trace and returns false, so that readRow alone decides which row is blamed.
func (d *Decoder) readBatch(b *block.Block) bool {
	p, width := d.params, len(d.target.cols)
	if p == nil || d.row < d.nextBatch || len(p.types) < minBatchRows*width || len(p.long) > 0 || d.noBatches || d.ownRules() != nil {
		return false
	}
	most := rowsBetweenChecks - (d.row+1)%rowsBetweenChecks
	d.nextBatch = d.row + most
	rows, size := placeholderRows(d.src[d.pos:], width, most)
	if rows < minBatchRows || p.at+rows*width > len(p.types) || len(p.values) > math.MaxInt32 {
		return false
	}
	start, before := d.place(), d.res
	d.cells = block.Cells{Text: p.values, At: slices.Grow(d.cells.At[:0], rows*width)[:rows*width], Stride: width}
	ok := p.cut(d.cells.At)
	if ok {
		ok = d.appendBatch(b, p.types[start.param:], rows)
	}
	d.cells.Text = nil // an idle session must not pin the packet
	if !ok || d.rowUnconverted > 0 || d.res.ShortYear != before.ShortYear || len(d.res.Mended) > len(before.Mended) {
		b.Truncate(b.Rows())
		d.back(start)
		d.res, d.rowUnconverted = before, 0
		return false
	}
	b.EndRows(rows)
	d.row, d.pos = d.row+rows, d.pos+size
	return true
}

// placeholderRows counts up to most rows (?, ..., ?) that begin sql and are spelled alike. size is the length of their text.
func placeholderRows(sql []byte, width, most int) (rows, size int) {
	signs := 0
	for size = 1; size < len(sql) && sql[size] != ')'; size++ {
		if c := sql[size]; c == "?,"[signs%2] {
			signs++
		} else if c != ' ' && c != '\n' && c != '\t' {
			return 0, 0
		}
	}
	size = min(size+1, len(sql))
	gap, _, _ := bytes.Cut(sql[size:], []byte("("))
	if signs != 2*width-1 || string(bytes.Trim(gap, " \n\t")) != "," || !bytes.HasPrefix(sql[size+len(gap):], sql[:size]) {
		return 0, 0
	}
	next := sql[size:][:len(gap)+size]
	for rows = 1; rows < most && bytes.HasPrefix(sql[size:], next); rows++ {
		size += len(next)
	}
	return rows, size
}

// cut finds the next parameter for each of cells, and reports whether all of those parameters are sound.
func (p *Params) cut(cells []block.Cell) bool {
	first, off := p.at, p.off
	for i, t := range p.types[first:][:len(cells)] {
		size := int(wireTypes[t.Type].size)
		switch {
		case p.nulls[(first+i)>>3]>>((first+i)&7)&1 != 0 || t.Type == typeNull:
			cells[i].Start = block.NullCell
			continue
		case size > 0:
		case size == 0 || off >= len(p.values) || size == temporalSize && !temporalLength(t.Type, int(p.values[off])):
			return false
		case p.values[off] < 0xfb:
			size, off = int(p.values[off]), off+1
		default:
			head, length, ok := longLength(p.values[off:])
			if !ok {
				return false
			}
			size, off = length, off+head
		}
		cells[i] = block.Cell{Start: int32(off), End: int32(off + size)}
		off += size
	}
	p.at, p.off = first+len(cells), off
	return off <= len(p.values)
}

// appendBatch appends the rows in d.cells with their defaults, and reports whether the table takes them all.
func (d *Decoder) appendBatch(b *block.Block, types []ParamType, rows int) bool {
	t := d.target
	var err error
	for field := 0; field < len(t.cols) && err == nil; field++ {
		d.at = t.cols[field]
		err = d.appendField(b.Col(d.at), types[field:], field, rows)
	}
	for _, col := range t.fill {
		for row := 0; row < rows && err == nil; row++ {
			err = t.appendFill(b.Col(col), col)
		}
	}
	return err == nil && t.filter.Refuses(b, b.Rows(), rows) == ""
}

// appendField appends one parameter of each row. A client may send each with another type, so strings are converted in runs.
func (d *Decoder) appendField(c *block.Column, types []ParamType, field, rows int) (err error) {
	cells, stride := d.cells.At[field:], d.cells.Stride
	for row, end := 0, 0; row < rows && err == nil; row++ {
		for end = max(end, row); end < rows && isStringType(types[end*stride].Type); {
			end++
		}
		if row < end {
			row = c.AppendCells(&d.cells, field, row, end, &d.target.opts)
		}
		if row == rows {
			break
		}
		if t, cell := types[row*stride], cells[row*stride]; cell.Start == block.NullCell {
			err = d.null(c)
		} else {
			err = d.convertParam(c, ParamType{wireTypes[t.Type].as, t.Unsigned}, d.cells.Text[cell.Start:cell.End])
		}
	}
	return err
}
