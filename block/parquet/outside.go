package parquet

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/value"
)

// Other programs know nothing of shapes, nor of the default of a column that a file lacks. This file gives them
// both as ordinary chunks, and leaves the rest of a file as it is.

// successor returns a Writer that has the footer of r, and writes from an offset on.
func (r *Reader) successor(out io.Writer, at int64) *Writer {
	w := &Writer{out: bufio.NewWriterSize(out, 32<<10), at: at, footer: r.footer}
	f := &w.footer
	f.Schema, f.Groups, f.Orders = slices.Clone(f.Schema), slices.Clone(f.Groups), slices.Clone(f.Orders)
	for _, field := range f.Schema[1:] {
		w.paths = append(w.paths, []string{field.Name})
	}
	return w
}

// IsSplit reports whether one of the Reader's columns is split.
func (r *Reader) IsSplit() bool { return len(r.split) > 0 }

// WriteWhole writes the file again, with whole documents in the place of their shapes. Each row keeps its position.
// Each call must write the same bytes, since all attempts at an upload use one name.
func (r *Reader) WriteWhole(ctx context.Context, out io.Writer) error {
	w, whole := r.successor(out, 0), map[int][]value.Column{}
	for i, c := range r.cols {
		if s := r.split[c.UniqueID]; s != nil {
			at := s.places[0]
			whole[at], w.footer.Schema[at+1], w.paths[at] = r.cols[i:i+1], fieldOf(&c), []string{c.Name}
		}
	}
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	docs := block.New([]value.Type{{Kind: value.Variant}})
	w.footer.Groups, w.footer.Rows, w.sortKey, w.filters.names = []rowGroup{}, 0, r.sortKey, r.filters.names
	w.write([]byte(magic))
	for _, p := range (&Input{Reader: r}).appendParts(nil) {
		w.fail(context.Cause(ctx))
		chunks := make([]chunk, len(w.paths))
		for i := 0; i < len(chunks) && w.err == nil; i++ {
			if whole[i] == nil {
				chunks[i] = w.copyChunk(p, i, i)
				continue
			}
			if err := r.ReadGroup(docs, p.group, whole[i]); err != nil {
				return err
			}
			e.encode(docs.Col(0), whole[i][0].Type, docs.SortPermutation(nil))
			chunks[i] = w.writeChunk(e, i, p.Rows)
		}
		if w.err != nil {
			return w.err
		}
		w.copyFilters(p)
		w.addGroup(p.Group, chunks)
	}
	w.addEntries()
	return w.writeFooter()
}

// copyFilters writes all word filters of a part, whose file has those of the Writer.
func (w *Writer) copyFilters(p *part) {
	for _, name := range w.filters.names {
		old := p.in.filters.place(p.group, name)
		stored := make([]byte, old.pages*pageBytes)
		if old.pages > 0 {
			w.fail(readAt(p.in.file, stored, old.at))
		}
		w.filters.places = append(w.filters.places, filterPlace{w.at, old.pages})
		w.write(stored)
	}
}

// WriteDefaults writes a tail that gives the file more columns, in which each row has the column's default.
// The tail takes the place of the footer, and needs nothing but the footer. Only other programs read the result.
func (r *Reader) WriteDefaults(out io.Writer, added []value.Column) (tailBytes int64, _ error) {
	row, err := block.Defaults(added)
	if err != nil {
		return 0, err
	}
	w, first := r.successor(out, r.footerAt), len(r.footer.Schema)-1
	for _, c := range added {
		c.Name = fmt.Sprint("__DORIS_DEFAULT_", c.UniqueID) // a dropped column in the file may have the name
		w.addField(&c)
	}
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	firstRow := make([]int32, scanGroupRows)
	for n := range w.footer.Groups {
		g := &w.footer.Groups[n]
		g.Chunks = slices.Clip(g.Chunks)
		for i := range added {
			e.repeat(row.Col(i), firstRow[:g.Rows])
			c := w.writeChunk(e, first+i, int(g.Rows))
			g.Chunks, g.Size = append(g.Chunks, c), g.Size+c.Meta.PlainSize
		}
	}
	w.footer.Entries = nil
	err = w.writeFooter()
	return w.at - r.footerAt, err
}

// repeat is encode for rows that are all the first of c. It takes the memory of one text, however long that is.
func (e *encoder) repeat(c *block.Column, rows []int32) {
	if !c.Type().IsVar() || c.IsNull(0) {
		e.encode(c, c.Type(), rows)
		return
	}
	e.encode(c, c.Type(), rows[:1]) // for the statistics
	text := c.Raw(0)
	e.dictionaryData = append(binary.LittleEndian.AppendUint32(e.dictionaryData[:0], uint32(len(text))), text...)
	e.data, e.hashes, e.dict.words, e.encoding = e.data[:0], e.hashes[:0], resize(e.dict.words, 1), format.RLEDictionary
	e.levels(c, rows)
	e.data = appendRun(append(e.data, 1), len(rows), 0, 1)
}

// FooterAt is the offset of the file's footer.
func (r *Reader) FooterAt() int64 { return r.footerAt }
