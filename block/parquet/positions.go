package parquet

import (
	"encoding/binary"
	"io"
	"iter"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/value"
)

// positionColumns are those of a position delete file, with the ids that Iceberg reserves for them.
var positionColumns = []value.Column{
	{UniqueID: 2147483546, Name: "file_path", Type: value.Type{Kind: value.String}},
	{UniqueID: 2147483545, Name: "pos", Type: value.Type{Kind: value.BigInt}},
}

// WritePositionDeletes writes an Iceberg position delete file for the data file at url. The
// positions ascend, and count its rows from 0.
func WritePositionDeletes(out io.Writer, url string, positions iter.Seq[int64]) (Info, error) {
	w := NewWriter(out, positionColumns, 0)
	for i := range positionColumns {
		w.footer.Schema[1+i].Repetition = thrift.New(format.Required)
	}
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	e.words = e.words[:0]
	for position := range positions {
		if e.words = append(e.words, position); len(e.words) == scanGroupRows {
			w.writePositions(e, url)
		}
	}
	if len(e.words) > 0 {
		w.writePositions(e, url)
	}
	return w.Close()
}

// writePositions makes a row group of e.words, and empties them. Required columns have no levels.
func (w *Writer) writePositions(e *encoder, url string) {
	n := len(e.words)
	e.hashes, e.stats = e.hashes[:0], statistics{}

	// The dictionary has one entry, and the page one run of its index, which is one bit wide.
	e.dict.words = append(e.dict.words[:0], 0)
	e.dictionaryData = append(binary.LittleEndian.AppendUint32(e.dictionaryData[:0], uint32(len(url))), url...)
	e.data, e.encoding = append(binary.AppendUvarint(append(e.data[:0], 1), uint64(n)<<1), 0), format.RLEDictionary
	e.bounds([]byte(url), []byte(url))
	paths := w.writeChunk(e, 0, n)

	e.packed, _ = deltas.EncodeInt64(e.packed, e.words)
	e.dictionaryData, e.data, e.encoding = e.dictionaryData[:0], append(e.data[:0], e.packed...), format.DeltaBinaryPacked
	e.bounds(appendWord(nil, e.words[0], 8), appendWord(nil, e.words[n-1], 8))
	w.addGroup(Group{Rows: n}, []chunk{paths, w.writeChunk(e, 1, n)})
	e.words = e.words[:0]
}
