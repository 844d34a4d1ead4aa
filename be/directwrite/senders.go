package directwrite

import (
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

// Telegraf and log shippers have one queue for all tables, and send nothing else while they retry. So a sender that
// is storing rows in some table is not asked to retry the blocked rows of another. That has to outlast a request,
// since the next one may have only blocked rows.

const (
	// storingTime is how long a table counts as taking a sender's rows.
	storingTime = 5 * time.Minute
	// These bound the memory.
	maxSenders, tablesPerSender = 10_000, 4
)

type senderKey struct{ protocol, user, host string }

// storedTable has taken rows that came from the address client.
type storedTable struct {
	db, name, client string
	at               time.Time
}

// senders has the last tables that took each sender's rows. It is safe for concurrent use.
type senders struct {
	mu     sync.Mutex
	tables map[senderKey][]storedTable
}

// note records what a request has come to, and reports whether the sender's queue also serves a table that takes its rows.
func (s *senders) note(h *bepb.DirectHead, b *record.Batch) (sharesQueue bool) {
	if h.Protocol != "bulk" && h.Protocol != "influx" { // the others have a queue for each kind of data
		return false
	}
	host, _, _ := net.SplitHostPort(h.Client)
	key, now := senderKey{h.Protocol, h.User, host}, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	tables, known := s.tables[key]
	for _, t := range b.Tables {
		tables = slices.DeleteFunc(tables, func(old storedTable) bool { return old.db == h.Db && old.name == t.Name })
		if t.Err == nil && takesRows(b, t) {
			tables = append(tables[max(0, len(tables)+1-tablesPerSender):], storedTable{h.Db, strings.Clone(t.Name), h.Client, now})
		}
	}
	if !known && len(s.tables) >= maxSenders {
		clear(s.tables) // the active ones are back with their next requests
	}
	s.tables[key] = tables
	// Databases share a queue only if they share a connection, as with Telegraf's database_tag.
	return slices.ContainsFunc(tables, func(t storedTable) bool {
		return now.Sub(t.at) < storingTime && (t.db == h.Db || t.client == h.Client)
	})
}

// takesRows reports whether a table has a good row, and no blocked one.
func takesRows(b *record.Batch, t *record.Table) bool {
	return slices.ContainsFunc(t.Rows, func(i int32) bool { return b.Rows[i].Reason == "" }) &&
		!slices.ContainsFunc(t.Rows, func(i int32) bool { return b.Rows[i].Blocked() })
}
