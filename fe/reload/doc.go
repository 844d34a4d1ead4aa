// Package reload tells a client that names its loads by their bytes, as `dorisgo load`
// does, how to send one so that the table has its rows exactly once.
//
// A label outlives the rows that were loaded under it: TRUNCATE, DROP PARTITION and DROP
// TABLE leave it finished. The load is then made again under a label derived from its
// own: LABEL-r… for all of its rows, LABEL-p… for those outside the partitions that still
// have theirs. The first load has the client's label as it is, so clients and frontends
// that know nothing of this find it.
//
// The answer depends on the metadata alone. Clients that ask at the same time get the same
// label, and the server takes a label once.
package reload
