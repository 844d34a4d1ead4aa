package shell

import (
	"bytes"
	"regexp"

	"dorisgo/sql/token"
)

// Statement is one of a script, without what ends it.
type Statement struct {
	Text string
	// Line is where it begins, from 1.
	Line int
	// Vertical says that it ended with \G: each column of its rows on a line.
	Vertical bool
}

// Script cuts lines into statements, which end with a semicolon, \g or \G outside of
// quotes and comments. A line DELIMITER x puts x in the place of the semicolon. The zero value is ready to use.
type Script struct {
	buf []byte
	// scanner has read as far as no end of a statement is in buf.
	scanner token.Scanner
	// lines counts those before buf.
	lines int
	// delimiter is nil for the semicolon.
	delimiter []byte
}

var delimiterLine = regexp.MustCompile(`(?i)^\s*DELIMITER +(\S+)\s*$`)

// Add appends a line, with or without its end.
func (s *Script) Add(line string) {
	if m := delimiterLine.FindStringSubmatch(line); m != nil && !s.Pending() {
		if s.delimiter, line = []byte(m[1]), "\n"; m[1] == ";" {
			s.delimiter = nil
		}
	}
	s.buf = append(s.buf, line...)
	if n := len(s.buf); n == 0 || s.buf[n-1] != '\n' {
		s.buf = append(s.buf, '\n')
	}
}

// Next takes the first statement that is complete.
func (s *Script) Next() (Statement, bool) {
	for {
		s.scanner.Src = s.buf
		t := s.scanner.Next()
		after := s.buf[t.End:]
		switch {
		case t.Kind == token.EOF || t.Kind == token.Unterminated:
			s.scanner.Pos = t.Pos
			return Statement{}, false
		case s.delimiterIn(t) >= 0:
			at := s.delimiterIn(t)
			if st, ok := s.take(at, at+max(1, len(s.delimiter))); ok {
				return st, true
			}
		case t.Is(s.buf, '\\') && len(after) > 0 && (after[0] == 'g' || after[0] == 'G'):
			vertical := after[0] == 'G'
			if st, ok := s.take(t.Pos, t.End+1); ok {
				st.Vertical = vertical
				return st, true
			}
		case t.Is(s.buf, '\\') && len(after) > 0 && after[0] == 'c':
			s.drop(t.End + 1)
		}
	}
}

// delimiterIn is where the end of a statement begins within a token, -1 if none does. END$$ is one word.
func (s *Script) delimiterIn(t token.Token) int {
	switch {
	case s.delimiter == nil && t.Is(s.buf, ';'), s.delimiter != nil && bytes.HasPrefix(s.buf[t.Pos:], s.delimiter):
		return t.Pos
	case s.delimiter != nil && t.Kind == token.Word && bytes.HasSuffix(s.buf[t.Pos:t.End], s.delimiter):
		return t.End - len(s.delimiter)
	}
	return -1
}

// Rest takes what is left, which nothing ends.
func (s *Script) Rest() (Statement, bool) { return s.take(len(s.buf), len(s.buf)) }

// Pending reports whether a statement has begun.
func (s *Script) Pending() bool { return !blank(s.buf) }

// Clear forgets what has begun.
func (s *Script) Clear() { s.drop(len(s.buf)) }

// take cuts off the statement that ends at end and is followed by others from next on.
func (s *Script) take(end, next int) (Statement, bool) {
	text := s.buf[:end]
	begin := len(text) - len(bytes.TrimLeft(text, " \t\r\n"))
	line, _ := token.LineColumn(text, begin)
	sql := bytes.TrimSpace(text)
	if token.HasDashes(text, false) {
		sql = token.NormalizeUndoubted(token.TrimEnd(text[begin:], false), false)
	}
	st := Statement{Text: string(sql), Line: s.lines + line}
	ok := !blank(text)
	s.drop(next)
	return st, ok
}

func (s *Script) drop(n int) {
	s.lines += bytes.Count(s.buf[:n], []byte("\n"))
	s.buf, s.scanner = s.buf[n:], token.Scanner{}
}

// blank reports whether a text has nothing to run. The server reads what is in /*! */.
func blank(sql []byte) bool {
	s := token.Scanner{Lexer: token.Lexer{Src: sql, Versioned: true}}
	t := s.Next()
	for t.Is(sql, ';') {
		t = s.Next()
	}
	return t.Kind == token.EOF
}

// oneLine is a statement as the history has it: without comments and line ends.
func oneLine(sql string) string {
	src, _, _ := token.Normalize([]byte(sql), false)
	l := token.Lexer{Src: src}
	var out []byte
	for end := 0; ; {
		t := l.Next()
		if t.Kind == token.EOF {
			return token.ForClient(string(out))
		}
		if t.Pos > end && end > 0 {
			out = append(out, ' ')
		}
		out = append(out, bytes.ReplaceAll(src[t.Pos:t.End], []byte("\n"), []byte(`\n`))...)
		end = t.End
	}
}
