package ingest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/meta/txn"
	"dorisgo/sql/badrows"
)

// badRows decides whether a load has too many bad rows. It writes the bad rows to the error log, and to t$rejected
// if the table has one. Package badrows has the rules for t$rejected, since INSERTs follow them too.
type badRows struct {
	p *Pipeline
	r *Request
	// out tells whether the load is a group commit.
	out *Result
	// ratio is the max_filter_ratio in force.
	ratio float64
	// log is nil until a row is filtered. list is nil unless the table keeps its bad rows.
	log  *errlog.Log
	list *badrows.List
	// lossless says that the load has no ratio of its own, and passes only if list has all its bad rows.
	lossless bool
	// keptAlone says that the load has failed because its only row is bad. That row is still kept.
	keptAlone bool
	// kept says that the list has been stored.
	kept bool
}

func (b *badRows) open(p *Pipeline, r *Request, plan *write.Plan, out *Result) {
	b.p, b.r, b.out, b.ratio = p, r, out, r.Ratio
	if plan.Rejected == nil {
		return
	}
	b.list = badrows.New(plan.Table, plan.Rejected)
	if !r.RatioSet {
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
	logs := b.p.ErrorLogs
	if logs == nil {
		return
	}
	if b.log == nil {
		// The name is all that protects the log. The load's id would not do: others see it in the label.
		var secret [16]byte
		rand.Read(secret[:])
		b.log = logs.New(b.r.DB, b.r.label(), secret)
	}
	b.log.RowError(reason, line)
}

// check fails a load that has been read to its end and has too many bad rows.
func (b *badRows) check(rows *load.Rows) error {
	c := rows.Counts()
	if c.TooMany(b.ratio) {
		if !b.out.GroupCommit {
			return write.ErrTooManyFiltered
		}
		if most := b.r.Limits.MemoryRows; most < 0 || c.Total <= most {
			return fmt.Errorf("%w, %s", write.ErrTooManyFiltered, rows.FirstError())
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
	if b.list == nil || b.list.Len() == 0 && b.list.Omitted() == 0 {
		return nil
	}
	from := badrows.Origin{At: time.Now(), User: b.r.User.Name, Client: b.r.ClientAddr}
	if !b.out.GroupCommit {
		from.Label = b.r.label()
	}
	of := b.r.Token.WithSum()
	if of.Key == 0 && b.r.BadRowsToken != nil {
		of = b.r.BadRowsToken()
	}
	err := b.list.Keep(from, of, func(rows *block.Block, t txn.Token) error {
		token := write.Token{Key: t.Key, Sum: func() uint32 { return t.Sum }}
		if t.Derived {
			token = write.Token{Derive: func() txn.Token { return t }}
		}
		_, err := b.p.Store.GroupCommit(ctx, &write.GroupLoad{Table: b.list.Into(), RequestID: b.r.id, Token: token, Async: async, Forward: b.r.Forward, Block: rows})
		return err
	})
	if err == nil {
		b.kept = true
		b.p.m.badRows.WithLabelValues("kept").Add(float64(b.list.Len()))
		b.p.m.badRows.WithLabelValues("omitted").Add(float64(b.list.Omitted()))
	}
	return err
}
