// Package feiceberg is a read-only Iceberg REST catalog of the cluster's tables.
//
// Start with routes.go. Loading a table pins its files (dispatch.PinFiles) and describes them as
// a snapshot, in the formats of internal/iceberg. Nothing is written when rows are committed, and
// nothing is stored: snapshots are in memory (shelf.go), where their manifests are made when the
// first reader asks for them over S3.
//
// Frontends stand behind load balancers, so any of them may get a client's next request:
//
//   - Tokens are signed, not kept (token.go).
//   - A table's uuid follows from its id, and a snapshot's id from the versions of the schema and
//     the partitions. One id always has the same rows, though maybe in other files.
//   - The paths of metadata and manifests name their frontend, and are never used twice.
//   - A request for an older snapshot or a plan that is not here is forwarded to the other frontends.
package feiceberg
