package mysql

import (
	"bytes"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// syntaxVersion is the MySQL whose SQL the server reads, whichever version its greeting tells.
const syntaxVersion = 50799

// uncomment makes what stands in /*! ... */ part of the statement, as clients write it for MySQL alone.
// /*!50503 ... */ is for servers from version 5.5.3 on: what is for newer ones than this stays a comment.
// Dashes in there keep MySQL's meaning, on which the views in dumps depend. It overwrites sql.
func uncomment(sql []byte, noBackslash bool) []byte {
	if !versioned(sql) || bytes.HasPrefix(sql, []byte("SELECT /*!40001 SQL_NO_CACHE */ ")) { // by which the parser knows a dump
		return sql
	}
	var out []byte
	done := 0
	s := token.Scanner{Lexer: token.Lexer{Src: sql, NoBackslash: noBackslash, Versioned: true}}
	for {
		before := s
		t := s.Next()
		before.Pos = t.Pos
		switch rest := sql[t.Pos:]; {
		case t.Kind == token.EOF && out == nil:
			return sql
		case t.Kind == token.EOF:
			return append(out, sql[done:]...)
		case bytes.HasPrefix(rest, []byte("/*!")):
			s = before
			if version, digits := commentVersion(rest[3:]); version > syntaxVersion {
				rest[2] = ' '
			} else {
				s.MySQL = true
				copy(rest, "         "[:3+digits])
			}
		case s.MySQL && bytes.HasPrefix(rest, []byte("*/")):
			s = before
			s.MySQL = false
			copy(rest, "  ")
		case s.MySQL && bytes.HasPrefix(rest, []byte("--")):
			out = append(append(out, sql[done:t.End]...), ' ')
			done = t.End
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

// blank reports whether sql has nothing but blanks, control characters, semicolons and
// comments, of which the last need not end.
func blank(sql []byte) bool {
	if len(sql) > 0 && token.IsWordByte(sql[0]) { // nearly all statements
		return false
	}
	for p := 0; ; {
		s := token.Scanner{Lexer: token.Lexer{Src: sql, Pos: p}}
		t := s.Next()
		if t.Kind == token.EOF || t.Kind == token.Unterminated && sql[t.Pos] == '/' {
			return true
		}
		if sql[t.Pos] > ' ' && sql[t.Pos] != ';' {
			return false
		}
		p = t.End
	}
}

// nextStatement cuts the first statement from sql, without its semicolon and the
// blanks around it. rest is nil when nothing but blanks and comments follows.
func nextStatement(sql []byte, noBackslash bool) (stmt, rest []byte) {
	sql = token.TrimEnd(sql, noBackslash)
	for {
		for len(sql) > 0 && sql[0] <= ' ' {
			sql = sql[1:]
		}
		i := token.StatementEnd(sql, noBackslash)
		if i < 0 {
			return sql, nil
		}
		// The statements in the body of a trigger must not run.
		if kind, _ := token.Program(sql[:i], noBackslash); kind != "" && kind != "SEQUENCE" {
			return sql, nil
		}
		stmt, rest = token.TrimEnd(sql[:i], noBackslash), sql[i+1:]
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
	noBackslash := c.session.Status().NoBackslashEscapes
	stmt, rest := nextStatement(sql, noBackslash)
	if rest == nil {
		return stmt, nil
	}
	near := []byte("***") // the semicolon may be part of a password
	if bytes.Equal(token.BeforeSecrets(stmt, noBackslash), stmt) {
		near = token.BeforeSecrets(bytes.TrimSpace(rest), noBackslash)
	}
	err := doriserr.New(doriserr.Parse, "Only one statement is allowed here; syntax error near '%s'", bytes.ToValidUTF8(near[:min(len(near), 64)], nil))
	c.session.Refused(sql, err)
	return nil, err
}
