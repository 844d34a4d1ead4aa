// Package audit writes a line for each statement, load and failed login: when, who, what, and how it ended.
// Only a flood of statements waits for the log's destination. An event that cannot have a line of its own is counted (log.go).
package audit

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/tcp"
)

const (
	// maxText bounds a statement or an error in a line, and maxName any other text, in bytes.
	maxText, maxName = 4096, 256
	// loginsPerSecond is how many failed logins of one account get a line of their own.
	loginsPerSecond = 10
)

// The kinds of lines. Those of loads have the names of Doris' audit modules.
const (
	StreamLoad = "stream_load"
	OtherLoad  = "load"
	statement  = "statement"
	login      = "login"
)

// Load describes a load, or the second phase of one.
type Load struct {
	// Module is StreamLoad or OtherLoad, and Via names the protocol.
	Module, Via string
	// Client is an address, with or without a port. User is empty for the cluster token.
	Client, User             string
	DB, Table, Label, Status string
	TxnID, Rows, Filtered    int64
	Elapsed                  time.Duration
	Err                      error
}

// Events takes the loads and the failed logins of one node. Its methods do nothing if it is nil.
type Events struct {
	log       *Log
	isAccount func(user string) bool
}

// EventsOf returns nil unless r is a Log: other Recorders take only statements.
func EventsOf(r Recorder, isAccount func(user string) bool) *Events {
	if l, ok := r.(*Log); ok {
		return &Events{l, isAccount}
	}
	return nil
}

// Load records a load that has ended.
func (v *Events) Load(e Load) {
	if v == nil {
		return
	}
	if MayQuoteRows(e.Err) {
		e.Err = errors.New(RowsRefused)
	}
	g := group{client: tcp.Host(e.Client), via: e.Via, db: clip(e.DB, maxName), table: clip(e.Table, maxName), failed: e.Err != nil}
	v.log.add(source{kind: e.Module, user: e.User}, g, e.Rows, e.Err, func() []any {
		return []any{
			"client", g.client, "user", clip(e.User, maxName), "db", g.db, "table", g.table, "state", g.state(), "time_ms", e.Elapsed.Milliseconds(),
			"rows", e.Rows, "filtered", e.Filtered, "via", e.Via, "label", clip(e.Label, maxName), "txn_id", e.TxnID, "status", e.Status,
		}
	})
}

// RowsRefused stands for the error of a load that MayQuoteRows, wherever others than its sender can read it.
const RowsRefused = "the load's rows were refused: see its reply, or SHOW STREAM LOAD"

// MayQuoteRows reports whether the error of a load may have values of its rows.
func MayQuoteRows(err error) bool {
	return slices.Contains([]doriserr.Kind{doriserr.DataQuality, doriserr.OutOfRange, doriserr.NullViolation, doriserr.DuplicateEntry, doriserr.Analysis}, doriserr.KindOf(err))
}

// Login records a login if it has failed. user is the name that the client claims, and may be empty.
func (v *Events) Login(via, client, user string, err error) {
	closed := doriserr.Is(err, doriserr.Stopping) || doriserr.Is(err, doriserr.Outage) || doriserr.Is(err, doriserr.NotAdmitted)
	if v == nil || err == nil || closed || errors.Is(err, context.Canceled) {
		return
	}
	// All names without an account share one allowance, so that invented names neither raise the rate nor hide an account.
	from, g := source{kind: login}, group{client: tcp.Host(client), via: via, failed: true}
	if v.isAccount(user) {
		from.user = user
	}
	v.log.add(from, g, 0, err, func() []any {
		return []any{"client", g.client, "user", clip(user, maxName), "state", g.state(), "via", via}
	})
}

// UncheckedLogin records a login that skip_localhost_auth_check has let in. A flood of failed logins does not fold its line.
func (v *Events) UncheckedLogin(client, user string) {
	if v == nil {
		return
	}
	g := group{client: tcp.Host(client), via: "skip_localhost_auth_check"}
	v.log.add(source{kind: login, user: user, kept: true}, g, 0, nil, func() []any {
		return []any{"client", g.client, "user", user, "state", g.state(), "via", g.via}
	})
}

// HTTPLogin is Login, except for a request without credentials: many clients send theirs only after a refusal.
func (v *Events) HTTPLogin(via string, r *http.Request, user string, err error) {
	if err != nil && (user != "" || r.Header.Get("Authorization") != "" || r.Header.Get("Token") != "") {
		v.Login(via, r.RemoteAddr, user, err)
	}
}

// clip cuts a text after limit bytes.
func clip(text string, limit int) string {
	if len(text) > limit {
		return text[:limit] + "…"
	}
	return text
}

// quoteDelete has DEL escaped, the one control code for which package slog quotes no text.
func quoteDelete(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindString && strings.Contains(a.Value.String(), "\x7f") {
		a.Value = slog.AnyValue([]byte(a.Value.String()))
	}
	return a
}
