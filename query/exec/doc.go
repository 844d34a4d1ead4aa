// Package exec runs queries on a BE: whole statements as their coordinator, and
// fragments for other coordinators. Start at Executor.Query.
//
// Before the first row each fragment pins its tablets at the versions that the
// FE took: a Pebble snapshot and the files. Package tablescan finds what the statement may need of them,
// and reads that itself or leaves files to the engine (source.go). Rows of other BEs come as a stream.
//
// A scan that only picks columns needs no engine, and is read straight from storage (scan.go).
//
// An error of reading a tablet says on which backend (doriserr.Place), so that the
// FE can plan the query again with another replica.
//
// Expressions are those of loads: compiled once for a mapping, evaluated for many
// small loads together.
package exec
