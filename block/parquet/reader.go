package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/parquet-go/parquet-go/encoding/thrift"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// ErrForeign says that a file was not written by a Writer, or by a newer one.
var ErrForeign error = doriserr.New(doriserr.Unsupported,
	"the Parquet file was written by another release. A backend converts such files when it starts: its log says why it could not")

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, "the Parquet file is damaged: "+format, args...)
}

// Reader reads a file that a Writer wrote. It is safe for concurrent use.
type Reader struct {
	file io.ReaderAt
	// cols are among those that the file was written with.
	cols    []value.Column
	places  map[int32]place
	footer  footer
	groups  []Group
	sortKey string
	// footerAt is where the footer begins, and size where the file ends.
	footerAt, size int64
	// pathPlaces has the numbers of the columns of paths and of shapes, by their names.
	pathPlaces map[string]int
	// split has those of cols that places lacks.
	split   map[int32]*splitColumn
	filters WordFilters
}

// place is the number of a column in a file, and its type there.
type place struct {
	number int
	typ    value.Type
}

// Open reads the footer of a file of size bytes. cols are the columns that it was written with;
// any others that it has cannot be read.
func Open(in io.ReaderAt, size int64, cols []value.Column) (*Reader, error) {
	r, _, err := openChunks(in, size, cols)
	if err != nil {
		return nil, err
	}
	f := &r.footer
	if len(f.Entries) < 2 || f.Entries[0].Key != sortKeyEntry || f.Entries[1].Key != groupsEntry {
		return nil, ErrForeign
	}
	for _, e := range f.Entries[2:] {
		if e.Key == filtersEntry {
			r.filters = decodeFilters(e.Value, f.Groups, r.footerAt)
		}
	}
	r.sortKey = f.Entries[0].Value
	r.groups, err = decodeGroups(f.Entries[1].Value, f.Groups)
	return r, err
}

// openChunks is Open without the footer's entries, which WriteDefaults leaves out. It also returns the footer's bytes.
func openChunks(in io.ReaderAt, size int64, cols []value.Column) (*Reader, []byte, error) {
	p, end, err := readFooter(in, size)
	if err != nil {
		return nil, nil, err
	}
	// The footers of other programs have fields of other shapes, and need not be decoded.
	if !bytes.Contains(p, []byte(createdBy)) {
		return nil, nil, ErrForeign
	}
	r := &Reader{file: in, cols: cols, footerAt: end, size: size}
	if err := decodeStruct(p, &r.footer); err != nil || r.footer.CreatedBy != createdBy {
		return nil, nil, errors.Join(ErrForeign, err)
	}
	r.findPaths()
	return r, p, errors.Join(r.findColumns(), r.check(end))
}

// readFooter returns the bytes of the footer, and where they begin.
func readFooter(in io.ReaderAt, size int64) (p []byte, at int64, _ error) {
	length, err := footerLength(in, size)
	if err != nil {
		return nil, 0, err
	}
	p, at = make([]byte, length), size-8-length
	return p, at, readAt(in, p, at)
}

func footerLength(in io.ReaderAt, size int64) (int64, error) {
	var tail [8]byte
	if size < int64(len(magic)+len(tail)) {
		return 0, corrupt("it has only %d bytes", size)
	}
	if err := readAt(in, tail[:], size-8); err != nil {
		return 0, err
	}
	length := int64(binary.LittleEndian.Uint32(tail[:]))
	if string(tail[4:]) != magic || size-8-length < int64(len(magic)) {
		return 0, corrupt("it has no footer")
	}
	return length, nil
}

// decodeStruct decodes the Thrift value that p begins with.
func decodeStruct(p []byte, v any) error {
	return thrift.NewDecoder(boundedLists{compact.NewReaderFromBytes(p), len(p)}).Decode(v)
}

// boundedLists keeps a damaged length from asking for memory out of proportion.
type boundedLists struct {
	thrift.BytesReader
	size int
}

// ReadList implements thrift.Reader.
func (b boundedLists) ReadList() (thrift.List, error) {
	l, err := b.BytesReader.ReadList()
	if err == nil && (l.Size < 0 || int(l.Size) > b.size-b.BytesRead()) {
		err = io.ErrUnexpectedEOF
	}
	return l, err
}

// Discard is how the decoder skips a text. Without it, it would lose its place.
func (b boundedLists) Discard(n int) (int, error) {
	return b.BytesReader.(interface{ Discard(int) (int, error) }).Discard(n)
}

// check refuses a footer that names bytes that do not lie before end.
func (r *Reader) check(end int64) error {
	rows := int64(0)
	for _, g := range r.footer.Groups {
		ok := len(g.Chunks) > 0 && len(g.Chunks) == len(r.footer.Schema)-1 && 0 < g.Rows && g.Rows <= scanGroupRows
		for i := 0; ok && i < len(g.Chunks); i++ {
			m := &g.Chunks[i].Meta
			ok = m.Values == g.Rows && m.start() > 0 && m.Size > 0 && m.BloomLength >= 0 && m.start() < end && m.Size <= end-m.start()-int64(m.BloomLength)
		}
		if !ok {
			return corrupt("a row group lies outside of it or has no sensible size")
		}
		rows += g.Rows
	}
	if rows != r.footer.Rows {
		return corrupt("its row groups have %d rows instead of %d", rows, r.footer.Rows)
	}
	return nil
}

func readAt(in io.ReaderAt, p []byte, at int64) error {
	if n, err := in.ReadAt(p, at); n < len(p) {
		return fmt.Errorf("cannot read the Parquet file: %w", err)
	}
	return nil
}

func (r *Reader) findColumns() error {
	fields := make(map[int32]int, len(r.footer.Schema))
	for i, f := range r.footer.Schema {
		if f.ID.Valid {
			fields[f.ID.V] = i
		}
	}
	r.places, r.split = make(map[int32]place, len(r.cols)), map[int32]*splitColumn{}
	for _, c := range r.cols {
		at := fields[c.UniqueID] // the first field is the root
		if at > 0 && r.footer.Schema[at].Type.V == physical(c.Type) {
			r.places[c.UniqueID] = place{at - 1, c.Type}
		} else if err := r.findParts(&c, fields); err != nil {
			return err
		}
	}
	return nil
}

func errLacks(c *value.Column) error {
	return corrupt("it has no column %q of type %s", c.Name, c.Type)
}

// From returns a Reader that reads the same file through in, without decoding the footer again.
func (r *Reader) From(in io.ReaderAt) *Reader {
	other := *r
	other.file = in
	return &other
}

// WithRanks returns a Reader that also reads the columns of ranks that the file has.
func (r *Reader) WithRanks() (*Reader, error) {
	other := *r
	other.cols = slices.Clone(r.cols)
	for _, f := range r.footer.Schema {
		_, known := r.places[f.ID.V]
		if rank := RankColumn(f.ID.V); !known && f.ID.V >= RowRankID && f.Name == rank.Name {
			other.cols = append(other.cols, rank)
		}
	}
	return &other, other.findColumns()
}

// MemSize is about how much memory the Reader takes.
func (r *Reader) MemSize() int { return 400 * (len(r.groups) + 2) * len(r.footer.Schema) }

// Groups describes the row groups, in the order of the file. The caller must not change them.
func (r *Reader) Groups() []Group { return r.groups }

// SortedBy reports whether the keys of Groups are those of cols.
func (r *Reader) SortedBy(cols []value.Column) bool { return r.sortKey == sortKey(cols) }

// Stored returns the file's columns that have the unique ids of some of wanted.
func (r *Reader) Stored(wanted []value.Column) []value.Column {
	ids := make(map[int32]bool, len(wanted))
	for i := range wanted {
		ids[wanted[i].UniqueID] = true
	}
	return slices.DeleteFunc(slices.Clone(r.cols), func(c value.Column) bool { return !ids[c.UniqueID] })
}

// ReadGroup puts a row group into b, in place of what b had. cols are b's, and among the file's.
func (r *Reader) ReadGroup(b *block.Block, group int, cols []value.Column) error {
	return r.ReadRows(b, group, cols, nil)
}

// ReadRows is ReadGroup for some rows, whose numbers in the group are strictly ascending. nil stands for all.
func (r *Reader) ReadRows(b *block.Block, group int, cols []value.Column, rows []int32) error {
	b.Reset()
	g := &r.footer.Groups[group]
	for i := range cols {
		c, err := r.Chunk(group, &cols[i])
		if err == nil {
			err = c.Read(r.file, b.Col(i), rows)
		}
		if err != nil {
			return fmt.Errorf("column %q of row group %d: %w", cols[i].Name, group, err)
		}
	}
	n := len(rows)
	if rows == nil {
		n = int(g.Rows)
	}
	b.EndRows(n)
	return nil
}

// All yields each row group as a new block of cols, which are among the file's. It ends with the
// first error.
func (r *Reader) All(cols []value.Column) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for i := range r.groups {
			b := block.New(value.Types(cols))
			if err := r.ReadGroup(b, i, cols); !yield(b, err) || err != nil {
				return
			}
		}
	}
}
