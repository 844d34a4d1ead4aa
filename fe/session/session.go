package session

import (
	"cmp"
	"strings"
	"time"
)

// Session is the state of one connection. It belongs to one goroutine.
type Session struct {
	globals *Globals
	// over has the variables that differ from globals, by number.
	over map[int]Value
	// hinted has the variables that the current statement has set by hints, as they were before.
	hinted map[int]override
	user   map[string]Value
	// queryLimit and insertLimit are the user's properties query_timeout and insert_timeout, 0 for none.
	queryLimit, insertLimit int64
	// userBytes is the length of all texts in user.
	userBytes int

	// ConnID, User, Host and DB are the connection's; the user's host is that
	// of the account.
	ConnID         uint32
	User, UserHost string
	RemoteHost     string
	DB             string
	// LastInsert is what SHOW LAST INSERT tells, nil before the first.
	LastInsert *InsertInfo

	// What hot paths read, kept in step with the variables.
	loc            *time.Location
	groupCommit    string
	token          string
	insertStrict   bool
	filterRatio    float64
	autocommit     bool
	implicitTxns   bool
	readOnly       bool
	ignored        []ignoredSetting
	mode           Mode
	foreignCharset string
	// loginCharset is the foreign character set that the client named at its login.
	loginCharset     string
	maxAllowedPacket int
	waitTimeout      time.Duration
	queryTimeout     time.Duration
	maxExecution     time.Duration
	longQueryTime    time.Duration
	insertTimeout    time.Duration
	reads            Reads
}

// InsertInfo is the outcome of an INSERT.
type InsertInfo struct {
	TxnID           int64
	Label           string
	Database, Table string
	Status          string
	LoadedRows      int64
	FilteredRows    int64
}

// New makes a session that starts with the global values.
func New(g *Globals) *Session {
	s := &Session{}
	s.Reset(g)
	return s
}

// Reset puts every variable back to its global value (now g's) and forgets
// user variables and the last INSERT. Who and where the client is, and its
// current database, stay.
func (s *Session) Reset(g *Globals) {
	s.globals = g
	s.over, s.user, s.userBytes = nil, nil, 0
	s.LastInsert = nil
	for id := range hot {
		s.refresh(id)
	}
}

// hot maps variables that are kept decoded to what decodes them.
var hot = map[int]func(s *Session, v Value){
	mustID("time_zone"): func(s *Session, v Value) {
		// It was checked when it was set.
		if loc, _, err := LoadLocation(v.Str); err == nil {
			s.loc = loc
		}
	},
	groupCommitID: func(s *Session, v Value) {
		s.groupCommit = ""
		if _, set := s.over[groupCommitID]; set || s.globals.set[groupCommitID] {
			s.groupCommit = v.Str
		}
	},
	tokenID: func(s *Session, v Value) {
		s.token = v.Str
		delete(s.over, tokenNumberID) // a batch is repeated from its beginning
	},
	mustID("enable_insert_strict"):    func(s *Session, v Value) { s.insertStrict = v.Int != 0 },
	mustID("insert_max_filter_ratio"): func(s *Session, v Value) { s.filterRatio = v.Float },
	mustID("autocommit"):              func(s *Session, v Value) { s.autocommit = v.Int != 0 },
	mustID(ImplicitTransactions):      func(s *Session, v Value) { s.implicitTxns = v.Int != 0 },
	mustID(ReadOnlyVar):               func(s *Session, v Value) { s.readOnly = v.Int != 0 },
	sqlModeID:                         (*Session).setMode,
	clientCharsetID:                   (*Session).setClientCharset,
	mustID("max_allowed_packet"):      func(s *Session, v Value) { s.maxAllowedPacket = int(v.Int) },
	mustID("wait_timeout"):            func(s *Session, v Value) { s.waitTimeout = seconds(v) },
	maxExecutionID:                    func(s *Session, v Value) { s.maxExecution = milliseconds(v) },
	queryTimeoutID:                    func(s *Session, v Value) { s.queryTimeout = seconds(v) },
	mustID("long_query_time"):         func(s *Session, v Value) { s.longQueryTime = time.Duration(v.Float * float64(time.Second)) },
	insertTimeoutID:                   func(s *Session, v Value) { s.insertTimeout = seconds(v) },

	mustID(readOwnWrites): (*Session).setReadOwnWrites,
	mustID(readTimeout):   func(s *Session, v Value) { s.reads.Timeout = milliseconds(v) },
	mustID(readAfterTxn):  func(s *Session, v Value) { s.reads.After, _ = parseTxnIDs(v.Str) },
}

var groupCommitID, queryTimeoutID, maxExecutionID = mustID("group_commit"), mustID("query_timeout"), mustID(MaxExecutionTime)

func milliseconds(v Value) time.Duration { return time.Duration(v.Int) * time.Millisecond }
func seconds(v Value) time.Duration      { return time.Duration(v.Int) * time.Second }

func (s *Session) refresh(id int) {
	if f := hot[id]; f != nil {
		f(s, s.value(id))
	}
	if id == sqlModeID || variables[id].affects != nil {
		s.findIgnored()
	}
}

func (s *Session) value(id int) Value {
	v, set := s.over[id]
	if limit := s.limitOf(id); limit > 0 && (!set || v.Int > limit) {
		return Int(limit)
	}
	if set {
		return v
	}
	return s.globals.vals[id]
}

// Location is the session's time zone.
func (s *Session) Location() *time.Location { return s.loc }

// GroupCommit is the mode that SET or SET GLOBAL gave the session, "" if none did:
// then the table's property counts (docs/group-commit.md).
func (s *Session) GroupCommit() string { return s.groupCommit }

// InsertStrict is enable_insert_strict.
func (s *Session) InsertStrict() bool { return s.insertStrict }

// MaxFilterRatio is the share of rows that an INSERT may lose: none when it is
// strict.
func (s *Session) MaxFilterRatio() float64 {
	if s.insertStrict {
		return 0
	}
	return s.filterRatio
}

// Autocommit reports whether a statement outside BEGIN is committed by itself.
func (s *Session) Autocommit() bool { return s.autocommit || !s.implicitTxns }

// ReadOnly is transaction_read_only.
func (s *Session) ReadOnly() bool { return s.readOnly }

// NoBackslashEscapes reports whether sql_mode has NO_BACKSLASH_ESCAPES.
func (s *Session) NoBackslashEscapes() bool { return s.HasMode(NoBackslashEscapes) }

// LoadsDump reports whether the session has the settings with which dumps begin. They change
// sql_mode for each trigger, and those of phpMyAdmin set nothing else.
func (s *Session) LoadsDump() bool {
	return strings.EqualFold(s.Text("sql_mode"), "NO_AUTO_VALUE_ON_ZERO") || !s.Bool("unique_checks") && !s.Bool("foreign_key_checks")
}

// MaxAllowedPacket is max_allowed_packet, in bytes.
func (s *Session) MaxAllowedPacket() int { return s.maxAllowedPacket }

// WaitTimeout is wait_timeout.
func (s *Session) WaitTimeout() time.Duration { return s.waitTimeout }

// QueryTimeout is query_timeout.
func (s *Session) QueryTimeout() time.Duration { return s.queryTimeout }

// SelectTimeout is the time limit of a query, and the variable that gives it. Of query_timeout and
// max_execution_time, the one that was set closer to the statement counts, or else the shorter.
func (s *Session) SelectTimeout() (limit time.Duration, variable string) {
	allowed := s.queryLimit == 0 || s.maxExecution <= seconds(Int(s.queryLimit))
	if s.maxExecution > 0 && allowed && cmp.Or(s.closeness(maxExecutionID)-s.closeness(queryTimeoutID), cmp.Compare(s.queryTimeout, s.maxExecution)) > 0 {
		return s.maxExecution, MaxExecutionTime
	}
	return s.queryTimeout, "query_timeout"
}

// closeness rises from a default over SET GLOBAL and SET to a hint.
func (s *Session) closeness(id int) int {
	_, hinted := s.hinted[id]
	_, set := s.over[id]
	switch {
	case hinted:
		return 3
	case set:
		return 2
	case s.globals.set[id]:
		return 1
	}
	return 0
}

// LongQueryTime is long_query_time.
func (s *Session) LongQueryTime() time.Duration { return s.longQueryTime }

// InsertTimeout is insert_timeout.
func (s *Session) InsertTimeout() time.Duration { return s.insertTimeout }

// Bool is a boolean variable. The name must exist.
func (s *Session) Bool(name string) bool { return s.value(mustID(name)).Int != 0 }

// Int is an integer variable. The name must exist.
func (s *Session) Int(name string) int64 { return s.value(mustID(name)).Int }

// Float is the value of a variable that is a number.
func (s *Session) Float(name string) float64 { return s.value(mustID(name)).Float }

// Text is a text variable. The name must exist.
func (s *Session) Text(name string) string { return s.value(mustID(name)).Str }
