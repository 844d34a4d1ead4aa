// Package badrows is the rule for tables with bad_rows_table (docs/contract.md), which INSERT and
// Stream Load both follow. A List collects the rows that a load filters, Check says whether they
// fail it, and Keep stores them in t$rejected as a load of their own, before the good rows.
package badrows

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// Limits on what is kept of one load: the number of rows, the total bytes of their lines and
// reasons, and the bytes of a single line or reason.
const (
	MaxRows  = 10_000
	MaxBytes = 4 << 20
	MaxLine  = 64 << 10
)

// List holds the bad rows of one load. It belongs to one goroutine.
type List struct {
	table, into *meta.Table
	rows        []row
	bytes       int
	omitted     int64
}

type row struct {
	number               int64
	source, reason, line string
	verbatim             bool
}

func (r *row) placed() bool { return r.number > 0 || r.source != "" }

// New returns an empty list for a load into t, whose table of bad rows is into.
func New(t, into *meta.Table) *List { return &List{table: t, into: into} }

// Into is the table that takes the rows.
func (l *List) Into() *meta.Table { return l.into }

// Len is the number of rows to keep.
func (l *List) Len() int { return len(l.rows) }

// HalfFull tells a load that can end at will to do so, before rows find no room.
func (l *List) HalfFull() bool { return len(l.rows) >= MaxRows/2 || l.bytes >= MaxBytes/2 }

// Omitted is the number of rows that found no room.
func (l *List) Omitted() int64 { return l.omitted }

// Add notes a row. number counts the load's rows from 1; it is 0 if the load no longer has
// the row as it came, and line only describes it. Add copies line.
func (l *List) Add(number int64, reason string, line []byte) { l.AddFrom("", number, reason, line) }

// AddFrom is Add for a row of a message, unless source is empty. source takes the place of the load's
// client, and number is the message's offset.
func (l *List) AddFrom(source string, number int64, reason string, line []byte) {
	if l.into.Props.BadRows.Full || len(l.rows) == MaxRows || l.bytes >= MaxBytes {
		l.omitted++
		return
	}
	r := row{number: number, source: source}
	r.reason, _ = text(reason)
	r.line, r.verbatim = text(string(line[:min(len(line), MaxLine+utf8.UTFMax)]))
	r.verbatim = r.verbatim && r.placed()
	l.rows, l.bytes = append(l.rows, r), l.bytes+len(r.reason)+len(r.line)
}

// text fits s into a column, so that no bad row can be bad again: it spells bytes that are not
// UTF-8 as \xNN, and cuts the result at MaxLine.
func text(s string) (_ string, unchanged bool) {
	if len(s) <= MaxLine && utf8.ValidString(s) {
		return s, true
	}
	var b []byte
	for len(s) > 0 && len(b) < MaxLine {
		r, n := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && n == 1 {
			b = fmt.Appendf(b, `\x%02X`, s[0])
		} else {
			b = append(b, s[:n]...)
		}
		s = s[n:]
	}
	return string(value.TruncateUTF8(b, MaxLine)), false
}

// Numbers are those of the rows to keep.
func (l *List) Numbers() []int64 {
	numbers := make([]int64, len(l.rows))
	for i := range l.rows {
		numbers[i] = l.rows[i].number
	}
	return numbers
}

// ErrNoGoodRow is the error of Check for a load of which nothing would be stored.
var ErrNoGoodRow = doriserr.New(doriserr.DataQuality, "too many filtered rows: the load has no good row")

// Check fails a load whose client has not agreed to lose rows, if it has only bad ones or
// CheckComplete fails. good is the number of its other rows.
func (l *List) Check(good int64) error {
	if good == 0 && int64(len(l.rows))+l.omitted > 0 {
		return ErrNoGoodRow
	}
	return l.CheckComplete()
}

// IsOnlyRow reports whether the list has the only row of its load. That row is kept although
// the load fails: a device that sends its rows one by one may not look at errors.
func (l *List) IsOnlyRow(good int64) bool { return good == 0 && int64(len(l.rows))+l.omitted == 1 }

// CheckComplete fails if rows found no room. A streamed load can ask before its end.
func (l *List) CheckComplete() error {
	switch {
	case l.omitted == 0:
		return nil
	case l.into.Props.BadRows.Full:
		return doriserr.New(doriserr.DataQuality, "too many filtered rows: %s is full, truncate it or raise bad_rows_max_bytes", l.into.Name)
	}
	return doriserr.New(doriserr.DataQuality, "too many filtered rows: %s keeps at most %d rows and %d MB of a load, fix the rows or send smaller loads",
		l.into.Name, MaxRows, MaxBytes>>20)
}

// Keep stores the rows, if there are any. of is the token of the client's load. store must be
// as durable as that load and use its request id, and the good rows must wait for it: a client
// that gets a success keeps no copy, and a repeat must not store the rows twice.
//
// An error keeps its kind, since an earlier try may have stored both the bad and the good rows.
func (l *List) Keep(from Origin, of txn.Token, store func(rows *block.Block, token txn.Token) error) error {
	if len(l.rows) == 0 {
		return nil
	}
	err := store(l.Block(from), l.token(of))
	if err == nil || doriserr.Is(err, doriserr.TokenUsed) { // an earlier try's rows have been truncated
		return nil
	}
	return doriserr.New(doriserr.KindOf(err), "cannot keep the bad rows in %s, so the load failed: %s", l.into.Name, err)
}

// Origin says where a load came from.
type Origin struct {
	At time.Time
	// User is empty for the cluster token, Label for a load that joins a group.
	User, Client, Label string
}

// Block returns the rows in the columns of meta.NewRejected.
func (l *List) Block(from Origin) *block.Block {
	b := block.New(l.into.Types())
	for i, r := range l.rows {
		b.Col(0).AppendInt64(from.At.UnixMicro())
		appendOrNull(b.Col(1), from.User)
		b.Col(2).AppendBytes([]byte(cmp.Or(r.source, from.Client)))
		appendOrNull(b.Col(3), from.Label)
		if r.placed() {
			b.Col(4).AppendInt64(r.number)
		} else {
			b.Col(4).AppendNull()
		}
		appendOrNull(b.Col(5), l.column(r.reason))
		b.Col(6).AppendBytes([]byte(r.reason))
		b.Col(7).AppendBytes([]byte(r.line))
		b.Col(8).AppendBool(r.verbatim)
		if i == len(l.rows)-1 {
			b.Col(9).AppendInt64(l.omitted)
		} else {
			b.Col(9).AppendInt64(0)
		}
		b.EndRow()
	}
	return b
}

func appendOrNull(c *block.Column, s string) {
	if s, _ = text(s); s == "" {
		c.AppendNull()
	} else {
		c.AppendBytes([]byte(s))
	}
}

// column is the one that a reason blames, if any. Doris' texts begin with it.
func (l *List) column(reason string) string {
	if rest, ok := strings.CutPrefix(reason, "column_name["); ok {
		for i := range l.table.Columns {
			name := l.table.Columns[i].Name
			if after, ok := strings.CutPrefix(rest, name); ok && strings.HasPrefix(after, "], ") {
				return name
			}
		}
	}
	return ""
}

// Counters count a node's bad rows for its metrics. They are safe for concurrent use.
type Counters struct{ Kept, Omitted atomic.Int64 }

// Add counts a list that was stored.
func (c *Counters) Add(l *List) {
	c.Kept.Add(int64(len(l.rows)))
	c.Omitted.Add(l.omitted)
}

// token is that of the load which stores the list, zero if the client's load has none. It
// covers the rows' numbers, since other rows may be bad after a schema change.
func (l *List) token(of txn.Token) txn.Token {
	if of.Key == 0 {
		return of
	}
	text := fmt.Appendf(nil, "{%d %d} %d", of.Key, of.Sum, l.Numbers()) // a retry may meet another release, so this cannot change
	for i := range l.rows {
		if r := &l.rows[i]; r.source != "" || of.Derived { // a derived token leaves out the bad rows
			text = fmt.Append(text, r.source, r.line)
		}
	}
	return txn.Token{Key: txn.TokenKey(string(text), 1), Derived: of.Derived}
}
