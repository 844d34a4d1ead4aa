package mysql

import (
	"fmt"
	"math"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/block"
	"dorisgo/fe/result"
)

// ResultWriter is the result.Writer of a connection. A Session that
// returns nil without OK or End has that done for it (OK without rows).
//
// Rows are written to the client as they come, in pieces of 64 KB: memory
// stays bounded, and a client that does not read holds the writer back until
// the write times out. An error of any method means that the client is gone:
// the Session returns it.
type ResultWriter struct {
	c      *conn
	binary bool
	// more says that another statement of the same packet follows.
	more  bool
	state resultState
	cols  []result.Column
	// cursorIfEmpty gets a cursor if the result ends now, without a row.
	cursorIfEmpty *prepared
}

// SetWriteTimeout replaces Options.WriteTimeout for this connection.
func (w *ResultWriter) SetWriteTimeout(d time.Duration) {
	if wire := w.c.w; wire.writeTimeout > 0 && wire.writeTimeout != d { // the buffer of a cursor has none
		wire.writeTimeout, wire.writeBy = d, time.Time{}
	}
}

type resultState uint8

const (
	resultNone resultState = iota
	resultRows
	resultDone
	resultFailed
)

func (w *ResultWriter) reset(binary, more bool) {
	w.binary, w.more, w.state = binary, more, resultNone
	w.cols, w.cursorIfEmpty = w.cols[:0], nil
}

// OK ends a statement without rows. Warnings over 65535 are sent as that.
func (w *ResultWriter) OK(ok result.OK) error {
	if err := w.step(resultNone, resultDone); err != nil {
		return err
	}
	return w.c.sendOK(0x00, ok, w.c.status(w.more))
}

// Columns starts a result set. cols is copied.
func (w *ResultWriter) Columns(cols []result.Column) error {
	if err := w.step(resultNone, resultRows); err != nil {
		return err
	}
	w.cols = append(w.cols[:0], cols...)
	out := w.c.w
	out.begin()
	out.out = appendLenInt(out.out, uint64(len(cols)))
	if err := out.end(); err != nil {
		return err
	}
	if err := out.writeColumns(w.cols, false); err != nil {
		return err
	}
	return w.c.endDefinitions(w.more)
}

// endDefinitions writes what follows the definitions of columns or parameters.
func (c *conn) endDefinitions(more bool) error {
	if c.has(proto.CLIENT_DEPRECATE_EOF) {
		return nil
	}
	return c.writeEOF(0, c.status(more))
}

// Block writes every row of b, whose columns have the types told to Columns.
func (w *ResultWriter) Block(b *block.Block) error {
	if w.state != resultRows || b.NumCols() != len(w.cols) {
		return w.misuse("Block")
	}
	out := w.c.w
	if b.Rows() > 0 {
		w.cursorIfEmpty = nil
	}
	for row := range b.Rows() {
		out.begin()
		if w.binary {
			out.out = appendBinaryRow(out.out, b, row)
		} else {
			out.out = appendTextRow(out.out, b, row)
		}
		if err := out.end(); err != nil {
			return err
		}
	}
	return nil
}

// End ends the rows.
func (w *ResultWriter) End(warnings uint64) error {
	if err := w.step(resultRows, resultDone); err != nil {
		return err
	}
	status := w.c.status(w.more)
	if p := w.cursorIfEmpty; p != nil {
		p.empty, status = true, status|proto.SERVER_STATUS_CURSOR_EXISTS
	}
	return w.c.writeEnd(warnings, status)
}

// writeEnd writes what follows rows.
func (c *conn) writeEnd(warnings uint64, status uint16) error {
	if c.has(proto.CLIENT_DEPRECATE_EOF) {
		return c.sendOK(0xfe, result.OK{Warnings: warnings}, status)
	}
	return c.writeEOF(warnings, status)
}

// finish does what a Session left undone.
func (w *ResultWriter) finish() error {
	switch w.state {
	case resultNone:
		return w.OK(result.OK{})
	case resultRows:
		return w.End(0)
	}
	return nil
}

func (w *ResultWriter) step(from, to resultState) error {
	if w.state != from {
		return w.misuse("call")
	}
	w.state = to
	return w.c.w.werr
}

func (w *ResultWriter) misuse(what string) error {
	return fmt.Errorf("result writer: %s out of order or with a wrong number of columns", what)
}

// sendOK writes a packet with an OK payload, or with the EOF that has its
// form (header 0xfe). The info is length-encoded whether the client tracks the
// session or not: documents tell of a bare text in the latter case, but the C
// library, hence most clients, reads a length first.
func (c *conn) sendOK(header byte, ok result.OK, status uint16) error {
	c.w.begin()
	b := append(c.w.out, header)
	b = appendLenInt(b, ok.Affected)
	b = appendLenInt(b, ok.InsertID)
	warn := uint16(min(ok.Warnings, math.MaxUint16))
	b = append(b, byte(status), byte(status>>8), byte(warn), byte(warn>>8))
	if len(ok.Info) > 0 {
		b = appendLenString(b, ok.Info)
	}
	c.w.out = b
	return c.w.end()
}
