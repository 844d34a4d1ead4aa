// Package be is a backend process: Node (node.go) wires its parts together, sends its heartbeats
// and stops it. Loads are in be/ingest and be/write, the interfaces in be/http and be/rpc, tablets in storage,
// groups and their write-ahead log in groupcommit, query fragments in query/exec, and the files
// that outside readers keep in be/pins.
//
// A start goes in this order, and each step is the reason for the next:
// directories are opened and prove their identity; the FE gives this incarnation a
// boot epoch; the directories remember it; the catalog copy arrives; groups of
// earlier incarnations are taken over; only then loads are admitted. A stop goes the
// other way: no new loads, groups committed or left in their WAL, waiters
// answered, connections closed, storage closed.
package be
