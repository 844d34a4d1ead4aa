package exec

import (
	"bytes"

	"dorisgo/sql/token"
)

// withEscapes returns a client's query for the translator, to which a backslash in a string
// is always an escape. Under NO_BACKSLASH_ESCAPES it would else see strings end in other
// places than the client did, and take the rest of a value for SQL.
func (s *Session) withEscapes(sql []byte) []byte {
	if !s.vars.NoBackslashEscapes() {
		return sql
	}
	out, done := make([]byte, 0, len(sql)), 0
	l := token.Lexer{Src: sql, NoBackslash: true}
	for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
		if t.Kind == token.String {
			out = append(append(out, sql[done:t.Pos]...), bytes.ReplaceAll(sql[t.Pos:t.End], []byte(`\`), []byte(`\\`))...)
			done = t.End
		}
	}
	return append(out, sql[done:]...)
}

// classify is token.Classify in the session's mode, which matters for the strings of a WITH.
func (s *Session) classify(sql []byte) token.Class {
	class := token.Classify(sql)
	if class != token.Insert && s.vars.NoBackslashEscapes() {
		return token.Classify(s.withEscapes(sql))
	}
	return class
}
