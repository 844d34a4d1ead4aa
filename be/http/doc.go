// Package behttp is a backend's HTTP interface: routes, login, the framing of Stream Load, its
// JSON, forwarding, and the paths for health, metrics and configuration. What a load does is in
// package be/streamload.
//
// Invariants:
//   - A client that is still sending gets its answer, and is drained only within bounds (drain.go).
//   - No password is ever logged or sent back.
//
// Start reading at routes.go, then streamload.go.
package behttp
