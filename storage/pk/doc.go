// Package pk decides which row of a key is alive in a tablet of a UNIQUE KEY table.
// It keeps an index, delete marks and the row store in Pebble (docs/internals/format/storage.md)
// and has no lock, clock or goroutine of its own. An index that gets many rows moves its entries,
// with the row store, to the runs of package keyrun, which cost far less for each key of a batch.
//
// Invariants:
//
//   - A row's address never changes, so merging files translates nothing.
//   - A row dies once. The marks of all versions through V are what is dead at V.
//   - Winners and marks depend on the published versions alone, so replicas agree.
//   - A publish that was cut off leaves no run, and what it wrote to Pebble is taken back by the next one.
//   - A View gives the row that a key had at its version, or fails; it never guesses.
//
// Start with publish.go, then view.go.
package pk
