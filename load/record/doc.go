// Package record holds the rows of a body that names its own tables and columns, as Influx
// lines, OTLP and _bulk do. A protocol's decoder fills a Batch. Package be/directwrite then finds or makes the tables,
// and loads each one's rows.
//
// Invariants:
//   - Resolve and Bind give every table and column a name that a statement may create, and never
//     one that another name of a sender has claimed.
//   - A row that would replace a recent one of another time or series is bad, unless the key has a DATE or no time (key.go, key_collisions.go, key_series.go).
//   - A row that lacks a part of its key, or has a tag outside it, overwrites no different stored row (key_gaps.go, key_guard.go).
//   - A bad row adds no column to its table.
//   - The memory that a Batch takes is asked for as it grows.
//
// Start reading at batch.go.
package record
