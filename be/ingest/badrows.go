package ingest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/meta/txn"
	"dorisgo/sql/badrows"
)

// badRows decides whether the rows that a load filters fail it, and puts them where the client
// finds them: into the error log, and into t$rejected if the table has one. The rule for that
// table is in package badrows, since INSERTs follow it too.
type badRows struct {
	l *Load
	// ratio is the max_filter_ratio in force.
	ratio float64
	// log is nil until a row is filtered, list unless the table keeps bad rows.
	log  *errlog.Log
	list *badrows.List
	// lossless says that the load has no ratio of its own, and passes only if list has all its bad rows.
	lossless bool
	// keptAlone says that the load has failed for its only row, which is kept nevertheless.
	keptAlone bool
	// lastReason is that of the row that was filtered last.
	lastReason string
	// token stands in for that of a load which has none.
	token txn.Token
}

func (b *badRows) open(l *Load) {
	b.l, b.ratio = l, l.spec.ratio
	if l.plan.Rejected == nil {
		return
	}
	b.list = badrows.New(l.plan.Table, l.plan.Rejected)
	if !l.spec.ratioSet {
		b.ratio, b.lossless = 1, true
	}
}

func (b *badRows) close() {
	if b.log != nil {
		b.log.Close()
	}
}

// RowError implements load.ErrorSink.
func (b *badRows) RowError(reason string, line []byte) {
	b.lastReason = reason
	logs := b.l.p.o.ErrorLogs
	if logs == nil {
		return
	}
	if b.log == nil {
		// The name is all that protects the log. The load's id would not do: others see it in the label.
		var secret [16]byte
		rand.Read(secret[:])
		b.log = logs.New(b.l.d.DB, b.l.label(), secret)
	}
	b.log.RowError(reason, line)
}

// errorURL is empty if the error log has no row.
func (b *badRows) errorURL() string {
	if b.log == nil || b.log.Name() == "" {
		return ""
	}
	return b.l.p.o.ErrorURL(b.l.d.Host, b.log.Name())
}

// checkSoFar fails a lossless load as soon as one of its rows would be lost.
func (b *badRows) checkSoFar() error {
	if !b.lossless {
		return nil
	}
	return b.list.CheckComplete()
}

// check fails a load that has been read to its end and has too many bad rows. As in Doris, the
// ratio does not count for a group commit of many rows.
func (b *badRows) check(rows *load.Rows) error {
	c := rows.Counts()
	if c.TooMany(b.ratio) {
		if !b.l.out.GroupCommit {
			return doriserr.New(doriserr.DataQuality, write.TooManyFiltered)
		}
		if c.Total <= b.l.limits.MemoryRows {
			return doriserr.New(doriserr.DataQuality, write.TooManyFiltered+", %s", rows.FirstError())
		}
	}
	if !b.lossless {
		return nil
	}
	err := b.list.Check(c.Total - c.Filtered)
	if errors.Is(err, badrows.ErrNoGoodRow) {
		b.keptAlone = b.list.IsOnlyRow(c.Total - c.Filtered)
		return doriserr.New(doriserr.DataQuality, "%s, %s", err, rows.FirstError())
	}
	return err
}

// keep stores the list in t$rejected, under the load's own request id.
func (b *badRows) keep(ctx context.Context, async bool) error {
	l := b.l
	if b.list == nil || b.list.Len() == 0 && b.list.Omitted() == 0 {
		return nil
	}
	from := badrows.Origin{At: time.Now(), User: l.user.Name, Client: l.d.ClientAddr}
	if !l.out.GroupCommit {
		from.Label = l.label()
	}
	err := b.list.Keep(from, cmp.Or(l.source.token.Final(), b.token), func(rows *block.Block, t txn.Token) error {
		token := write.Token{Key: t.Key, Sum: func() uint32 { return t.Sum }}
		_, err := l.p.o.Store.GroupCommit(ctx, &write.GroupLoad{Table: b.list.Into(), RequestID: l.id, Token: token, Async: async, Block: rows})
		return err
	})
	if err == nil {
		if l.d.part != nil {
			l.d.part.badKept = true
		}
		l.p.m.badRows.WithLabelValues("kept").Add(float64(b.list.Len()))
		l.p.m.badRows.WithLabelValues("omitted").Add(float64(b.list.Omitted()))
	}
	return err
}

// keepAtEnd is the stream of a load in a group of its own. That group commits when the stream
// ends, so the bad rows are stored just before.
type keepAtEnd struct{ src *source }

// Next implements Blocks.
func (k keepAtEnd) Next(ctx context.Context) (*block.Block, error) {
	b, err := k.src.Next(ctx)
	if errors.Is(err, io.EOF) {
		if err := k.src.bad.keep(ctx, false); err != nil {
			return nil, err
		}
	}
	return b, err
}
