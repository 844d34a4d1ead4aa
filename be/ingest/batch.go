package ingest

import (
	"context"
	"errors"
	"io"
	"net"
	"net/textproto"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// tablesAtOnce is how many of a batch's tables wait for their groups at the same time.
const tablesAtOnce = 16

// BatchWrite is a direct write: a request whose body names its tables and columns.
type BatchWrite struct {
	Head *bepb.DirectHead
	// Body must fail a Read that blocks when the request's time is up.
	Body   io.Reader
	Decode func(*record.Batch) error
	// Done gets the batch when its loads have ended, and must not keep it.
	Done func(*record.Batch)
}

// Batches turns each table's part of a direct write into a load of the Pipeline. It is safe for
// concurrent use.
type Batches struct {
	p      *Pipeline
	ensure func(context.Context, *fepb.EnsureTableRequest) (refusal string, err error)
	// setups holds *Cache. Most loads have the same headers, and many the same table.
	setups sync.Pool
}

// NewBatches returns Batches that call ensure for the tables and columns that they miss.
func NewBatches(p *Pipeline, ensure func(context.Context, *fepb.EnsureTableRequest) (string, error)) *Batches {
	return &Batches{p: p, ensure: ensure, setups: sync.Pool{New: func() any { return &Cache{} }}}
}

// Write either calls w.Done, or fails without having stored a row.
func (bs *Batches) Write(ctx context.Context, w *BatchWrite) (err error) {
	defer doriserr.Catch(bs.p.o.Logger, &err)
	if w.Head.Mode != "" {
		if err := setMode(&spec{}, "", w.Head.Mode, Limits{}); err != nil {
			return err
		}
	}
	body := batchBody{ctx: ctx}
	defer body.release()
	if err := body.read(bs.p, w); err != nil {
		return err
	}
	b := record.NewBatch(body.buffer.B, body.reserveBeside)
	defer b.Release()
	if err := w.Decode(b); err != nil {
		return err
	}
	// All tables are made ready first: a client that retries would repeat the rows of the others.
	parts := make([]tablePart, len(b.Tables))
	for i, t := range b.Tables {
		parts[i] = tablePart{batch: b, table: t}
		if err := bs.prepare(ctx, w.Head, &parts[i]); err != nil && t.Good > 0 {
			return err
		}
	}
	parts = slices.DeleteFunc(parts, func(p tablePart) bool { return p.plan == nil })
	if len(parts) == 1 {
		bs.load(ctx, w.Head, &parts[0])
	} else {
		var loads errgroup.Group
		loads.SetLimit(tablesAtOnce)
		for i := range parts {
			loads.Go(func() error { bs.load(ctx, w.Head, &parts[i]); return nil })
		}
		_ = loads.Wait() // each table has its own error
	}
	w.Done(b)
	return nil
}

// tablePart is one table's rows on their way into a load.
type tablePart struct {
	batch *record.Batch
	table *record.Table
	// plan is nil if there is no such table.
	plan *Plan
	// refusal is why the table, or some of its columns, could not be added.
	refusal string
}

// rejectAll gives a reason to the rows that have none.
func (p *tablePart) rejectAll(reason string) {
	for _, i := range p.table.Rows {
		if row := &p.batch.Rows[i]; row.Reason == "" {
			row.Reason = reason
		}
	}
}

// prepare checks the privilege, and finds the table or has it made. Bad rows alone make nothing.
func (bs *Batches) prepare(ctx context.Context, h *bepb.DirectHead, p *tablePart) error {
	tables, t := bs.p.o.Tables, p.table
	host, _, _ := net.SplitHostPort(h.Client)
	if err := tables.Authorize(ctx, priv.Who{User: h.User, Host: host}, loadRules[StreamLoad], meta.Scope{DB: h.Db, Table: t.Name}); err != nil {
		return err
	}
	plan, err := tables.Plan(ctx, h.Db, t.Name)
	if t.Good == 0 || err == nil && !slices.Contains(columnsIn(plan.Table, t.Columns), -1) {
		p.plan = plan
		return err
	}
	r := &fepb.EnsureTableRequest{
		User: h.User, Client: h.Client, Db: h.Db, Table: t.Name,
		KeyColumns: int32(t.Layout.Key), Time: t.Layout.Time, Searched: t.Layout.Searched,
	}
	for _, c := range t.Columns {
		r.Columns = append(r.Columns, &fepb.WantedColumn{Name: c.Name, Type: c.Type})
	}
	if p.refusal, err = bs.ensure(ctx, r); err != nil {
		return err
	}
	if p.plan, err = tables.Plan(ctx, h.Db, t.Name); err != nil && p.refusal != "" {
		p.rejectAll(p.refusal)
		return nil
	}
	return err
}

// batchHeaders describe the load of a table's part, by its mode. It never fails for its bad rows:
// the client hears of them in its own protocol.
var batchHeaders = func() map[string]textproto.MIMEHeader {
	headers := map[string]textproto.MIMEHeader{}
	for _, mode := range []meta.CommitMode{meta.OffMode, meta.SyncMode, meta.AsyncMode} {
		headers[mode.String()] = textproto.MIMEHeader{"Group_commit": {mode.String()}, "Max_filter_ratio": {"1"}, "Strict_mode": {"true"}}
	}
	return headers
}()

// load joins a group unless the request says otherwise: off_mode is only what a table has by default.
func (bs *Batches) load(ctx context.Context, h *bepb.DirectHead, p *tablePart) {
	mode := p.plan.Table.Props.CommitModeOf(h.Mode, false)
	if mode == meta.OffMode && h.Mode == "" {
		mode = meta.AsyncMode
	}
	cache := bs.setups.Get().(*Cache)
	defer bs.setups.Put(cache)
	d := Description{DB: h.Db, Table: p.table.Name, Header: batchHeaders[mode.String()], Length: max(p.table.Bytes, 1), ClientAddr: h.Client, Cache: cache, part: p}
	switch err := bs.p.Run(ctx, d, User{Name: h.User}, nil).Err; {
	case doriserr.Is(err, doriserr.DataQuality):
		p.rejectAll(err.Error())
	case err != nil && p.table.Good > 0:
		p.table.Err = errors.New("cannot write to table " + p.table.Name + ": " + err.Error()) // of no kind that makes a client give up
	}
}
