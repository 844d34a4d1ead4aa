// Package rpc connects a BE to other nodes: Server answers FEs and other BEs
// (rpc/bepb: publish orders, rowsets, clones, queries), and Peers calls other BEs
// by their id. A rowset that a load writes to its replicas leaves through Peers
// and arrives at the Server of each replica's BE.
//
// Start with server.go for what a BE can be asked, clone.go for the repair of
// replicas. The calls that need other parts of the node are in be/server.go.
package rpc
