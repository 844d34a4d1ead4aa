// Package locks implements MySQL's named locks (GET_LOCK) for the whole cluster.
//
// The queues of the locks are in the metadata (meta.NamedLocks). Each connection has an Owner. The
// frontend's Table sends the requests of all its Owners to the leader, renews their lease, and
// answers those that wait. On the leader, Expire frees the locks of silent frontends.
// docs/internals/protocol/cluster.md says why no lock ever has two holders.
package locks
