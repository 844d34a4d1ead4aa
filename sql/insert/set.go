package insert

import (
	"bytes"
	"fmt"

	"dorisgo/sql/token"
)

// SetAsValues rewrites INSERT INTO t SET a = 1, b = 2, whose header is h, as
// INSERT INTO t (a, b) VALUES (1, 2).
func SetAsValues(sql []byte, h *Header, noBackslash bool) ([]byte, error) {
	p := token.Parser{Src: sql, Pos: h.ValuesPos + len("SET"), NoBackslash: noBackslash}
	var names, values [][]byte
	err := token.Try(func() {
		for more := true; more; more = p.AcceptSign(',') {
			names = append(names, token.AppendName(nil, p.Name()))
			p.ExpectSign('=')
			expr := p.Expression("ON", "AS")
			if len(expr) == 0 {
				p.Wrong(p.Peek(), "expression")
			}
			values = append(values, expr)
		}
	})
	if err != nil {
		return nil, err
	}
	out := fmt.Appendf(nil, "%s(%s) VALUES (%s)", sql[:h.ValuesPos], bytes.Join(names, []byte(", ")), bytes.Join(values, []byte(", ")))
	switch t := p.Next(); {
	case token.OnlyBlank(sql[t.Pos:]):
		return out, nil
	case startsUpsert(sql, t):
		return fmt.Appendf(out, " %s", sql[t.Pos:]), nil
	default:
		return nil, token.SyntaxError(sql, t, "{<EOF>, ','}")
	}
}
