package insert

import (
	"fmt"

	"dorisgo/sql/token"
)

// SetAsValues rewrites INSERT INTO t SET a = 1, b = 2, whose header is h, as
// INSERT INTO t (a, b) VALUES (1, 2).
func SetAsValues(sql []byte, h *Header, noBackslash bool) ([]byte, error) {
	p := headerParser{lex: token.Lexer{Src: sql, Pos: h.ValuesPos + len("SET"), NoBackslash: noBackslash}}
	var names, values []byte
	for {
		name, err := p.name()
		if err != nil {
			return nil, err
		}
		if t := p.next(); !t.Is(sql, '=') {
			return nil, p.wrong(t, "'='")
		}
		expr := p.lex.Expression("ON", "AS")
		if len(expr) == 0 {
			return nil, p.wrong(p.next(), "expression")
		}
		names, values = token.AppendName(names, name), append(values, expr...)
		switch t := p.next(); {
		case t.Is(sql, ','):
			names, values = append(names, ", "...), append(values, ", "...)
		case t.Kind == token.EOF, t.Is(sql, ';') && token.OnlyBlank(sql[t.End:]):
			return fmt.Appendf(nil, "%s(%s) VALUES (%s)", sql[:h.ValuesPos], names, values), nil
		case startsUpsert(sql, t):
			return fmt.Appendf(nil, "%s(%s) VALUES (%s) %s", sql[:h.ValuesPos], names, values, sql[t.Pos:]), nil
		default:
			return nil, p.wrong(t, "{<EOF>, ','}")
		}
	}
}
