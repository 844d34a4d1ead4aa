// Package dispatch sends a frontend's work to backends, and decides what to do when one fails.
// Its callers have checked privileges, and it knows no sessions.
//
//   - query.go, lookup.go: queries and reads by key. They are planned again on other replicas as
//     long as the caller has seen no row (failover.go).
//   - files.go: a table as pinned Parquet files, for outside readers. It fails over like a query.
//   - load.go, stream_load.go: loads. They go to another backend only if none can have them.
//   - lease.go: changes that read before they write, under a table lease.
//   - own_writes.go, visibility.go: waiting until acknowledged rows are visible here.
package dispatch
