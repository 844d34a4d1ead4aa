// Package direct is the HTTP side of direct writes: requests in the protocols of other products,
// whose tables and columns appear with the first write. It has their routes, logins and answers,
// the same on frontends and backends. The decoders are in package load, and be/directwrite stores the rows.
//
// Invariants:
//   - Success is answered only for rows that are durable.
//   - A status that makes clients drop their rows is answered only if the same request would fail
//     again. Every other failure makes them retry (statusOf).
//     The exceptions are a failed login, the lack of LOAD_PRIV on all tables of a request, and a body that is too large.
//   - Each refused write is counted, on the node that the sender called (refusals.go).
//   - No password is ever logged or sent back.
//
// Start reading at routes.go, then serve.go.
package direct
