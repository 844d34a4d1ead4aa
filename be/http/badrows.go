package behttp

import (
	"context"
	"errors"
	"io"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/sql/badrows"
)

// badRowsList prepares a load into a table with bad_rows_table, and returns nil for any other.
// Without a ratio of its own such a load passes if it loses no row and has a good one.
func (l *request) badRowsList() *badrows.List {
	if l.plan.Rejected == nil {
		return nil
	}
	if !l.head.ratioSet {
		l.head.ratio = 1
	}
	return badrows.New(l.plan.Table, l.plan.Rejected)
}

// checkKept fails a load without a ratio as soon as one of its rows would be lost.
func (s *source) checkKept() error {
	if s.lossless == nil {
		return nil
	}
	if c := s.rows.Counts(); s.done && c.Filtered > 0 && c.Filtered == c.Total {
		s.onlyBad = true
		return doriserr.New(doriserr.DataQuality, "too many filtered rows: the load has no good row, %s", s.rows.FirstError())
	}
	return s.lossless.CheckWhole()
}

// keepBadRows stores the bad rows of a load that has passed its checks, or the row of a load
// that has no other. They go first, and under the load's own request id: a client that gets a
// success keeps no copy, and a repeat must not store them twice.
func (l *request) keepBadRows(ctx context.Context, src *source, async bool) error {
	bad := src.bad
	if bad == nil || bad.Len() == 0 && bad.Omitted() == 0 {
		return nil
	}
	if bad.Len() > 0 {
		from := badrows.Origin{At: time.Now(), User: l.login.user, Client: l.r.RemoteAddr}
		if !l.out.group {
			from.Label = l.label()
		}
		plan := &Plan{DBID: l.plan.DBID, DBName: l.plan.DBName, Table: bad.Into()}
		token := Token{bad.Token(src.token.Whole()).Key, func() uint32 { return 0 }}
		_, err := l.s.o.Loader.GroupCommit(ctx, &GroupLoad{Plan: plan, RequestID: l.id, Token: token, Async: async, Block: bad.Block(from)})
		if err := bad.NotKept(err); err != nil {
			return err
		}
	}
	l.s.m.badRows.WithLabelValues("kept").Add(float64(bad.Len()))
	l.s.m.badRows.WithLabelValues("omitted").Add(float64(bad.Omitted()))
	return nil
}

// keeping is the stream of a load in a group of its own, which commits when the stream ends.
type keeping struct {
	l   *request
	src *source
}

// Next implements Blocks.
func (k keeping) Next(ctx context.Context) (*block.Block, error) {
	b, err := k.src.Next(ctx)
	if errors.Is(err, io.EOF) {
		if err := k.l.keepBadRows(ctx, k.src, false); err != nil {
			return nil, err
		}
	}
	return b, err
}
