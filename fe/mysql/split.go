package mysql

import (
	"bytes"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// syntaxVersion is the MySQL whose SQL the server reads, whichever version its greeting tells.
const syntaxVersion = 50799

// uncomment makes what stands in /*! ... */ part of the statement, in place, as
// clients write it for MySQL alone. /*!50503 ... */ is for servers from version
// 5.5.3 on: what is for newer ones than this stays a comment.
func uncomment(sql []byte, noBackslash bool) {
	if !versioned(sql) {
		return
	}
	l := token.Lexer{Src: sql, NoBackslash: noBackslash, Versioned: true}
	for t, inside := l.Next(), false; t.Kind != token.EOF; t = l.Next() {
		switch rest := sql[t.Pos:]; {
		case bytes.HasPrefix(rest, []byte("/*!")):
			if version, digits := commentVersion(rest[3:]); version > syntaxVersion {
				rest[2], l.Pos = ' ', t.Pos
			} else {
				inside = true
				copy(rest, "         "[:3+digits])
			}
		case inside && bytes.HasPrefix(rest, []byte("*/")):
			inside = false
			copy(rest, "  ")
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

// trimEnd cuts blanks and semicolons from the end, which hides no statement.
func trimEnd(sql []byte) []byte {
	for n := len(sql); n > 0; n-- {
		if c := sql[n-1]; c > ' ' && c != ';' {
			return sql[:n]
		}
	}
	return nil
}

// blank reports whether sql has nothing but blanks, control characters, semicolons and
// comments, of which the last need not end.
func blank(sql []byte) bool {
	for p := 0; ; p++ {
		var closed bool
		if p, closed = token.SkipBlank(sql, p); !closed || p == len(sql) {
			return true
		}
		if sql[p] > ' ' && sql[p] != ';' {
			return false
		}
	}
}

// nextStatement cuts the first statement from sql, without its semicolon and the
// blanks around it. rest is nil when nothing but blanks and comments follows.
func nextStatement(sql []byte, noBackslash bool) (stmt, rest []byte) {
	sql = trimEnd(sql)
	for {
		for len(sql) > 0 && sql[0] <= ' ' {
			sql = sql[1:]
		}
		i := token.Index(sql, 0, ';', noBackslash)
		if i < 0 {
			return sql, nil
		}
		// The statements in the body of a trigger must not run.
		if kind, _ := token.Program(sql[:i], noBackslash); kind != "" && kind != "SEQUENCE" {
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
