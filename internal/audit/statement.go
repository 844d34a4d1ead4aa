package audit

import (
	"bytes"
	"math"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/token"
)

// Recorder receives each finished statement.
type Recorder interface {
	Statement(e *Entry)
}

// Entry describes a statement.
type Entry struct {
	Time       time.Time
	ConnID     uint32
	User, DB   string
	RemoteHost string
	QueryID    string
	Statement  []byte
	Elapsed    time.Duration
	Rows       int64
	Prepared   bool
	Err        error
	// Cost is nil if no backend has run a query for it.
	Cost *bepb.QueryCost
	// NoBackslash says that the statement came in the SQL mode NO_BACKSLASH_ESCAPES.
	NoBackslash bool
	// Unread says that the statement was refused before it was parsed to its end.
	Unread bool
}

// Record passes a statement to r, which gets no secret.
func Record(r Recorder, e *Entry) {
	if _, masks := r.(*Log); !masks {
		e.Statement, e.Err = e.WithoutSecrets(math.MaxInt)
	}
	r.Statement(e)
}

// WithoutSecrets returns about limit bytes of the statement, and its error, as a log may keep them.
func (e *Entry) WithoutSecrets(limit int) ([]byte, error) {
	err := e.Err
	if err != nil {
		if message := token.ErrorWithoutSecrets(err.Error(), e.Statement, e.NoBackslash); message != err.Error() {
			err = doriserr.New(doriserr.KindOf(err), "%s", message)
		}
	}
	if e.unparsed() { // shortening it first could drop the name of a secret
		return token.Shorten(token.BeforeSecrets(e.Statement, e.NoBackslash), e.NoBackslash, limit), err
	}
	return token.WithoutSecrets(token.Shorten(e.Statement, e.NoBackslash, limit), e.NoBackslash), err
}

// unparsed reports whether the statement may not parse. A command's error does not tell: SET parses
// its expressions one by one, and no cut may hide what has taken effect.
func (e *Entry) unparsed() bool {
	if e.Unread || e.Err == nil {
		return e.Unread
	}
	return doriserr.Is(e.Err, doriserr.Parse) && token.Classify(e.Statement) != token.Command || token.Unclosed(e.Statement, e.NoBackslash)
}

// Statement implements Recorder.
func (l *Log) Statement(e *Entry) {
	text, err := e.WithoutSecrets(maxText)
	var more []any
	if c := e.Cost; c != nil {
		more = []any{"scan_rows", c.Rows, "scan_bytes", c.Bytes, "cpu_time_ms", c.CpuNs / 1e6, "peak_memory_bytes", c.PeakBytes, "queue_time_ms", c.QueuedNs / 1e6}
	}
	if outline := e.outline(); outline != "" {
		more = append(more, "outline", outline)
	}
	g := group{client: e.RemoteHost, db: e.DB, failed: err != nil}
	l.add(source{kind: statement, user: e.User, kept: !isPartOfLoad(e.Statement)}, g, e.Rows, err, func() []any {
		return append([]any{
			"client", e.RemoteHost, "user", clip(e.User, maxName), "db", clip(e.DB, maxName), "state", g.state(), "time_ms", e.Elapsed.Milliseconds(),
			"rows", e.Rows, "query_id", e.QueryID, "conn_id", e.ConnID, "prepared", e.Prepared, "stmt", string(text),
		}, more...)
	})
}

// isPartOfLoad reports whether a statement loads rows, or begins or ends their transaction.
func isPartOfLoad(sql []byte) bool {
	first := (&token.Lexer{Src: sql}).Next()
	return token.Classify(sql) == token.Insert ||
		slices.ContainsFunc([]string{"LOAD", "BEGIN", "START", "COMMIT", "ROLLBACK"}, func(word string) bool { return first.IsWord(sql, word) })
}

// outline lists the keywords and names of a statement that is too long for its line, each once and without any
// literal. So a long list of values cannot hide the tables behind it. It is empty for the rows of an INSERT.
func (e *Entry) outline() string {
	if len(e.Statement) <= maxText || e.unparsed() || insertsValues(e.Statement) {
		return ""
	}
	sql := token.WithoutSecrets(e.Statement, e.NoBackslash)
	if len(token.Shorten(sql, e.NoBackslash, maxText)) < maxText {
		return ""
	}
	var out []byte
	seen, afterFrom := map[string]bool{}, false
	l := token.Lexer{Src: sql, NoBackslash: e.NoBackslash}
	for t := l.Next(); t.Kind != token.EOF && len(out) < maxText/2; t = l.Next() {
		if !isName(t) {
			continue
		}
		name := dottedName(&l, t)
		leads := slices.ContainsFunc(tableWords, func(word string) bool { return t.IsWord(sql, word) })
		// The second half of the room is kept for tables.
		if !seen[string(name)] && len(name) <= maxName && (len(out) < maxText/4 || leads || afterFrom) {
			seen[string(name)] = true
			out = append(append(out, name...), ' ')
		}
		afterFrom = leads
	}
	return string(bytes.TrimSpace(out))
}

var tableWords = []string{"FROM", "JOIN", "INTO", "TABLE", "UPDATE", "DELETE"}

func isName(t token.Token) bool { return t.Kind == token.Word || t.Kind == token.Quoted }

// dottedName reads the rest of a name such as db.table that starts with first.
func dottedName(l *token.Lexer, first token.Token) []byte {
	name := slices.Clip(l.Src[first.Pos:first.End])
	for l.Peek().Is(l.Src, '.') {
		l.Next()
		if t := l.Next(); isName(t) {
			name = append(append(name, '.'), l.Src[t.Pos:t.End]...)
		}
	}
	return name
}

// insertsValues reports whether a statement is an INSERT … VALUES, without reading its rows.
func insertsValues(sql []byte) bool {
	l := token.Lexer{Src: sql}
	for t := l.Next(); t.Kind != token.EOF && !t.IsWord(sql, "SELECT"); t = l.Next() {
		if t.IsWord(sql, "VALUES") {
			return token.Classify(sql) == token.Insert
		}
	}
	return false
}
