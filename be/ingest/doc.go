// Package ingest is the pipeline of a backend's loads: it takes typed Options and a Source of rows, and gives
// blocks to package be/write. It does not know which protocol a load came by. The packages be/streamload,
// be/directwrite and be/kafka each fill the Options and implement a Source.
//
// A load passes these steps (run.go):
//
//  1. Open admits the load.
//  2. Run checks the privilege and finds the table. The Source maps its fields to the columns.
//  3. The Source's decoder fills blocks (reader.go) within the memory budget (budget.go). Bad rows go to badrows.go.
//  4. The blocks go to a group all at once, or as a stream to a transaction of their own (load.go).
//  5. Finish counts and records the Result (metrics.go, history.go). The caller words the answer.
//
// Small loads of one table may pass steps 2 to 4 together (shared.go).
//
// Invariants:
//   - No transaction begins, no group is joined and no row is read before the user is authorized.
//   - The bad rows that a table keeps are stored before the good rows commit.
//   - Total = loaded + filtered + unselected in the Result of a success. A failed load reports no loaded row.
//   - A load whose outcome is not known never reports Fail.
package ingest
