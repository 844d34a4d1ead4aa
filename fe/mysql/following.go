package mysql

import proto "github.com/go-mysql-org/go-mysql/mysql"

// TextStatement is a Statement that runs as a text with its parameters written into it.
type TextStatement interface {
	Text(args *ExecuteArgs) ([]byte, error)
}

// Position tells a statement from all others of its connection.
type Position struct {
	command uint64
	// behind is the length of the command's later statements.
	behind int
}

// Position is that of the present statement.
func (w *ResultWriter) Position() Position { return Position{w.c.count.Load(), len(w.c.rest)} }

// Followed reports whether anything has arrived behind the present statement.
func (w *ResultWriter) Followed() bool {
	return w.c.rest != nil || w.c.w.br != nil && w.c.w.br.Buffered() > 0
}

// Following yields the statements that have arrived behind the present one, in order and
// each with its Position, so that a session can work on them together. It never waits, and
// ends before the first command that is not a statement, or whose text it cannot tell. A text
// is valid until the next one. Each statement still has its own turn, or fails before it.
func (w *ResultWriter) Following(yield func(Position, []byte) bool) {
	c, command := w.c, w.Position().command
	statements := func(rest []byte) bool {
		for rest != nil {
			var sql []byte
			if sql, rest = nextStatement(rest, c.session.Status().NoBackslashEscapes); !yield(Position{command, len(rest)}, sql) {
				return false
			}
		}
		return true
	}
	if !statements(c.rest) || c.w.br == nil { // the buffer of a cursor reads nothing
		return
	}
	waiting, _ := c.w.br.Peek(c.w.br.Buffered())
	for packets := (cursor{b: waiting}); ; {
		payload := packets.bytes(int(packets.uint32() & maxChunk))
		if packets.bad || len(payload) == 0 {
			return
		}
		command++
		switch body := payload[1:]; payload[0] {
		case proto.COM_QUERY:
			if versioned(body) || !statements(body) {
				return
			}
		case proto.COM_STMT_EXECUTE:
			if sql := c.textOf(body); sql == nil || !yield(Position{command, 0}, sql) {
				return
			}
		default:
			return
		}
	}
}

// textOf is the text that a COM_STMT_EXECUTE would run now, or nil.
func (c *conn) textOf(payload []byte) []byte {
	cur := cursor{b: payload}
	p := c.stmts[cur.uint32()]
	if cur.bytes(1 + 4); cur.bad || p == nil { // flags and count
		return nil
	}
	st, ok := p.Statement.(TextStatement)
	trial := prepared{params: p.params, types: p.types}
	if !ok || p.long != nil || trial.bind(cur.b) != nil || trial.args.check() != nil {
		return nil
	}
	sql, err := st.Text(&trial.args)
	if err != nil {
		return nil
	}
	return sql
}
