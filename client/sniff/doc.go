// Package sniff finds out how a file that people made is to be loaded: its compression,
// encoding and format, a CSV's separator, quotes and header, and how it spells numbers and
// dates. It is what lets `dorisgo load` do without headers.
//
// What Stream Load can read is only described to it, by headers, and is sent untouched.
// The rest is converted chunk by chunk, line for line, so that labels and line numbers stay
// those of the file.
//
// Rules:
//   - A header that is given wins. Rows with tabs and no header line are left as they are.
//   - The table is the best witness: the line that names its columns gives separator and
//     header. Without such a line the most regular dialect is taken.
//     For a new table the header is the line that differs from the rows (header.go).
//   - A spelling counts only if the values prove it (ballot.go). One that is ambiguous is
//     refused, with the flag that resolves it.
//   - The sample gives the form, and one pass over the whole file checks it (census.go).
//   - Each line and key is stored, or counted and named in a warning; what looks like a row is never
//     a title (title.go). What the sample of a stream does not show, an audit finds during the load.
//   - A new table keeps apart the names and the values that differ (name.go, merge.go).
//   - A folder such as day=2025-10-01 fills a column that the file lacks (folder.go).
//   - A text that is not a table is a log, with a row for each line (logs.go), or is refused by its kind (kinds.go).
//
// Start reading at file.go, then layout.go.
package sniff
