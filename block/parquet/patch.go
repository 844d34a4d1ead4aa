package parquet

import (
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"

	"dorisgo/value"
)

// Iceberg's smallest integer has 32 bits, and some of its readers cannot filter a column that a
// footer calls narrower. The pages are the same, so a few bytes of the footer make the difference.
//
// Likewise, only Iceberg's readers are told that a column of instants is in UTC. Our DuckDB would take it
// for another type, and could not filter it while it reads.

// Patch is a byte to be read in the place of a file's.
type Patch struct {
	At   int64
	Byte byte
}

// Patched reads a file with patches.
type Patched struct {
	File    io.ReaderAt
	Patches []Patch
}

// ReadAt implements io.ReaderAt.
func (f Patched) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	for _, patch := range f.Patches {
		if i := patch.At - at; 0 <= i && i < int64(n) {
			p[i] = patch.Byte
		}
	}
	return n, err
}

// The places of a column's annotations, as the Thrift ids that lead there from its SchemaElement.
var (
	convertedTypeAt = [3]int16{6}
	fieldIDAt       = [3]int16{9}
	adjustedToUTCAt = [3]int16{10, 8, 1}
	bitWidthAt      = [3]int16{10, 10, 1}
)

// patcher finds the patches that declare all small integers of a footer as of 32 bits, and its instants as in UTC.
type patcher struct {
	in thrift.BytesReader
	// start is where the footer begins in its file.
	start   int64
	patches []Patch
	// instants has the ids of such columns, and id is that of the current one.
	instants map[int32]bool
	id       int32
}

func findPatches(footer []byte, start int64, cols []value.Column) ([]Patch, error) {
	if len(footer) < schemaAt {
		return nil, io.ErrUnexpectedEOF
	}
	w := &patcher{in: compact.NewReaderFromBytes(footer[schemaAt:]), start: start + schemaAt, instants: map[int32]bool{}}
	for _, c := range cols {
		w.instants[c.UniqueID] = c.Type.IsInstant()
	}
	schema, err := w.in.ReadList()
	for i := int32(0); i < schema.Size && err == nil; i++ {
		err = w.fields([3]int16{}, 0)
	}
	return w.patches, err
}

// fields reads a struct, to which the first depth ids of path lead.
func (w *patcher) fields(path [3]int16, depth int) error {
	for id := int16(0); ; {
		f, err := w.in.ReadField()
		if err != nil || f.Type == thrift.STOP {
			return err
		}
		if !f.Delta {
			id = 0
		}
		if id += f.ID; depth < len(path) {
			path[depth] = id
		}
		if err := w.value(f.Type, path, depth+1); err != nil {
			return err
		}
	}
}

// maxSchemaDepth is beyond that of any annotation.
const maxSchemaDepth = 8

func (w *patcher) value(t thrift.Type, path [3]int16, depth int) error {
	at := w.start + int64(w.in.BytesRead())
	switch {
	case t == thrift.TRUE || t == thrift.FALSE:
		if path == adjustedToUTCAt && w.instants[w.id] {
			w.patches = append(w.patches, Patch{at - 1, 1<<4 | byte(thrift.TRUE)}) // the header of field 1 holds its value
		}
		return nil
	case t == thrift.STRUCT && depth < maxSchemaDepth:
		return w.fields(path, depth)
	case t == thrift.BINARY:
		_, err := w.in.ReadBytes()
		return err
	case t == thrift.I8:
		bits, err := w.in.ReadInt8()
		if path == bitWidthAt && bits < 32 {
			w.patches = append(w.patches, Patch{at, 32})
		}
		return err
	case t == thrift.I32:
		v, err := w.in.ReadInt32()
		if path == fieldIDAt {
			w.id = v
		}
		if old := deprecated.ConvertedType(v); path == convertedTypeAt && (old == deprecated.Int8 || old == deprecated.Int16) {
			w.patches = append(w.patches, Patch{at, byte(deprecated.Int32) << 1}) // in zigzag encoding
		}
		return err
	}
	return fmt.Errorf("its schema has a field of type %s", t)
}
