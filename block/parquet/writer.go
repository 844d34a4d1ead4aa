package parquet

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

const (
	// scanGroupRows is the size of a row group in DuckDB, which scans one with one thread.
	scanGroupRows = 122880
	// lookupGroupRows is for files that are read by key, where one row unpacks its whole group.
	lookupGroupRows = 16384
)

// groupRows is how many rows a row group has if they are narrow.
func groupRows(cols []value.Column) int {
	unique := slices.ContainsFunc(cols, func(c value.Column) bool { return c.DeleteSign })
	if unique && !slices.ContainsFunc(cols, func(c value.Column) bool { return c.RowStore }) {
		return lookupGroupRows
	}
	return scanGroupRows
}

// GroupBytes is the size of the rows of a row group, for a process that has so much memory to
// write and merge files with. A merge holds a group of each input.
func GroupBytes(memory int64) int { return int(min(max(memory/64, 1<<20), 16<<20)) }

// Info describes a written file.
type Info struct {
	Rows int64
	// Bytes is the size of the file, RowBytes the memory that its rows take in blocks.
	Bytes, RowBytes int64
}

// Writer writes one file. The rows stay in their order; Merge expects that of the key columns.
// It takes the memory of about two row groups, and belongs to one goroutine.
type Writer struct {
	cols              []value.Column
	keys              []int
	sortKey           string
	paths             [][]string
	maxRows, maxBytes int

	out *bufio.Writer
	at  int64
	// err is the first failure. Nothing is written after it.
	err    error
	footer footer
	groups []Group
	// fields are those of the word filters.
	fields  []fulltext.Field
	filters WordFilters
	// ahead, if it is set, waits for the filters that filterAhead has begun.
	ahead func() *filterMaker
	// held are the rows of the next group.
	held   *block.Block
	widths []int32

	// shredders make the columns that follow cols in the file.
	shredders   []*shredder
	pathsChosen bool
	// splits is set by SplitDocuments. Then time is the place of the first DATETIME among cols, or -1.
	splits bool
	time   int
}

// NewWriter begins a file whose columns have their unique ids as field_id. A row group has rows
// of at most groupBytes, or one row.
func NewWriter(out io.Writer, cols []value.Column, groupBytes int) *Writer {
	w := &Writer{cols: cols, sortKey: sortKey(cols), maxRows: groupRows(cols), maxBytes: groupBytes, out: bufio.NewWriterSize(out, 32<<10), held: block.New(value.Types(cols))}
	w.footer = footer{Version: 2, CreatedBy: createdBy, Schema: []field{{Name: "rowset"}}, Groups: []rowGroup{}}
	for i := range cols {
		if cols[i].Key {
			w.keys = append(w.keys, i)
		}
		w.addField(&cols[i])
	}
	w.write([]byte(magic))
	return w
}

func (w *Writer) addField(c *value.Column) {
	w.paths = append(w.paths, []string{c.Name})
	w.footer.Schema = append(w.footer.Schema, fieldOf(c))
	w.footer.Schema[0].Children++
	w.footer.Orders = append(w.footer.Orders, format.ColumnOrder{Value: &format.TypeDefinedOrder{}})
}

func (w *Writer) fail(err error) {
	if w.err == nil {
		w.err = err
	}
}

func (w *Writer) write(p []byte) {
	if w.err == nil {
		_, w.err = w.out.Write(p)
		w.at += int64(len(p))
	}
}

// writeStruct returns the length of what it wrote.
func (w *Writer) writeStruct(v any) int {
	p, err := thrift.Marshal(compact, v)
	w.fail(err)
	w.write(p)
	return len(p)
}

// check refuses a block whose values would be misread as those of the file's columns.
func (w *Writer) check(b *block.Block) error {
	if b.NumCols() != len(w.cols) {
		w.fail(fmt.Errorf("BUG: a block of %d columns for a file of %d", b.NumCols(), len(w.cols)))
	}
	for i := 0; i < len(w.cols) && w.err == nil; i++ {
		if got, want := b.Col(i).Type(), w.cols[i].Type; got.Kind != want.Kind || got.Scale != want.Scale {
			w.fail(fmt.Errorf("BUG: column %q has type %s in a block, and %s in its file", w.cols[i].Name, got, want))
		}
	}
	return w.err
}

// Write appends the rows of b, which it does not keep.
func (w *Writer) Write(b *block.Block) error {
	if w.check(b) != nil {
		return w.err
	}
	if w.held.Rows()+b.Rows() <= w.maxRows && w.held.Bytes()+b.Bytes() <= w.maxBytes {
		w.held.AppendBlock(b)
		return nil
	}
	widths := w.widthsOf(b, b.SortPermutation(nil))
	for from := 0; from < b.Rows() && w.err == nil; {
		n := fitting(widths[from:], w.maxRows-w.held.Rows(), w.maxBytes-w.held.Bytes())
		if w.held.Rows() == 0 {
			n = max(n, 1)
		}
		w.held.AppendRange(b, from, from+n)
		if from += n; from < b.Rows() {
			w.endGroup()
		}
	}
	return w.err
}

// WriteRows appends the rows of b that rows name, as row groups of their own and of about one
// size. They are copied only into the file.
func (w *Writer) WriteRows(b *block.Block, rows []int32) error {
	if w.check(b) != nil || len(rows) == 0 {
		return w.err
	}
	w.endGroup()
	w.samplePaths(b, rows)
	widths, total := w.widthsOf(b, rows), 0
	for _, n := range widths {
		total += int(n)
	}
	groups := max(ceil(len(rows), w.maxRows), ceil(total, w.maxBytes-w.maxBytes/16))
	for each := ceil(len(rows), groups); len(rows) > 0 && w.err == nil; {
		n := max(fitting(widths, each, w.maxBytes), 1)
		w.filterAhead(b, rows[:n])
		w.writeGroup(b, rows[:n], nil)
		rows, widths = rows[n:], widths[n:]
	}
	return w.err
}

func ceil(n, by int) int { return (n + by - 1) / by }

// widthsOf are the sizes of rows. They are valid until the next call.
func (w *Writer) widthsOf(b *block.Block, rows []int32) []int32 {
	w.widths = resize(w.widths, len(rows))
	clear(w.widths)
	fixed := 0
	for n := range w.cols {
		fixed += w.cols[n].Type.Width()
		addLengths(w.widths, b.Col(n), rows)
	}
	for i := range w.widths {
		w.widths[i] += int32(fixed)
	}
	return w.widths
}

// addLengths adds the sizes of some values of c to widths, if they are texts.
func addLengths(widths []int32, c *block.Column, rows []int32) {
	if !c.Type().IsVar() {
		return
	}
	offsets := c.Offsets()
	for i, row := range rows {
		widths[i] += 4 + offsets[row+1] - offsets[row]
	}
}

// fitting is how many rows, from the first on, stay within both limits.
func fitting(widths []int32, rows, bytes int) int {
	rows = min(rows, len(widths))
	for i, n := range widths[:rows] {
		if bytes -= int(n); bytes < 0 {
			return i
		}
	}
	return rows
}

// endGroup writes the rows that are held.
func (w *Writer) endGroup() {
	if w.held.Rows() > 0 {
		w.writeGroup(w.held, w.held.SortPermutation(nil), nil)
		w.held.Reset()
	}
}

// groupValues returns a column of a row group, as the places of its rows in a vector. They are valid until the next call.
type groupValues func(column int) (c *block.Column, rows []int32)

// writeGroup writes a row group. If same is set, it has these very rows, and what is stored
// there is copied instead of being encoded again.
func (w *Writer) writeGroup(b *block.Block, rows []int32, same *part) {
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	w.samplePaths(b, rows)
	g := Group{Rows: len(rows)}
	g.Low, g.High = w.keyRange(b, w.outermost(e, b, rows))
	chunks := make([]chunk, len(w.cols))
	for i := range chunks {
		if at := w.copyable(same, i); at >= 0 {
			chunks[i] = w.copyChunk(same, at, i)
			g.Bytes += len(b.Col(i).Data()) + 4*len(b.Col(i).Offsets())
			continue
		}
		g.Bytes += w.encodeColumn(e, b, rows, i)
		chunks[i] = w.writeChunk(e, i, len(rows))
	}
	values := func(column int) (*block.Column, []int32) { return b.Col(column), rows }
	chunks = append(chunks, w.writePaths(e, values, same)...)
	w.writeFilters(values, same)
	w.addGroup(g, chunks)
}

func (w *Writer) addGroup(g Group, chunks []chunk) {
	stored := rowGroup{Chunks: chunks, Rows: int64(g.Rows)}
	for i := range chunks {
		stored.Size += chunks[i].Meta.PlainSize
	}
	w.groups, w.footer.Groups = append(w.groups, g), append(w.footer.Groups, stored)
	w.footer.Rows += stored.Rows
}

// outermost narrows rows to those that may have the least or the greatest key, if that begins with
// an integer or a time. They are valid until e encodes.
func (w *Writer) outermost(e *encoder, b *block.Block, rows []int32) []int32 {
	if len(w.keys) == 0 {
		return rows
	}
	c := b.Col(w.keys[0])
	if as := physical(w.cols[w.keys[0]].Type); as != format.Int32 && as != format.Int64 || c.NullCount() > 0 {
		return rows
	}
	least, most := e.load(c, rows)
	e.present = e.present[:0]
	for i, word := range e.words {
		if word == least || word == most {
			e.present = append(e.present, rows[i])
		}
	}
	return e.present
}

// keyRange does not trust the rows to be sorted: reads by key would miss rows otherwise.
func (w *Writer) keyRange(b *block.Block, rows []int32) (low, high string) {
	least, most := int(rows[0]), int(rows[0])
	for _, row := range rows[1:] {
		if b.CompareRows(w.keys, int(row), most) >= 0 {
			most = int(row)
		} else if b.CompareRows(w.keys, int(row), least) < 0 {
			least = int(row)
		}
	}
	return string(b.AppendKey(nil, w.keys, least)), string(b.AppendKey(nil, w.keys, most))
}

// Close writes the rest of the file. It neither closes nor syncs what it writes to.
func (w *Writer) Close() (Info, error) {
	w.endGroup()
	w.addEntries()
	err := w.writeFooter()
	info := Info{Rows: w.footer.Rows, Bytes: w.at}
	for _, g := range w.groups {
		info.RowBytes += int64(g.Bytes)
	}
	return info, err
}

func (w *Writer) addEntries() {
	w.footer.Entries = []format.KeyValue{{Key: sortKeyEntry, Value: w.sortKey}, {Key: groupsEntry, Value: encodeGroups(w.groups)}}
	if len(w.filters.names) > 0 {
		w.footer.Entries = append(w.footer.Entries, format.KeyValue{Key: filtersEntry, Value: w.filters.encode()})
	}
}

func (w *Writer) writeFooter() error {
	n := w.writeStruct(&w.footer)
	w.write(append(binary.LittleEndian.AppendUint32(nil, uint32(n)), magic...))
	if w.err == nil {
		w.err = w.out.Flush()
	}
	return w.err
}
