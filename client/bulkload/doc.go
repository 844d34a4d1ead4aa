// Package bulkload loads files of any size into a table, in chunks, each a
// Stream Load under a label of its own: what `dorisgo load` does.
//
// A chunk's label names its file and has its offset, size and hash (label.go). The server takes a label
// once, so a chunk is loaded once, however often it is sent, and the table remembers it for good. There
// is no local state: a run looks in each file for the chunks that the table has of it, and sends the
// rest, or refuses the file (history.go, locate.go). Whether the table still has the rows of a label,
// the server is asked (earlier.go).
//
// Invariants:
//   - A retry of a chunk has the same label and the same bytes. Bytes that
//     changed since they were hashed never complete a load (chunk.go).
//   - A chunk ends where a row ends (split.go), as the server cuts rows, and the
//     cuts depend on the file, the form headers, the chunk size and the earlier chunks alone.
//   - Memory does not grow with files or chunks: files are read twice, to hash and
//     to send; streams that cannot be read twice go through temporary files.
//   - Labels and cuts are those of the file's own bytes, also where a Reading converts
//     them on their way (reading.go).
//   - The report counts a chunk as loaded only by an answer of the server.
//
// Start reading at load.go.
package bulkload
