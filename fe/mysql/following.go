package mysql

import (
	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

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

// Follower is a statement that has arrived behind the present one. A copy is valid
// until the Session returns.
type Follower struct {
	At Position
	// SQL is a statement of the text protocol. An execution has a Statement instead, and Args that are unchecked.
	SQL       []byte
	Statement Statement
	Args      ExecuteArgs

	prepared *prepared
	// packet is the length of the packet that it begins, or 0; rest are the statements behind it in there.
	packet int
	rest   []byte
}

// SharesPacket reports whether f came in one packet with the statement before it. If that
// fails, f is neither run nor answered.
func (f *Follower) SharesPacket() bool { return f.packet == 0 }

// Text is what f would run, or nil if that cannot be told.
func (f *Follower) Text() []byte {
	st, ok := f.Statement.(TextStatement)
	if !ok || f.Args.check() != nil {
		return f.SQL
	}
	sql, err := st.Text(&f.Args)
	if err != nil {
		return nil
	}
	return sql
}

// Position is that of the present statement.
func (w *ResultWriter) Position() Position { return Position{w.c.count.Load(), len(w.c.rest)} }

// Followed reports whether anything has arrived behind the present statement.
func (w *ResultWriter) Followed() bool {
	return w.c.rest != nil || w.c.w.br != nil && w.c.w.br.Buffered() > 0
}

// Following yields the statements that have arrived behind the present one, in order, so that a
// session can work on them together. It never waits, and ends before the first command that is not
// a statement or that the server would refuse. Each statement still has its own turn, or fails
// before it, unless the session answers it by Advance.
func (w *ResultWriter) Following(yield func(*Follower) bool) {
	c := w.c
	if c.session.Status().ForeignCharset != "" { // each statement is checked at its turn
		return
	}
	f := &Follower{At: w.Position(), rest: c.rest}
	waiting := cursor{}
	if c.w.br != nil { // the buffer of a cursor reads nothing
		waiting.b, _ = c.w.br.Peek(c.w.br.Buffered())
	}
	bound := map[*prepared][]insert.ParamType{}
	for {
		*f = Follower{At: f.At, rest: f.rest}
		if f.rest == nil && !c.nextCommand(f, &waiting, bound) {
			return
		}
		if f.Statement == nil {
			noBackslash := c.session.Status().NoBackslashEscapes
			f.SQL, f.rest = nextStatement(f.rest, noBackslash)
			if token.HasDashes(f.SQL, noBackslash) { // only Session.Query can tell a comment from two minus signs
				return
			}
		}
		f.At.behind = len(f.rest)
		if f.rest != nil && !c.has(proto.CLIENT_MULTI_STATEMENTS) || !yield(f) {
			return
		}
	}
}

// nextCommand takes a packet from waiting and makes f its beginning. bound has the types
// that executions before it will have left.
func (c *conn) nextCommand(f *Follower, waiting *cursor, bound map[*prepared][]insert.ParamType) bool {
	if len(waiting.b) == 0 {
		return false
	}
	header := waiting.uint32()
	payload := waiting.bytes(int(header & maxChunk))
	c.w.cutShort = c.w.cutShort || waiting.bad
	if waiting.bad || header>>24 != 0 || len(payload) == 0 || len(payload) > c.session.MaxAllowedPacket() {
		return false
	}
	f.At.command++
	f.packet = 4 + len(payload)
	body := cursor{b: payload[1:]}
	if payload[0] != proto.COM_STMT_EXECUTE {
		f.rest = body.b
		return payload[0] == proto.COM_QUERY && !versioned(body.b)
	}
	p, flags := c.stmts[body.uint32()], body.uint8()
	body.uint32() // the count 1
	if body.bad || p == nil || p.long != nil || p.longErr != nil || c.asksForCursor(flags) {
		return false
	}
	trial := prepared{params: p.params, types: p.types}
	if types, ok := bound[p]; ok {
		trial.types = types
	}
	if trial.bind(body.b) != nil {
		return false
	}
	f.Statement, f.prepared, f.Args, bound[p] = p.Statement, p, trial.args, trial.args.Types
	return true
}

// Advance ends the present statement, with failure unless that is nil, and makes f the present one:
// the session has run it already, and answers it next. So neither KILL nor Stop can come between a
// statement's effect and its answer. f is the next Follower, or after a failure the next that begins a packet.
func (w *ResultWriter) Advance(f *Follower, failure error) (err error) {
	c := w.c
	if failure != nil {
		err = c.fail(failure)
	} else {
		err = w.finish()
	}
	if err != nil {
		return err
	}
	if f.packet > 0 {
		_, _ = c.w.br.Discard(f.packet) // it is in the buffer
		c.w.seq = 1
		c.count.Add(1)
	}
	if f.prepared != nil {
		f.prepared.types = f.Args.Types
	}
	c.rest = f.rest
	w.reset(f.prepared != nil, f.rest != nil)
	return nil
}
