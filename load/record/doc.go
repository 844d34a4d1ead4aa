// Package record holds the rows of a body that names its own tables and columns, as Influx
// lines, OTLP and _bulk do. A protocol's decoder fills a Batch. Package be/ingest then finds or makes the tables,
// and loads each one's rows.
//
// Invariants:
//   - Resolve and Bind give every table and column a name that a statement may create, and never
//     one that another name of a sender has claimed.
//   - No row silently replaces a different one (key.go, key_collisions.go, key_series.go).
//   - A bad row adds no column to its table.
//   - The memory that a Batch takes is asked for as it grows.
//
// Start reading at batch.go.
package record
