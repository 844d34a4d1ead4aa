package priv

import (
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/signer"
	"dorisgo/meta"
)

// TicketLifetime is how long a ticket lets a request begin. A redirect is followed at once: the
// rest allows for clocks that differ.
const TicketLifetime = 10 * time.Minute

const ticketPrefix = "ticket-"

// TicketParameter has the ticket in the query of a redirect for an account without a password. Clients such as curl
// send their own login again, which the backend would refuse.
const TicketParameter = "ticket"

// Purpose is the one thing that a ticket is good for. No ticket is good for the zero Purpose.
type Purpose struct {
	db, table string
	// The headers of a second phase.
	txnID, label, operation string
}

// ToLoad is the purpose of loading rows into a table.
func ToLoad(db, table string) Purpose { return Purpose{db: db, table: table} }

// ToFinish is the purpose of one commit or abort, given as the request's headers have it.
func ToFinish(db, txnID, label, operation string) Purpose {
	return Purpose{db: db, txnID: txnID, label: label, operation: operation}
}

// NewTicket returns what a backend takes in place of a user's password. It proves the login and
// grants no privilege. Nothing is stored: the signature covers the password's hashes, so the
// ticket is void once they change.
func NewTicket(key []byte, u *meta.User, p Purpose, now time.Time) string {
	return ticket(key, u, p, now.Add(TicketLifetime).Unix())
}

func ticket(key []byte, u *meta.User, p Purpose, until int64) string {
	signature := signer.Sign(key, "%d %q %s %q %q %q %q %q", until, u.Name, u.Stamp(), p.db, p.table, p.txnID, p.label, p.operation)
	return ticketPrefix + strconv.FormatInt(until, 10) + "-" + hex.EncodeToString(signature[:16])
}

var ticketShape = regexp.MustCompile(`^` + ticketPrefix + `\d+-[0-9a-f]{32}$`)

// LooksLikeTicket reports whether text has the shape of a ticket. A void ticket is no guess at a password.
func LooksLikeTicket(text string) bool { return ticketShape.MatchString(text) }

// CheckTicket reports whether text is a ticket that one of the keys has signed for this user and
// purpose. The error is for such a ticket that has expired. A nil user never passes.
func CheckTicket(keys [][]byte, u *meta.User, p Purpose, text string, now time.Time) (bool, error) {
	digits, _, _ := strings.Cut(strings.TrimPrefix(text, ticketPrefix), "-")
	until, err := strconv.ParseInt(digits, 10, 64)
	signed := err == nil && u != nil && p != (Purpose{}) &&
		signer.Issuer(keys, text, func(key []byte) string { return ticket(key, u, p, until) }) != nil
	if signed && now.Unix() >= until {
		return false, doriserr.New(doriserr.AccessDenied, "Access denied for user '%s': the ticket of the redirect has expired. Send the request to a frontend again, or compare the nodes' clocks", u.Name)
	}
	return signed, nil
}
