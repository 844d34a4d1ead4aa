// Package parquet writes blocks as Parquet files, reads such files back and merges them
// (docs/internals/format/rowset.md). Queries read the files with DuckDB, or chunk by chunk (chunk.go).
//
// The Thrift codec, the encodings and the Bloom filters are those of parquet-go. Its own writer
// takes rows or values one by one, and could not copy a column chunk from a block's vectors.
//
// A Reader reads only what a Writer wrote, and says ErrForeign of other files.
//
// Start with writer.go (row groups) and encode.go (one column of one), then reader.go and merge.go.
// regroup.go, slice.go and series.go merge files so that the rows of each series lie together.
// paths.go adds the frequent paths of VARIANT columns.
// words.go has the filters of text search.
// unsplit.go rewrites the pages of other programs' files that DuckDB cannot read.
// summary.go, patch.go and positions.go serve Iceberg's readers.
package parquet
