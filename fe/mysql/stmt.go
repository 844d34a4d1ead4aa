package mysql

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/sql/insert"
)

// maxParameters is what the two-byte count of a prepare-OK can tell.
const maxParameters = 1<<16 - 1

// statementBytes is about what a prepared statement takes besides its text, and columnBytes what each column of its result adds.
const statementBytes, columnBytes = 1 << 10, 160

// heldPackets is the greatest sum of long data and of cursors' rows that a
// connection may hold, in units of max_allowed_packet.
const heldPackets = 4

// prepared is a prepared statement of one connection.
type prepared struct {
	Statement
	params int
	// size is what is taken of the budget for the text and the columns.
	size int
	// types are those that the last whole execution bound, nil before.
	types []insert.ParamType
	args  ExecuteArgs
	// text is the statement's beginning, for the process list.
	text []byte
	// long is what COM_STMT_SEND_LONG_DATA brought since the last execution;
	// longErr is why it cannot be used.
	long      map[int][]byte
	longBytes int
	longErr   error
	// rows are the packets that a cursor has for commandFetch, held what is taken of
	// the budget for them: 0 without a cursor.
	rows []byte
	held int
	// empty says that it has a cursor without rows, which holds nothing.
	empty bool
}

func (p *prepared) clearLong(c *conn) {
	c.heldBytes -= p.longBytes
	c.w.budget.Give(p.longBytes)
	p.long, p.longBytes, p.longErr = nil, 0, nil
}

// commandPrepare answers COM_STMT_PREPARE.
func (c *conn) commandPrepare(ctx context.Context, sql []byte) error {
	if n := c.server.opt.MaxPreparedStmts; n > 0 && !fits(c.w.budget.stmts.Load()+1, c.server.stmts.Load()+1, int64(n)) {
		return c.writeError(doriserr.New(doriserr.TooManyStatements,
			"Can't create more than max_prepared_stmt_count statements (current value: %d)", n))
	}
	sql = uncomment(sql, c.session.Status().NoBackslashEscapes)
	sql, err := c.single(sql)
	if err != nil {
		return c.writeError(err)
	}
	if err := c.checkCharset(sql); err != nil {
		c.session.Refused(sql, err)
		return c.writeError(err)
	}
	text := bytes.Clone(c.beginning(sql))
	c.note(text)
	size := len(sql) + statementBytes
	if err := c.w.budget.Take(size); err != nil {
		return c.writeError(err)
	}
	st, err := c.session.Prepare(ctx, sql)
	if err != nil {
		c.w.budget.Give(size)
		return c.writeError(err)
	}
	ofColumns := len(st.Columns()) * columnBytes
	if st.Params() > maxParameters {
		err = doriserr.New(doriserr.TooManyParameters, "Prepared statement contains too many placeholders")
	} else {
		err = c.w.budget.Take(ofColumns)
	}
	if err != nil {
		c.w.budget.Give(size)
		return c.writeError(err)
	}
	c.lastStmt++
	p := &prepared{Statement: st, params: st.Params(), size: size + ofColumns, text: text}
	c.stmts[c.lastStmt] = p
	c.server.stmts.Add(1)
	c.w.budget.stmts.Add(1)
	return c.writePrepareOK(c.lastStmt, p.params, st.Columns())
}

// writePrepareOK sends the twelve bytes of a prepare-OK and the definitions
// that it announces.
func (c *conn) writePrepareOK(id uint32, params int, cols []result.Column) error {
	w := c.w
	w.begin()
	b := append(w.out, 0x00)
	b = binary.LittleEndian.AppendUint32(b, id)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(cols)))
	b = binary.LittleEndian.AppendUint16(b, uint16(params))
	w.out = append(b, 0, 0, 0)
	if err := w.end(); err != nil {
		return err
	}
	for range params {
		if err := w.write(parameterDefinition...); err != nil {
			return err
		}
	}
	if params > 0 {
		if err := c.endDefinitions(false); err != nil {
			return err
		}
	}
	if err := w.writeColumns(cols, false); err != nil || len(cols) == 0 {
		return err
	}
	return c.endDefinitions(false)
}

func (c *conn) statement(id uint32) (*prepared, error) {
	if p := c.stmts[id]; p != nil {
		return p, nil
	}
	return nil, doriserr.New(doriserr.UnknownStatement, "prepare statement %d not found,  maybe expired", id)
}

// commandExecute answers COM_STMT_EXECUTE.
func (c *conn) commandExecute(ctx context.Context, payload []byte) error {
	cur := cursor{b: payload}
	id := cur.uint32()
	flags := cur.uint8()
	cur.uint32() // the count 1
	if cur.bad {
		return c.writeError(malformed("COM_STMT_EXECUTE is cut short"))
	}
	p, err := c.statement(id)
	if err != nil {
		return c.writeError(err)
	}
	c.note(p.text)
	err = p.longErr
	if err == nil {
		err = p.bind(cur.b)
	}
	p.closeCursor(c)
	c.rw.reset(true, false)
	if err == nil {
		err = c.execute(ctx, p, flags)
	}
	p.clearLong(c)
	p.args = ExecuteArgs{}
	if err != nil {
		return c.fail(err)
	}
	return c.rw.finish()
}

// execute runs a statement with its args, and keeps their types only if they are sound.
func (c *conn) execute(ctx context.Context, p *prepared, flags byte) (err error) {
	_, checks := p.Statement.(CheckingStatement)
	if !checks {
		if err := p.args.check(); err != nil {
			return err
		}
	}
	if err := c.checkArgsCharset(&p.args); err != nil {
		p.types = p.args.Types // the client will not send them again
		return err
	}
	before := p.types
	p.types = p.args.Types
	if c.asksForCursor(flags) {
		err = c.executeForCursor(ctx, p)
	} else {
		if flags != 0 && c.has(proto.CLIENT_DEPRECATE_EOF) {
			c.rw.cursorIfEmpty = p
		}
		err = p.Execute(ctx, &p.args, &c.rw)
	}
	if err != nil && checks {
		if unsound := p.args.check(); unsound != nil {
			p.types = before
			return unsound
		}
	}
	return err
}

// bind makes args from the rest of the payload, without reading the values.
func (p *prepared) bind(b []byte) error {
	p.args = ExecuteArgs{LongData: p.long}
	if p.params == 0 {
		return nil
	}
	cur := cursor{b: b}
	nulls, bound := cur.bytes((p.params+7)/8), cur.uint8()
	if cur.bad {
		return malformed("no room for the NULL bitmap")
	}
	types := p.types
	switch bound {
	case 0:
		if types == nil {
			if types = nullTypes(nulls, p.params); types == nil {
				return malformed("parameter types were never sent")
			}
		}
	case 1:
		raw := cur.bytes(2 * p.params)
		if cur.bad {
			return malformed("parameter types are cut short")
		}
		if types == nil || !sameTypes(types, raw) {
			types = make([]insert.ParamType, p.params)
			for i := range types {
				types[i] = insert.ParamType{Type: raw[2*i], Unsigned: raw[2*i+1]&0x80 != 0}
			}
		}
	default:
		return malformed("new-params-bound flag is neither 0 nor 1")
	}
	p.args.Types, p.args.NullBitmap, p.args.Values = types, nulls, cur.b
	return nil
}

// nullTypes are those of parameters that are all NULL, and otherwise nil. Connector/J sends types only
// when one changes, and takes each to begin as NULL.
func nullTypes(bitmap []byte, params int) []insert.ParamType {
	for i := range params {
		if bitmap[i>>3]&(1<<(i&7)) == 0 {
			return nil
		}
	}
	return slices.Repeat([]insert.ParamType{{Type: proto.MYSQL_TYPE_NULL}}, params)
}

func sameTypes(types []insert.ParamType, raw []byte) bool {
	for i, t := range types {
		if t.Type != raw[2*i] || t.Unsigned != (raw[2*i+1]&0x80 != 0) {
			return false
		}
	}
	return true
}

// commandLongData takes COM_STMT_SEND_LONG_DATA, which has no answer: what is
// wrong with it is told by the next execution.
func (c *conn) commandLongData(payload []byte) {
	cur := cursor{b: payload}
	id, param := cur.uint32(), int(cur.uint16())
	p := c.stmts[id]
	if p == nil || p.longErr != nil {
		return
	}
	limit := c.session.MaxAllowedPacket()
	switch n := len(cur.b); {
	case cur.bad:
		p.longErr = malformed("COM_STMT_SEND_LONG_DATA is cut short")
	case param >= p.params:
		p.longErr = malformed("long data for a parameter that does not exist")
	case len(p.long[param])+n > limit, c.heldBytes+n > heldPackets*limit:
		p.clearLong(c)
		p.longErr = doriserr.New(doriserr.PacketTooLarge,
			"Parameter of prepared statement which is set through mysql_send_long_data() is longer than 'max_allowed_packet' bytes")
	default:
		if err := c.w.budget.Take(n); err != nil {
			p.clearLong(c)
			p.longErr = err
			return
		}
		if p.long == nil {
			p.long = make(map[int][]byte)
		}
		p.long[param] = append(p.long[param], cur.b...)
		if p.long[param] == nil {
			p.long[param] = []byte{}
		}
		p.longBytes += n
		c.heldBytes += n
	}
}

// commandStmtReset answers COM_STMT_RESET.
func (c *conn) commandStmtReset(payload []byte) error {
	cur := cursor{b: payload}
	p, err := c.statement(cur.uint32())
	if cur.bad {
		err = malformed("COM_STMT_RESET is cut short")
	}
	if err != nil {
		return c.writeError(err)
	}
	p.clearLong(c)
	p.closeCursor(c)
	return c.writeOK()
}

// commandStmtClose takes COM_STMT_CLOSE, which has no answer.
func (c *conn) commandStmtClose(payload []byte) {
	cur := cursor{b: payload}
	if id := cur.uint32(); c.stmts[id] != nil {
		c.closeStatement(id)
	}
}

func (c *conn) closeStatement(id uint32) {
	p := c.stmts[id]
	delete(c.stmts, id)
	p.clearLong(c)
	p.closeCursor(c)
	c.w.budget.Give(p.size)
	c.server.stmts.Add(-1)
	c.w.budget.stmts.Add(-1)
}

func (c *conn) closeStatements() {
	for id := range c.stmts {
		c.closeStatement(id)
	}
}
