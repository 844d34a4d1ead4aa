// Package arrow decodes bodies in Apache Arrow's IPC streaming format for package load. A body may
// have several streams, each with its own schema: Flink and Spark begin one for every 1,000 rows.
// Numbers and times that their columns can hold are taken as they are (value.go). Other values become
// texts, which go through the same conversion as the fields of a CSV row.
//
// It reads the format itself. Arrow's Go library allocates whatever lengths a message claims and
// follows its cycles, so a few bytes could end the process. Here every offset is checked, and memory
// is bounded by the input's longest row: for a message, for its unpacked buffers, and for the
// text of a row. The tests write their bodies with that library.
//
// Start reading at decoder.go, then schema.go, batch.go and text.go. parameters.go reads
// the parameters of Flight SQL's prepared statements in the same way.
package arrow
