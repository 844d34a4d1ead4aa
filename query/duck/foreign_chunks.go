package duck

import "os"

// The engine's parquet_metadata prints the statistics of all columns, and fails for the extreme bounds that some
// writers give to timestamps that are all NULL. So the column chunks are read from the footer here.

// columnChunk is the values of one leaf column in one row group.
type columnChunk struct {
	Span
	leaf int
	// fixedSplit says that it has values of a fixed length in the encoding BYTE_STREAM_SPLIT.
	fixedSplit bool
}

// eachChunk visits the file's column chunks. It stops at any damage, which the engine reports when it reads the file.
func (f *ForeignFile) eachChunk(visit func(columnChunk)) error {
	file, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer file.Close()
	footerOf(file).chunks(visit)
	return nil
}

// chunks reads a FileMetaData.
func (r *compactReader) chunks(visit func(columnChunk)) {
	const rowGroups, columns, metadata = 4, 1, 3
	r.eachOfField(nil, rowGroups, func(int) {
		r.eachOfField(nil, columns, func(leaf int) {
			r.fields(nil, metadata, compactStruct, func() {
				if c := r.chunk(leaf); !r.failed {
					visit(c)
				}
			})
		})
	})
}

// eachOfField is fields for a wanted list. It calls read for each item.
func (r *compactReader) eachOfField(numbers []int64, id int64, read func(i int)) {
	r.fields(numbers, id, compactList, func() {
		n, _ := r.list()
		for i := 0; uint64(i) < n && !r.failed; i++ {
			read(i)
		}
	})
}

// chunk reads a ColumnMetaData.
func (r *compactReader) chunk(leaf int) columnChunk {
	const physical, encodings, size, dataOffset, dictionaryOffset = 1, 2, 7, 9, 11
	const byteStreamSplit = 9
	var numbers [dictionaryOffset + 1]int64
	split := false
	r.eachOfField(numbers[:], encodings, func(int) {
		encoding := r.signed()
		split = split || encoding == byteStreamSplit
	})
	start := numbers[dataOffset]
	if numbers[dictionaryOffset] > 0 { // some writers give a dictionary that does not exist the offset 0
		start = min(start, numbers[dictionaryOffset])
	}
	return columnChunk{Span{start, start + numbers[size]}, leaf, split && numbers[physical] == physicalFixed}
}
