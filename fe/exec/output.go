package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
)

// output is where the present statement writes. A session reuses its one, so that a statement
// allocates nothing for it.
type output struct {
	to result.Writer
	// conn is to if that is a MySQL connection, which offers more than results; otherwise nil.
	conn *mysql.ResultWriter
	// ok is filled while the statement runs. affected is ok.Affected once that is sent, and else -1.
	ok       result.OK
	affected int64
}

func (o *output) reset(to result.Writer) *output {
	conn, _ := to.(*mysql.ResultWriter)
	*o = output{to: to, conn: conn, ok: result.OK{Info: o.ok.Info[:0]}, affected: -1}
	return o
}

// OK ends a statement without rows. info is appended to what the statement has put in o.ok.Info.
func (o *output) OK(affected, warnings uint64, info string) error {
	o.affected, o.ok.Affected, o.ok.Warnings, o.ok.Info = int64(affected), affected, warnings, append(o.ok.Info, info...)
	return o.to.OK(o.ok)
}

// UntilGone returns a context that also ends when the client disconnects. Callers other than
// MySQL connections end the statement's context themselves.
func (o *output) UntilGone(ctx context.Context) (context.Context, context.CancelFunc) {
	if o.conn == nil {
		return context.WithCancel(ctx)
	}
	return o.conn.UntilGone(ctx)
}

// beginRows starts a result with rows, which the client must read within net_write_timeout.
func (s *Session) beginRows(w *output, cols []result.Column) error {
	if w.conn != nil {
		w.conn.SetWriteTimeout(time.Duration(s.vars.Int("net_write_timeout")) * time.Second)
	}
	return w.to.Columns(cols)
}

// isFlight reports whether the client takes Arrow, and may fetch rows from backends.
func (o *output) isFlight() bool {
	_, ok := o.to.(result.Splitter)
	return ok
}

func (s *Session) writeBlock(w *output, rows *block.Block) error {
	return w.to.Block(rows.InZone(s.vars.Location(), w.isFlight()))
}

// sendBlock writes a whole result.
func (s *Session) sendBlock(w *output, cols []result.Column, rows *block.Block) error {
	if err := s.beginRows(w, cols); err != nil {
		return err
	}
	if err := s.writeBlock(w, rows); err != nil {
		return err
	}
	return w.to.End(uint64(len(s.user.Warnings)))
}
