// Package keyrun keeps the entries of a large key index in runs: sorted lists that never change. A
// publish adds a run, and merges in the background keep the runs few. A small run is one value in
// Pebble, and a large one is a file (docs/internals/format/storage.md).
//
// Invariants:
//
//   - A run is sorted by key, and has the entries of a key newest first. Entries in later runs are newer.
//   - A run takes effect with the batch that has its record, so it needs no log. Its file is durable
//     before that, and stays until its replacement is durable and no reader has it.
//   - All that is read was compared with its checksum.
//   - Apart from its record, what a run has in memory is in the Cache, and can be evicted.
//
// Start with set.go, then reader.go. The package starts no goroutine.
package keyrun
