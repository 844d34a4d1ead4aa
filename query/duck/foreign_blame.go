package duck

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"os"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// The engine's errors about a Parquet file name no column. These functions find it afterwards.

// blameValues adds to an error the first of some columns that cannot be read by itself. The
// caller holds no slot.
func (f *ForeignFile) blameValues(ctx context.Context, columns []int, err error) error {
	if !doriserr.Is(err, doriserr.DataQuality) {
		return err
	}
	for _, c := range columns {
		name := f.cols[c].name
		alone := f.each(ctx, "SELECT max(hash("+quoteIdent(name)+")) IS NULL FROM "+f.scan(), func(*block.Block, int) {})
		if doriserr.Is(alone, doriserr.DataQuality) {
			return doriserr.Wrap(doriserr.DataQuality, alone, "column %s", name)
		}
		if alone != nil {
			break
		}
	}
	return err
}

// Numbers of parquet.thrift.
const (
	physicalInt32, physicalInt64, physicalBytes, physicalFixed = 1, 2, 6, 7

	convertedBSON = 20
)

// annotates reports whether the engine takes a converted type on a physical one.
func annotates(converted, physical int64) bool {
	switch converted {
	case 0, 4: // UTF8, ENUM
		return physical == physicalBytes || physical == physicalFixed
	case 5, 19, 21: // DECIMAL, JSON, INTERVAL
		return true
	case 6, 7, 11, 12, 13, 15, 16, 17: // DATE, TIME_MILLIS, integers of up to 32 bits
		return physical == physicalInt32
	case 8, 9, 10, 14, 18: // TIME_MICROS, timestamps, integers of 64 bits
		return physical == physicalInt64
	}
	return false
}

// blameSchema adds to an error the column for whose type the engine refuses the whole file.
func (f *ForeignFile) blameSchema(err error) error {
	if !doriserr.Is(err, doriserr.DataQuality) {
		return err
	}
	file, openErr := os.Open(f.path)
	if openErr != nil {
		return err
	}
	defer file.Close()
	switch column, converted := refusedColumn(footerOf(file)); {
	case column == "":
		return err
	case converted == convertedBSON:
		return doriserr.New(doriserr.DataQuality, "cannot read column %s of %s: BSON is not supported: write it as JSON, or leave it out of the file", column, f.what)
	default:
		return doriserr.Wrap(doriserr.DataQuality, err, "column %s", column)
	}
}

// footerOf reads the FileMetaData of a Parquet file; it has failed if there is none.
func footerOf(file *os.File) *compactReader {
	var tail [8]byte
	end, err := file.Seek(-int64(len(tail)), io.SeekEnd)
	if err == nil {
		_, err = io.ReadFull(file, tail[:])
	}
	size := int64(binary.LittleEndian.Uint32(tail[:]))
	footer := io.NewSectionReader(file, end-size, size)
	return &compactReader{r: bufio.NewReader(footer), footer: footer, failed: err != nil || size > end || string(tail[4:]) != "PAR1"}
}

// refusedColumn is the first column with a value whose converted type the engine refuses.
func refusedColumn(r *compactReader) (column string, converted int64) {
	r.eachLeaf(func(name string, numbers [7]int64) {
		if physical := numbers[1]; column == "" && numbers[6] >= 0 && !annotates(numbers[6], physical) {
			column, converted = name, numbers[6]
		}
	})
	return column, converted
}

// ForeignColumns names the columns of a Parquet file without starting an engine. It names none if the file cannot be read.
func ForeignColumns(path string) (names []string) {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	footerOf(file).eachLeaf(func(column string, _ [7]int64) { names = append(names, column) })
	return slices.Compact(names)
}

// eachLeaf visits the elements of a footer's schema that have no children, with the name of their column.
func (r *compactReader) eachLeaf(visit func(column string, numbers [7]int64)) {
	const schema = 2
	// Elements come depth first, after the root; missing is how many the present column still has.
	present, missing := "", int64(0)
	r.eachOfField(nil, schema, func(i int) {
		name, numbers := r.element()
		if i == 0 || r.failed {
			return
		}
		if missing == 0 {
			present, missing = name, 1
		}
		children := max(numbers[5], 0)
		missing += children - 1
		if children == 0 {
			visit(present, numbers)
		}
	})
}

// compactReader reads Thrift's compact protocol. Once it has failed it gives zeros.
type compactReader struct {
	r *bufio.Reader
	// footer is what r reads. Only raw needs it.
	footer *io.SectionReader
	failed bool
}

const (
	compactStop = iota
	compactTrue
	compactFalse
	compactByte
	compactInt16
	compactInt32
	compactInt64
	compactDouble
	compactBinary = 8
	compactList   = 9
	compactStruct = 12

	// Bounds for a damaged footer.
	maxCompactText, maxCompactDepth = 1 << 16, 8
)

func (r *compactReader) byte() byte {
	b, err := r.r.ReadByte()
	if r.failed = r.failed || err != nil; r.failed {
		return 0
	}
	return b
}

func (r *compactReader) unsigned() uint64 {
	n, err := binary.ReadUvarint(r.r)
	if r.failed = r.failed || err != nil; r.failed {
		return 0
	}
	return n
}

func (r *compactReader) signed() int64 {
	n := r.unsigned()
	return int64(n>>1) ^ -int64(n&1)
}

func (r *compactReader) text() string {
	n := r.unsigned()
	b := make([]byte, min(n, maxCompactText))
	_, err := io.ReadFull(r.r, b)
	r.failed = r.failed || err != nil || n > maxCompactText
	return string(b)
}

// field reads the head of the field that follows the one with the id last.
func (r *compactReader) field(last int64) (id int64, kind byte) {
	b := r.byte()
	if b != compactStop && b>>4 == 0 {
		return r.signed(), b
	}
	return last + int64(b>>4), b & 15
}

func (r *compactReader) list() (n uint64, kind byte) {
	b := r.byte()
	if n = uint64(b >> 4); n == 15 {
		n = r.unsigned()
	}
	return n, b & 15
}

// element reads a SchemaElement: its name, and its first numbers by field id, -1 where it has none.
func (r *compactReader) element() (name string, numbers [7]int64) {
	r.fields(numbers[:], 4, compactBinary, func() { name = r.text() })
	return name, numbers
}

// fields reads a struct. It sets numbers to the integer fields by id, or -1, calls read for one wanted field, and skips the others.
func (r *compactReader) fields(numbers []int64, wantedID int64, wantedKind byte, read func()) {
	for i := range numbers {
		numbers[i] = -1
	}
	for id, kind := r.field(0); kind != compactStop; id, kind = r.field(id) {
		switch {
		case id == wantedID && kind == wantedKind:
			read()
		case id > 0 && id < int64(len(numbers)) && (kind == compactInt32 || kind == compactInt64):
			numbers[id] = r.signed()
		default:
			r.skip(kind, 0)
		}
	}
}

// skip passes a field of one of the kinds that a footer has.
func (r *compactReader) skip(kind byte, depth int) {
	switch {
	case kind == compactTrue, kind == compactFalse:
	case kind == compactByte:
		r.byte()
	case kind >= compactInt16 && kind <= compactInt64:
		r.unsigned()
	case kind == compactDouble:
		r.discard(8)
	case kind == compactBinary:
		r.discard(r.unsigned())
	case kind == compactList && depth < maxCompactDepth:
		n, item := r.list()
		for ; n > 0 && !r.failed; n-- {
			r.skip(max(item, compactByte), depth+1) // in a list, a boolean takes a byte
		}
	case kind == compactStruct && depth < maxCompactDepth:
		for id, kind := r.field(0); kind != compactStop; id, kind = r.field(id) {
			r.skip(kind, depth+1)
		}
	default:
		r.failed = true
	}
}

// raw is skip, but returns the bytes of the field, and fails if they are too many.
func (r *compactReader) raw(kind byte, most int64) []byte {
	offset := func() int64 {
		read, _ := r.footer.Seek(0, io.SeekCurrent) // which cannot fail
		return read - int64(r.r.Buffered())
	}
	start := offset()
	r.skip(kind, 0)
	field := make([]byte, min(offset()-start, most))
	_, err := r.footer.ReadAt(field, start)
	r.failed = r.failed || err != nil || offset()-start > most
	return field
}

func (r *compactReader) discard(n uint64) {
	_, err := r.r.Discard(int(n))
	r.failed = r.failed || err != nil
}
