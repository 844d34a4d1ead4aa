// Package priv holds passwords and privileges: the hashes that an account
// keeps, the checks of the two login methods of MySQL clients, and who may do
// what.
//
// Where to start: rules.go, the table of what each statement and each HTTP route needs.
// Frontends ask Rule.Check with the replicated state, backends with their copy of the
// accounts. password.go checks passwords, and login.go locks and their expiry.
// Nothing here keeps a password: only double hashes that no login reveals.
package priv
