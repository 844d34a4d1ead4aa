package mysql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// Script is statements of a user who has signed in elsewhere.
type Script struct {
	User, DB, SQL string
	Remote        net.Addr
	// Explain asks for the plan of each statement, and runs none but USE.
	Explain bool
}

// Outcome is what a statement of a Script gave: an error, rows, or a count.
type Outcome struct {
	Code  uint16 `json:"code,omitempty"`
	Error string `json:"error,omitempty"`

	Columns []string `json:"columns,omitempty"`
	// Kinds has "number", "date" or "text" for each column.
	Kinds []string `json:"kinds,omitempty"`
	// Rows have nil for NULL. Cut says that there were more.
	Rows [][]*string `json:"rows,omitempty"`
	Cut  bool        `json:"cut,omitempty"`

	Affected uint64 `json:"affected"`
	Info     string `json:"info,omitempty"`
	Warnings uint16 `json:"warnings,omitempty"`

	Millis float64 `json:"ms"`
}

// A result is cut at scriptRows or scriptBytes. No statement begins after scriptStatements,
// or once the results so far have scriptBytes.
const (
	scriptRows       = 10000
	scriptBytes      = 1 << 20
	scriptStatements = 1000
)

var (
	errResultCut  = errors.New("the result was cut off")
	errScriptCut  = doriserr.New(doriserr.ExceededLimit, "the remaining statements were not run: there are too many results, or too large ones")
	errRolledBack = doriserr.New(doriserr.TxnState, "the open transaction was rolled back: run BEGIN and COMMIT together")
)

// AdmitsScripts refuses a transport that is weaker than what MySQL clients must use.
func (s *Server) AdmitsScripts(encrypted bool) error {
	if !encrypted && s.opt.RequireTLS != nil && s.opt.RequireTLS() {
		return errOnlyTLS
	}
	return nil
}

// RunScript runs statements until one fails, as a connection like any other: it counts
// towards the limit, is in the process list and can be killed. It ends with ctx. db is
// the current database at its end.
func (s *Server) RunScript(ctx context.Context, script Script) (outcomes []Outcome, db string, err error) {
	defer doriserr.Catch(s.opt.Logger, &err)
	out := &transcript{remote: script.Remote}
	c := s.newConn(out)
	c.caps = proto.CLIENT_PROTOCOL_41 | proto.CLIENT_DEPRECATE_EOF
	if !s.adopt(c) {
		c.cancel()
		return nil, "", doriserr.New(doriserr.Stopping, "this frontend is stopping")
	}
	defer s.wg.Done()
	defer s.remove(c)
	defer context.AfterFunc(ctx, c.close)()
	if err := s.count(c); err != nil {
		return nil, "", err
	}
	session, err := s.handler.Connect(ctx, &ConnInfo{ID: c.id, RemoteAddr: script.Remote, Capabilities: c.caps, Charset: charset, Budget: &s.budget})
	if err != nil {
		return nil, "", err
	}
	c.session = session
	c.signedIn(&login{user: script.User, db: script.DB})
	if err := session.SetUser(ctx, script.User, script.DB); err != nil {
		return nil, "", err
	}
	outcomes = c.runScript(script, out)
	if session.Status().InTransaction {
		outcomes = append(outcomes, failure(errRolledBack))
	}
	return outcomes, session.DB(), nil
}

// adopt registers a connection that the caller runs, unless the server stops.
func (s *Server) adopt(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	c.id = s.newID()
	s.conns[c.id] = c
	s.wg.Add(1)
	return true
}

var withoutPlan = regexp.MustCompile(`(?i)^\s*(USE|EXPLAIN)\s`)

func (c *conn) runScript(script Script, out *transcript) (outcomes []Outcome) {
	sql := []byte(script.SQL)
	ctx, err := c.enter(proto.COM_QUERY, nil)
	if err != nil {
		return []Outcome{failure(err)}
	}
	defer c.leave()
	c.count.Add(1)
	c.server.uncomment(sql, c.session.Status().NoBackslashEscapes)
	for size := 0; size < scriptBytes && len(outcomes) < scriptStatements; size += len(out.bytes) {
		stmt, rest := nextStatement(sql, c.session.Status().NoBackslashEscapes)
		if script.Explain && !withoutPlan.Match(stmt) {
			stmt = append([]byte("EXPLAIN "), stmt...)
		}
		c.note(stmt)
		out.bytes = out.bytes[:0]
		start := time.Now()
		err := errors.Join(c.run(ctx, stmt, false), c.w.flush())
		o := out.outcome()
		if o.Columns != nil {
			o.Kinds = kindsOf(c.rw.cols)
		}
		if err != nil && !errors.Is(err, errResultCut) {
			o = failure(err)
		}
		o.Millis = time.Since(start).Seconds() * 1000
		if outcomes = append(outcomes, o); o.Error != "" || rest == nil {
			return outcomes
		}
		if c.closing.Load() {
			return append(outcomes, failure(fmt.Errorf("the remaining statements were not run: %w", errClosing)))
		}
		sql = rest
	}
	return append(outcomes, failure(errScriptCut))
}

// kindsOf goes by the columns' own types, since the protocol announces LARGEINT as a text.
func kindsOf(cols []Column) []string {
	kinds := make([]string, len(cols))
	for i := range cols {
		switch cols[i].Type.Kind {
		case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt, value.Float, value.Double, value.Decimal:
			kinds[i] = "number"
		case value.Date, value.DateTime:
			kinds[i] = "date"
		default:
			kinds[i] = "text"
		}
	}
	return kinds
}

func failure(err error) Outcome {
	code, _, text := errorText(err)
	return Outcome{Code: code, Error: text}
}

// transcript is the net.Conn of a script: it keeps the beginning of one answer.
type transcript struct {
	remote net.Addr
	bytes  []byte
}

func (t *transcript) Write(p []byte) (int, error) {
	n := min(len(p), scriptBytes-len(t.bytes))
	if t.bytes = append(t.bytes, p[:n]...); n < len(p) {
		return n, errResultCut
	}
	return n, nil
}

func (t *transcript) RemoteAddr() net.Addr           { return t.remote }
func (*transcript) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (*transcript) Read([]byte) (int, error)         { return 0, net.ErrClosed }
func (*transcript) Close() error                     { return nil }
func (*transcript) SetDeadline(time.Time) error      { return nil }
func (*transcript) SetReadDeadline(time.Time) error  { return nil }
func (*transcript) SetWriteDeadline(time.Time) error { return nil }

// outcome reads the answer as a client would.
func (t *transcript) outcome() (o Outcome) {
	packets, columns := cursor{b: t.bytes}, 0
	for {
		p := cursor{b: packets.bytes(int(packets.uint32() & maxChunk))}
		switch {
		case len(p.b) == 0:
			o.Cut = true
			return o
		case p.b[0] == proto.ERR_HEADER:
			p.uint8()
			code := p.uint16()
			p.bytes(len("#HY000"))
			return Outcome{Code: code, Error: string(p.b)}
		case p.b[0] == proto.EOF_HEADER, p.b[0] == proto.OK_HEADER && columns == 0:
			p.uint8()
			o.Affected = p.lenInt()
			p.lenInt() // last insert id
			p.uint16() // status
			o.Warnings, o.Info = p.uint16(), string(p.lenBytes())
			return o
		case columns == 0:
			columns = int(p.lenInt())
		case len(o.Columns) < columns:
			for range 4 { // catalog, database, table and its alias
				p.lenBytes()
			}
			o.Columns = append(o.Columns, string(p.lenBytes()))
		case len(o.Rows) == scriptRows:
			o.Cut = true
		default:
			o.Rows = append(o.Rows, p.textRow())
		}
	}
}

// textRow takes the rest as cells of the text protocol.
func (c *cursor) textRow() (row []*string) {
	for len(c.b) > 0 {
		if c.b[0] == 0xfb {
			c.uint8()
			row = append(row, nil)
		} else {
			row = append(row, new(string(c.lenBytes())))
		}
	}
	return row
}
