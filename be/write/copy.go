package write

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"dorisgo/be/inflight"
	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/storage"
)

// A copy writes blocks of insertBlockBytes. With a UNIQUE KEY, each block is a transaction of about
// copyKeys rows at most, since the table's loads become visible only after that transaction is published.
const copyKeys = 1 << 14

// Copier copies the older rows of tablets into the shadows of a heavy schema change, one tablet at a time. Tables
// take turns. It is safe for concurrent use.
type Copier struct {
	w        *Writer
	inflight *inflight.Counter
	engine   *storage.Engine
	turns    turns.Queue
}

// NewCopier returns a copier of the tablets in e, which stops when running is closed.
func NewCopier(w *Writer, running *inflight.Counter, e *storage.Engine) *Copier {
	return &Copier{w: w, inflight: running, engine: e}
}

// CopyTablet copies one tablet, in one or more transactions.
func (c *Copier) CopyTablet(ctx context.Context, r *bepb.CopyTabletRequest) (err error) {
	defer doriserr.Catch(c.w.Logger, &err)
	if entered := c.inflight.Enter(); !entered {
		return ErrStopping
	}
	defer c.inflight.Leave()
	if err := c.w.Tables.CatchUp(ctx); err != nil {
		return err
	}
	t, ok := c.w.Tables.Catalog.TableByID(r.TableId)
	if !ok || t.Rewrite.Shadow(r.ShadowId) == nil {
		return errNoShadow
	}
	// The snapshot comes before the wait for a turn, during which merges could remove the version.
	snapshot, err := storage.WhenPublished(ctx, c.engine, storage.PublishWait(false), func() (*storage.Snapshot, error) {
		return c.engine.Snapshot(ctx, r.PartitionId, r.TabletId, r.Version)
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	return c.turns.Do(ctx, turns.Job{DB: t.DBID, Table: t.ID}, func(ctx context.Context) (err error) {
		next, stop := iter.Pull2(snapshot.Contents(ctx, t.Stored(), r.Forgotten))
		defer stop()
		for rows := (&oldRows{table: t, next: next, more: true, stopping: c.inflight.Closed}); rows.more && err == nil; {
			err = c.commitSome(ctx, r, rows)
		}
		return err
	})
}

var errNoShadow = doriserr.New(doriserr.Conflict, "the schema change has given this copy up")

// commitSome copies as many of the remaining rows as one transaction takes.
func (c *Copier) commitSome(ctx context.Context, r *bepb.CopyTabletRequest, rows *oldRows) error {
	job := rows.table.Rewrite
	tx, err := c.w.begin(ctx, internalBegin(rows.table, time.Duration(job.TimeoutMs)*time.Millisecond))
	if err != nil {
		return err
	}
	_, err = c.w.drive(ctx, tx, commitOptions{wait: c.w.Sink.VisibleWait}, func(error) (p payload, err error) {
		shadow := c.w.withReplicas(ctx, rows.table, tx).Rewrite.Shadow(r.ShadowId)
		if shadow == nil {
			return p, errNoShadow
		}
		p.written, err = c.w.Sink.WriteStream(ctx, tx, sink.ShadowTable(job, shadow), rows.nextTransaction())
		if err == nil {
			p.written.Copied = &fepb.Copied{ShadowId: r.ShadowId, TabletId: r.TabletId, More: rows.more}
		}
		return p, err
	})
	return err
}

// oldRows yields the rows of a tablet that are still to be copied.
type oldRows struct {
	table *meta.Table
	next  func() (*block.Block, error, bool) //nolint:staticcheck // as iter.Pull2 returns it
	more  bool
	// stopping reports that the backend stops, which must not wait for the copy.
	stopping func() bool
}

// nextTransaction returns the blocks of the next transaction, converted to the new schema.
func (o *oldRows) nextTransaction() groupcommit.Stream {
	unique, full := o.table.Keys == meta.UniqueKeys, false
	return func(context.Context) (*block.Block, error) {
		rows := block.New(o.table.Types())
		for o.more && !full && rows.Bytes() < insertBlockBytes && (!unique || rows.Rows() < copyKeys) {
			if o.stopping() {
				return nil, ErrStopping
			}
			b, err, ok := o.next()
			if err != nil {
				return nil, err
			}
			o.more = ok
			if ok {
				rows.AppendBlock(b)
			}
		}
		full = unique // with a UNIQUE KEY, a transaction takes one block
		if rows.Rows() == 0 {
			return nil, io.EOF
		}
		return sink.Convert(rows, o.table.Stored(), o.table.Rewrite.To)
	}
}
