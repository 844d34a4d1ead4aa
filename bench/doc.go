// Package bench repeats published benchmarks against dorisgo, or any server that speaks
// the MySQL protocol, and checks afterwards that the rows are there.
//
// The client has to be cheap, since on a small machine it takes CPU time from the server
// that it measures. So one thread serves all connections with epoll (two system calls per
// statement), rows are encoded once and reused, and latencies go to a histogram of fixed size.
//
// A rate is what was acknowledged, divided by the time from the first request to the last
// answer. A server's CPU time counts on until it is idle, so that flushes and compactions that it
// put off are paid for. Rows whose answer never came may be in the table or not.
//
// Start reading at Run, then at a Case: Ingest, KV or OLTP. A case gives each connection a
// script, and loop plays them. Report is what the user gets. Visible and ReadOwnWrites measure
// waits rather than rates, and keep a pace of their own. Comparison runs the Headline cases on
// each Peer that is installed; a driver hides how that is spoken to.
package bench
