package ingest

import (
	"context"
	"io"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load/bulk"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// tablesAtOnce is how many of a batch's tables wait for their groups at the same time.
const tablesAtOnce = 16

// BatchWrite is a direct write: a request whose body names its tables and columns.
type BatchWrite struct {
	Head *bepb.DirectHead
	// Body must fail a Read that blocks when the request's time is up.
	Body io.Reader
	// Decode may be called again, with a new batch.
	Decode func(*record.Batch) error
	// Done gets the batch when its loads have ended, and must not keep it.
	Done func(*record.Batch)
}

// Batches turns each table's part of a direct write into a load of the Pipeline. It is safe for
// concurrent use.
type Batches struct {
	p *Pipeline
	w *write.Writer
	// setups holds *Cache. Most loads have the same headers, and many the same table.
	setups sync.Pool
	// recent are the keys of rows, and points those of record.Series. In one set they would push each other out.
	recent, points record.RecentKeys
	leases         write.Leases
	// warned are the tables that the log has a warning for.
	warned hourlyTables
}

// NewBatches returns Batches for a pipeline that stores its rows with w.
func NewBatches(p *Pipeline, w *write.Writer) *Batches {
	return &Batches{p: p, w: w, setups: sync.Pool{New: func() any { return &Cache{} }}, leases: write.Leases{Writer: w}}
}

// Write either calls w.Done, or fails without having stored a row.
func (bs *Batches) Write(ctx context.Context, w *BatchWrite) (err error) {
	defer doriserr.Catch(bs.p.o.Logger, &err)
	if w.Head.Mode != "" {
		if err := setMode(&spec{}, "", w.Head.Mode, Limits{}); err != nil {
			return err
		}
	}
	var body batchBody
	defer body.release()
	if err := body.receive(ctx, bs.p, w); err != nil {
		return err
	}
	db := w.Head.Db
	b, err := body.decode(ctx, func(b *record.Batch) error {
		b.Find = func(table string) *meta.Table { return bs.w.Tables.Find(db, table) }
		b.Stored = func() []*meta.Table { return bs.tablesOf(db) }
		return w.Decode(b)
	})
	if err != nil {
		return err
	}
	defer b.Release()
	parts, err := bs.prepareAll(ctx, w.Head, b)
	if err != nil {
		return err
	}
	bs.reportTableless(ctx, w.Head, b, parts)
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

// prepareAll makes all tables ready before any gets a row: a client that retries would repeat
// the rows of the others.
func (bs *Batches) prepareAll(ctx context.Context, h *bepb.DirectHead, b *record.Batch) ([]tablePart, error) {
	parts, denied := make([]tablePart, len(b.Tables)), 0
	b.Qualify(string(h.SentDb))
	for i, t := range b.Tables {
		p := &parts[i]
		*p = tablePart{bs: bs, batch: b, table: t, rows: t.Rows, option: h.Option}
		err := bs.prepare(ctx, h, p)
		switch {
		case doriserr.Is(err, doriserr.NoPrivilege), doriserr.Is(err, doriserr.NoDatabasePrivilege):
			denied++
			if denied == len(parts) {
				return nil, err
			}
			p.rejectAll(err.Error())
		case err != nil:
			return nil, err
		case p.plan == nil:
			p.rejectAll(p.refusal)
		default:
			if err := bs.addDistantPartitions(ctx, p); err != nil {
				return nil, passing(p, err)
			}
		}
	}
	return parts, nil
}

// tablePart is one table's rows on their way into a load.
type tablePart struct {
	bs    *Batches
	batch *record.Batch
	table *record.Table
	// rows are those of table.Rows that are neither stored nor kept as bad rows.
	rows []int32
	// plan is nil if there is no such table, or the user may not write to it.
	plan *write.Plan
	// Binding and key are for stored.
	record.Binding
	stored *meta.Table
	key    record.Key
	// collisions belongs to the current load, and may be nil.
	collisions *record.Collisions
	// documents is nil unless stored has columns to fill from the fields of _bulk. option is the request's.
	documents *bulk.Columns
	option    string
	// rounded says that a row went without the column Layout.Exact.
	rounded bool
	// refusal is why the table, or some of its columns, could not be added.
	refusal string

	// begun says that a load has come as far as the rows, badKept that it has stored the bad ones.
	begun, badKept bool
	// checker is set once a load has failed for its rows: each is then checked by itself.
	// noPartitions is the reason to filter those that need a new partition, if there is one.
	checker      *write.Writer
	noPartitions string
}

// rejectAll gives a reason to the rows that have none.
func (p *tablePart) rejectAll(reason string) {
	for _, i := range p.rows {
		if row := &p.batch.Rows[i]; row.Reason == "" {
			row.Reason = reason
		}
	}
}
