// Package ingest runs the loads of a backend, from a client's bytes or a frontend's rows to a
// group or a committed transaction. It knows no HTTP: package be/http is one of its callers.
//
// # The way of a load
//
// A load is a Description, a User and an io.Reader. Stream Load, http_stream and LOAD DATA all
// hand theirs to the Pipeline, which does this (load.go):
//
//  1. Check the headers, by the table in headers.go. A connection's Cache spares that, and
//     step 3, for a load that differs from the last one only in its rows.
//  2. Check the privilege and find the table (Resolver).
//  3. Map fields to columns (mapping.go, httpstream.go).
//  4. Decode the body into blocks (body.go, source.go) within the node's memory budget
//     (budget.go). The formats are in package load. Filtered rows go to badrows.go.
//  5. Give the blocks to the Writer (write.go): all at once to a group, or as a stream to a
//     transaction of their own.
//  6. Count the Result and remember it (metrics.go, history.go). The caller words the answer.
//
// A direct write names its tables and columns in its body. Batches reads and decodes all of it, has
// the leader add what is missing, and gives the Pipeline one load for each table (batch.go).
// One that creates or updates documents by their ids runs under a table lease (batch_change.go).
//
// A batch of a Routine Load has messages in place of a body (messages.go).
//
// The rows of an INSERT arrive decoded, so the Service passes them to the Writer directly
// (service.go). So it does with the rows of INSERT … SELECT (insert.go) and of a schema change
// (copy.go).
//
// The Writer (writer.go, txn.go) numbers rows, prepares partial updates (partial.go), and uses
// package groupcommit for groups and be/sink for replicas and commits.
//
// # Invariants
//
//   - No transaction begins, no group is joined and no byte of the body is read before every
//     header is checked and the user authorized.
//   - A load joins a group completely or not at all, since a group cannot take half of one back.
//   - Bad rows that a table keeps are stored before the good ones commit.
//   - Total = loaded + filtered + unselected in the Result of a load that succeeded; a failed
//     load reports no loaded row.
//   - A load whose outcome is not known never reports Fail, and leaves no transaction open (abort.go).
package ingest
