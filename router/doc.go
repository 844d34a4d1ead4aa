// Package router chooses which BE takes a load (Router) or a job (Health), and opens no socket.
//
// All loads of a table go to one BE while it is healthy, so that they merge.
// Every node ranks the BEs of a table by the same hash, so that nodes agree
// without asking each other. A table spreads over the next BEs in its rank only
// while the leader's hints say that one BE is saturated (Pressure), and never if the
// order of its groups matters. The hints also move some busy tables, so that each BE has its share (Even).
package router
