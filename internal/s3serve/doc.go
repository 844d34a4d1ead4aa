// Package s3serve answers the part of S3 that readers of Iceberg tables use: GET with ranges and
// HEAD, signed with signature V4, on one bucket in path style. Objects come from a Store, never
// from a path on the disk.
//
// Start with path.go, which names objects, and key.go, which says who may read them.
package s3serve
