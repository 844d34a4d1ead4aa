package token

import (
	"bytes"
	"encoding/binary"
)

// Scanner is a Lexer for a text as a client has sent it, in which -- may start a comment without a blank
// behind it (dashes.go). It must begin at the start of a statement.
type Scanner struct {
	Lexer
	// MySQL makes it read dashes as a Lexer does.
	MySQL bool

	at context
	// signsEnd is the end of the latest dashes that are signs.
	signsEnd int
	ahead    lookAhead
	// doubt is the greatest so far, and doubtPos its first place.
	doubt    Doubt
	doubtPos int
}

// maxLookAhead bounds how often a Scanner reads its text. Beyond that, dashes are signs, which hides nothing.
const maxLookAhead = 64

// Next is the next token; blanks and comments are passed over.
func (s *Scanner) Next() Token {
	for {
		if t, comment := s.next(); !comment {
			return t
		}
	}
}

// next is Next, except that it also returns the first dash of each comment that a Lexer would not see.
func (s *Scanner) next() (t Token, comment bool) {
	t = s.Lexer.Next()
	if t.Kind == EOF || t.Kind == Unterminated {
		return t, false
	}
	if s.at.last.Kind == EOF && t.IsWord(s.Src, "WITH") {
		s.at.write = afterWith(s.Lexer) != Query
	}
	if hasDashesAt(s.Src, t.Pos) && t.Pos >= s.signsEnd && !s.MySQL {
		d := MaybeComment
		if s.ahead.bytes <= maxLookAhead*len(s.Src) {
			comment, d = s.judge(t.Pos)
		}
		if comment && hasInnerReturn(s.Src[t.Pos:lineEnd(s.Src, t.Pos)]) {
			s.ahead.bytes += lineEnd(s.Src, t.Pos) - t.Pos
			comment, d = false, MaybeComment
		}
		if d > s.doubt {
			s.doubt, s.doubtPos = d, t.Pos
		}
		if comment {
			s.Pos = lineEnd(s.Src, t.Pos)
			return t, true
		}
		s.signsEnd = len(s.Src) - len(bytes.TrimLeft(s.Src[t.Pos:], "-"))
	}
	s.at.pass(s.Src, t)
	return t, false
}

// hasInnerReturn reports whether a line goes on after a carriage return. Doris ends a comment there, but a Lexer
// would also drop the rest, which may be a WHERE.
func hasInnerReturn(line []byte) bool { return bytes.IndexByte(bytes.TrimSpace(line), '\r') >= 0 }

// Normalize returns a client's text in the form that a Lexer reads, with a blank after the dashes of each comment.
// It also returns the greatest Doubt, and the line that has it.
func Normalize(sql []byte, noBackslash bool) (text []byte, d Doubt, line int) {
	return normalize(sql, noBackslash, false)
}

// NormalizeUndoubted is Normalize for whoever looks at a statement before its session does. It leaves the
// comments in doubt, about which the session warns.
func NormalizeUndoubted(sql []byte, noBackslash bool) []byte {
	text, _, _ := normalize(sql, noBackslash, true)
	return text
}

func normalize(sql []byte, noBackslash, leaveDoubted bool) (text []byte, d Doubt, line int) {
	if !HasDashes(sql, noBackslash) {
		return sql, NoDoubt, 0
	}
	s, done := Scanner{Lexer: Lexer{Src: sql, NoBackslash: noBackslash}}, 0
	for t, comment := s.next(); t.Kind != EOF; t, comment = s.next() {
		if comment && (!leaveDoubted || s.doubt == NoDoubt || s.doubtPos != t.Pos) {
			text = append(append(text, sql[done:t.Pos]...), "-- "...)
			done = t.Pos + len("--")
		}
	}
	line, _ = LineColumn(sql, s.doubtPos)
	if text == nil {
		return sql, s.doubt, line
	}
	return append(text, sql[done:]...), s.doubt, line
}

// ForClient returns a stored statement in a form that keeps its meaning when a client sends it back.
func ForClient(sql string) string {
	if text, d, _ := Normalize([]byte(sql), false); len(text) == len(sql) && d == NoDoubt {
		return sql
	}
	return string(SeparateSigns([]byte(sql), false))
}

// SeparateSigns puts a blank between all dashes that a Lexer reads as minus signs.
func SeparateSigns(sql []byte, noBackslash bool) (text []byte) {
	l, done := Lexer{Src: sql, NoBackslash: noBackslash}, 0
	for t := l.Next(); t.Kind != EOF; t = l.Next() {
		if hasDashesAt(sql, t.Pos) {
			text = append(append(text, sql[done:t.End]...), ' ')
			done = t.End
		}
	}
	return append(text, sql[done:]...)
}

// StatementEnd is the position of the semicolon that ends the first statement of a client's text, or -1.
func StatementEnd(sql []byte, noBackslash bool) int {
	if bytes.IndexByte(sql, ';') < 0 {
		return -1
	}
	end, first := Index(sql, 0, ';', noBackslash), sql
	if end >= 0 {
		first = sql[:end+1]
	}
	if !HasDashes(first, noBackslash) {
		return end
	}
	s := Scanner{Lexer: Lexer{Src: sql, NoBackslash: noBackslash}}
	for t := s.Next(); t.Kind != EOF; t = s.Next() {
		if t.Is(sql, ';') {
			return t.Pos
		}
	}
	return -1
}

// TrimEnd cuts blanks and semicolons from the end of a client's text. A last line with dashes keeps its
// line break, on which their meaning depends.
func TrimEnd(sql []byte, noBackslash bool) []byte {
	end := len(sql)
	for end > 0 && (sql[end-1] <= ' ' || sql[end-1] == ';') {
		end--
	}
	n := bytes.IndexAny(sql[end:], "\n;")
	if n >= 0 && sql[end+n] == '\n' && HasDashes(sql[:end], noBackslash) && hasDashPair(sql[bytes.LastIndexByte(sql[:end], '\n')+1:end]) {
		end += n + 1
	}
	return sql[:end]
}

// HasDashes reports whether a Scanner and a Lexer may differ about a text.
func HasDashes(sql []byte, noBackslash bool) bool {
	if !hasDashPair(sql) {
		return false
	}
	for p := Index(sql, 0, '-', noBackslash); p >= 0; p = Index(sql, p, '-', noBackslash) {
		end, _ := SkipBlank(sql, p)
		if end == p && hasDashesAt(sql, p) {
			return true
		}
		p = max(end, p+1)
	}
	return false
}

func hasDashesAt(src []byte, p int) bool { return p+1 < len(src) && src[p] == '-' && src[p+1] == '-' }

// hasDashPair reports whether b contains "--". It runs over the rows of all INSERTs, where bytes.Contains
// would stop at each date, so it tests 32 positions at a time.
func hasDashPair(b []byte) bool {
	const ones, dashes = 0x0101010101010101, 0x0101010101010101 * '-'
	pairs := func(b []byte) uint64 {
		x := (binary.LittleEndian.Uint64(b) ^ dashes) | (binary.LittleEndian.Uint64(b[1:]) ^ dashes)
		return (x - ones) &^ x // sets a top bit if a byte of x is zero
	}
	first := bytes.IndexByte(b, '-')
	if first < 0 {
		return false
	}
	for b = b[first:]; len(b) > 32; b = b[32:] {
		if (pairs(b[:9])|pairs(b[8:17])|pairs(b[16:25])|pairs(b[24:33]))&(ones<<7) != 0 {
			return true
		}
	}
	return bytes.Contains(b, []byte("--"))
}
