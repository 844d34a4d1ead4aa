// Package s3serve answers the part of S3 that readers of Iceberg tables use: GET with ranges and
// HEAD, signed with signature V4, on one bucket in path style. Objects come from a Store, never
// from a path on the disk.
//
// A backend serves its own objects. A frontend serves all, since many engines know one endpoint
// only: it reads those of other nodes piece by piece, over the connections that nodes have anyway
// (relay.go). So the relay has their authentication and TLS, and a slow client holds nothing on the
// node that has the object. That node answers from its own store, so there are no loops.
//
// # Invariants
//
//   - A key reads the objects of one table, until it expires, while its user has the same password
//     and may SELECT the table under its present name (TestWhoGetsNothing).
//   - Nothing is said about users, tables or objects before the signature is checked
//     (TestWhoGetsNothing).
//   - A download that fails midway is shorter than its Content-Length (TestAFailingStore).
//   - Downloads are bounded in number, memory and time, and hold up no stop (TestSlowReaders).
//   - No user takes all downloads (TestOneUserLeavesRoomForOthers).
//
// Start with path.go, which names objects, and key.go, which says who may read them. server.go
// handles a request, and access.go has what engines are told.
package s3serve
