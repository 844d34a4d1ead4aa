// Package exec runs the statements of sessions on a frontend, and writes their outcomes to a
// result.Writer. Its Server is the Handler of fe/mysql. Start with Session.Query.
//
// A Session passes each statement to the type of its kind: inserter, selector, updater (UPDATE and DELETE),
// transactions or viewEditor. It passes SHOW on to fe/show, and other DDL to fe/admin. These types never
// see the Session. They act for a caller, and share three parts: translator makes a query of a text, reader
// runs a query, and loader sends rows to a backend. Server.Connect puts them together.
//
// The hot path starts in insert.go: a literal INSERT is parsed from the packet's bytes into block vectors, sent
// to the backend that the router names, and answered with an OK packet. It asks no other frontend, and locks
// the catalog only to get a pointer to the table.
package exec
