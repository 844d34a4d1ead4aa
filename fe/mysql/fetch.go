package mysql

import (
	"context"
	"encoding/binary"
	"net"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
)

// Clients may ask for a cursor when they execute a statement. They are free to be
// sent the whole result instead, which costs no memory here, and all can read it but
// MariaDB's C library: it fails with "Commands out of sync". Its results are kept,
// within bounds, until it fetches them.
//
// Without EOF packets, a result of no rows looks like the opening of a cursor. Connector/J
// before 9.5 takes it for that and waits for rows, so such a result does open one.

// asksForCursor reports whether an execution has to have a cursor.
func (c *conn) asksForCursor(flags byte) bool {
	return flags != 0 && c.attrs["_client_name"] == "libmariadb" && !c.has(proto.CLIENT_DEPRECATE_EOF)
}

// answerBytes takes an answer for the client, up to a limit.
type answerBytes struct {
	net.Conn // of which nothing else is called
	b        []byte
	limit    int
	budget   *Budget
	err      error
}

func (a *answerBytes) Write(p []byte) (int, error) {
	if a.err == nil && len(a.b)+len(p) > a.limit {
		a.err = doriserr.New(doriserr.ExceededLimit, "the result has more than the %d bytes that are left for cursors: read it without one", a.limit)
	}
	if a.err == nil {
		a.err = a.budget.Take(len(p))
	}
	if a.err != nil {
		return 0, a.err
	}
	a.b = append(a.b, p...)
	return len(p), nil
}

// executeForCursor executes a statement, sends what comes before its rows, and keeps
// the rows for commandFetch.
func (c *conn) executeForCursor(ctx context.Context, p *prepared) error {
	client := c.w
	answer := &answerBytes{limit: heldPackets*c.session.MaxAllowedPacket() - c.heldBytes, budget: c.w.budget}
	c.w = &wire{conn: answer, seq: client.seq}
	err := p.Execute(ctx, &p.args, &c.rw)
	if err == nil {
		err = c.rw.finish()
	}
	if flushed := c.w.flush(); flushed != nil {
		err = flushed
	}
	end, columns := c.w.seq, len(c.rw.cols)
	c.w = client
	if err != nil {
		c.w.budget.Give(len(answer.b))
		c.rw.reset(true, false) // the client got nothing
		return err
	}
	if columns == 0 {
		client.out, client.seq = append(client.out, answer.b...), end
		c.w.budget.Give(len(answer.b))
		return nil
	}
	rows := answer.b
	for range columns + 2 { // their number, they, and an EOF
		rows = rows[packetSize(rows):]
		client.seq++
	}
	head := answer.b[:len(answer.b)-len(rows)]
	head[len(head)-2] |= byte(proto.SERVER_STATUS_CURSOR_EXISTS)
	client.out = append(client.out, head...)
	p.held, p.rows = len(answer.b), rows[:len(rows)-eofSize]
	c.heldBytes += p.held
	return nil
}

// eofSize is the size of a packet with an EOF.
const eofSize = 4 + 5

// packetSize is the size of the first of several packets.
func packetSize(b []byte) int { return 4 + int(binary.LittleEndian.Uint32(b)&0xffffff) }

// commandFetch answers COM_STMT_FETCH with the next rows of a cursor.
func (c *conn) commandFetch(payload []byte) error {
	cur := cursor{b: payload}
	id, n := cur.uint32(), cur.uint32()
	if cur.bad {
		return c.writeError(malformed("COM_STMT_FETCH is cut short"))
	}
	p := c.stmts[id]
	if p == nil || p.held == 0 && !p.empty {
		return c.writeError(errNoCursor)
	}
	for ; n > 0 && len(p.rows) > 0; n-- {
		c.w.begin()
		for size := 4 + maxChunk; size == 4+maxChunk; {
			size = packetSize(p.rows)
			c.w.out = append(c.w.out, p.rows[4:size]...)
			p.rows = p.rows[size:]
		}
		if err := c.w.end(); err != nil {
			return err
		}
	}
	status := c.status(false) | proto.SERVER_STATUS_CURSOR_EXISTS
	if len(p.rows) == 0 {
		status |= proto.SERVER_STATUS_LAST_ROW_SEND
		p.closeCursor(c)
	}
	return c.writeEnd(0, status)
}

func (p *prepared) closeCursor(c *conn) {
	c.heldBytes -= p.held
	c.w.budget.Give(p.held)
	p.held, p.rows, p.empty = 0, nil, false
}
