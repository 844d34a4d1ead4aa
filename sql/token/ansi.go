package token

import "bytes"

// QuotesAsBackticks rewrites the names that the SQL mode ANSI_QUOTES allows in double quotes.
// The list after PROPERTIES holds no names, and stays as it is.
func QuotesAsBackticks(sql []byte, noBackslash bool) (out []byte) {
	l := Lexer{Src: sql, NoBackslash: noBackslash}
	copied, properties := 0, false
	for t := l.Next(); t.Kind != EOF; t = l.Next() {
		switch {
		case t.IsWord(sql, "PROPERTIES"):
			properties = l.Peek().Is(sql, '(')
		case t.Is(sql, ')'):
			properties = false
		case sql[t.Pos] == '"' && !properties:
			name := Lexer{Src: sql, Pos: t.Pos, NoBackslash: true} // a name has no escapes
			t = name.Next()
			if t.Kind != String {
				return append(out, sql[copied:]...)
			}
			out = append(out, sql[copied:t.Pos]...)
			out = AppendName(out, string(bytes.ReplaceAll(sql[t.Pos+1:t.End-1], []byte(`""`), []byte(`"`))))
			l.Pos, copied = t.End, t.End
		}
	}
	return append(out, sql[copied:]...)
}
