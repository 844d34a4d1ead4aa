// Package change runs the statements that read rows of UNIQUE KEY tables before they write
// them, and clients' transactions. docs/changes.md describes the outcome for users.
//
// A statement becomes a Step: some keys, and a function from their rows to new rows. A Txn
// collects steps and answers from its own view, holding no lock. The Batcher takes the
// statements and COMMITs that wait, reads their keys under one lease, runs them one after the
// other and stores what they wrote as one transaction.
//
// Invariants:
//
//   - A step sees only visible rows and those of its own batch, whose fate it shares
//     (TestHistories).
//   - A transaction commits only if every answer that it gave still holds (TestHistories).
//   - A request that fails leaves nothing behind and fails no other (TestFailuresStayApart).
//   - A table whose earlier rows are late holds up no request that does without it
//     (TestLateRowsHoldUpNoOtherTable).
//   - What is computed without the engine equals what the engine computes (TestQuickEqualsEngine).
//
// Start with step.go, then txn.go and batch.go; update.go, move.go and insert.go make
// the steps from what parse.go has read.
package change
