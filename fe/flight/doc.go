// Package flight serves Arrow Flight SQL on a frontend. Start reading at server.go and statement.go.
//
// A session is a connection of package mysql without a socket, so limits, variables, the process
// list, KILL and the audit log are those of the MySQL port. Handshake opens one and gives a bearer
// token for it. A client that sends its password with every call has one for its network
// connection (login.go). Few clients close their sessions: those that are left give way to new
// ones, and expire (sessions.go).
//
// A session runs one statement at a time; concurrent calls take turns (session.go). A statement
// runs once, in GetFlightInfo, which answers when it has ended or its first megabytes wait in a
// cursor. DoGet reads the cursor, and the statement goes on as the client makes room (cursor.go).
//
// Parameters are read by package load/arrow, because Arrow's library trusts the sizes in a
// message. They become literals in the statement's text (params.go). Their types are
// announced only to clients that need them (hints.go).
//
// Invariants:
//   - No message is read before its sender is known (TestFlightLogins).
//   - A message counts against the statements' budget as it arrives (TestUnfinishedMessagesCount).
//   - A result that nobody reads holds up the next statement of its session for seconds at
//     most, and its memory is part of the statements' budget (TestUnreadResults).
//   - A statement never joins the transaction of another client with the same token
//     (TestFlightTransactions).
package flight
