package mysql

import (
	"bytes"

	"dorisgo/doriserr"
)

// hiddenEnd returns the end of the string, quoted name or comment that starts
// at sql[i], or i if none starts there.
func hiddenEnd(sql []byte, i int, noBackslash bool) int {
	rest := sql[i:]
	switch c := rest[0]; c {
	case '\'', '"':
		for j := 1; j < len(rest); j++ {
			switch {
			case rest[j] == c:
				return i + j + 1
			case rest[j] == '\\' && !noBackslash:
				j++
			}
		}
		return len(sql)
	case '`':
		return i + until(rest, 1, "`")
	case '#':
		return i + until(rest, 1, "\n")
	case '-':
		if len(rest) > 1 && rest[1] == '-' && (len(rest) == 2 || rest[2] <= ' ') {
			return i + until(rest, 2, "\n")
		}
	case '/':
		if len(rest) > 1 && rest[1] == '*' {
			return i + until(rest, 2, "*/")
		}
	}
	return i
}

// uncomment makes what stands in /*! ... */ part of the statement, in place, as
// clients write it for MySQL alone. /*!50503 ... */ is for servers from version
// 5.5.3 on: what is for newer ones than this stays a comment.
func (s *Server) uncomment(sql []byte, noBackslash bool) {
	if !versioned(sql) {
		return
	}
	inside := false
	for i := 0; i < len(sql); i++ {
		rest := sql[i:]
		switch {
		case bytes.HasPrefix(rest, []byte("/*!")):
			version, digits := commentVersion(rest[3:])
			if version > s.version {
				rest[2] = ' '
				i = hiddenEnd(sql, i, noBackslash) - 1
				continue
			}
			inside = true
			i += copy(rest, "         "[:3+digits]) - 1
		case inside && bytes.HasPrefix(rest, []byte("*/")):
			inside = false
			i += copy(rest, "  ") - 1
		default:
			if end := hiddenEnd(sql, i, noBackslash); end > i {
				i = end - 1
			}
		}
	}
}

// versioned reports whether sql has a /*!. It looks for the exclamation mark, which
// rows have less often than slashes.
func versioned(sql []byte) bool {
	for {
		i := bytes.IndexByte(sql, '!')
		if i < 0 || i >= 2 && sql[i-1] == '*' && sql[i-2] == '/' {
			return i >= 0
		}
		sql = sql[i+1:]
	}
}

// commentVersion reads the five or six digits that may follow /*!.
func commentVersion(b []byte) (version, digits int) {
	for digits < min(len(b), 6) && '0' <= b[digits] && b[digits] <= '9' {
		version = 10*version + int(b[digits]-'0')
		digits++
	}
	if digits < 5 {
		return 0, 0
	}
	return version, digits
}

// until is where s ends in b after from, or the length of b.
func until(b []byte, from int, s string) int {
	if j := bytes.Index(b[from:], []byte(s)); j >= 0 {
		return from + j + len(s)
	}
	return len(b)
}

// nextMark is the position of mark at or after i outside of strings, quoted
// names and comments, or -1.
func nextMark(sql []byte, i int, mark byte, noBackslash bool) int {
	if i >= len(sql) || bytes.IndexByte(sql[i:], mark) < 0 {
		return -1
	}
	for i < len(sql) {
		switch sql[i] {
		case mark:
			return i
		case '\'', '"', '`', '#', '-', '/':
			if end := hiddenEnd(sql, i, noBackslash); end > i {
				i = end
				continue
			}
		}
		i++
	}
	return -1
}

// trimEnd cuts blanks and semicolons from the end, which hides no statement.
func trimEnd(sql []byte) []byte {
	for n := len(sql); n > 0; n-- {
		if c := sql[n-1]; c > ' ' && c != ';' {
			return sql[:n]
		}
	}
	return nil
}

// blank reports whether sql has nothing but blanks, comments and semicolons.
func blank(sql []byte) bool {
	for i := 0; i < len(sql); {
		c := sql[i]
		if c <= ' ' || c == ';' {
			i++
			continue
		}
		if c != '#' && c != '-' && c != '/' {
			return false
		}
		end := hiddenEnd(sql, i, true)
		if end == i {
			return false
		}
		i = end
	}
	return true
}

// nextStatement cuts the first statement from sql, without its semicolon and the
// blanks around it. rest is nil when nothing but blanks and comments follows.
func nextStatement(sql []byte, noBackslash bool) (stmt, rest []byte) {
	sql = trimEnd(sql)
	for {
		for len(sql) > 0 && sql[0] <= ' ' {
			sql = sql[1:]
		}
		i := nextMark(sql, 0, ';', noBackslash)
		if i < 0 {
			return sql, nil
		}
		stmt, rest = trimEnd(sql[:i]), sql[i+1:]
		if blank(rest) {
			if bytes.Contains(rest, []byte("group_commit_token")) {
				stmt = sql // without its token, a repeat would be stored again
			}
			return stmt, nil
		}
		if !blank(stmt) {
			return stmt, rest
		}
		sql = rest
	}
}

// single returns the one statement of sql; more than one is a syntax error,
// as it is for a client that did not ask for several.
func (c *conn) single(sql []byte) ([]byte, error) {
	stmt, rest := nextStatement(sql, c.session.Status().NoBackslashEscapes)
	if rest != nil {
		near := bytes.TrimSpace(rest)
		return nil, doriserr.New(doriserr.Parse, "Only one statement is allowed here; syntax error near '%s'",
			bytes.ToValidUTF8(near[:min(len(near), 64)], nil))
	}
	return stmt, nil
}
