package be

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"iter"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/storage"
)

// A copy writes blocks of insertBlockBytes. With a UNIQUE KEY each is a transaction of about
// copyKeys rows at most, since the table's loads become visible only after its publish.
const copyKeys = 1 << 14

// checkFits refuses rows for a group that the table's schema change could not convert. Later
// they would fail the whole group.
func checkFits(t *meta.Table, encoded []byte) error {
	if t.Rewrite == nil {
		return nil
	}
	rows := block.New(t.Types())
	_, err := block.DecodeAppend(rows, encoded)
	if err != nil {
		return err
	}
	return checkRowsFit(t, rows)
}

// checkRowsFit is checkFits for a block.
func checkRowsFit(t *meta.Table, rows *block.Block) (err error) {
	if t.Rewrite != nil {
		_, err = sink.Convert(rows, t.Stored(), t.Rewrite.To.Stored())
	}
	return err
}

// copier brings the older rows of tablets into the shadows of a heavy schema change, one tablet
// at a time. It is safe for concurrent use.
type copier struct {
	*loads
	engine *storage.Engine
	slot   chan struct{}
}

func newCopier(l *loads, e *storage.Engine) *copier { return &copier{l, e, make(chan struct{}, 1)} }

func (c *copier) copyTablet(ctx context.Context, r *bepb.CopyTabletRequest) (err error) {
	defer doriserr.Catch(c.settler.log, &err)
	if !c.inflight.admit() {
		return errStopping
	}
	defer c.inflight.leave()
	if err := c.catchUp(ctx); err != nil {
		return err
	}
	t, ok := c.catalog.TableByID(r.TableId)
	if !ok || t.Rewrite.Shadow(r.ShadowId) == nil {
		return errNoShadow
	}
	// Before the wait for the slot, during which merges would take the version away.
	snapshot, err := c.engine.Snapshot(ctx, r.PartitionId, r.TabletId, r.Version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	select {
	case c.slot <- struct{}{}:
		defer func() { <-c.slot }()
	case <-ctx.Done():
		return ctx.Err()
	}
	next, stop := iter.Pull2(snapshot.Contents(ctx, t.Stored(), r.Forgotten))
	defer stop()
	for rows := (&oldRows{table: t, next: next, more: true, stopping: c.inflight.isClosed}); rows.more && err == nil; {
		err = c.commitSome(ctx, r, rows)
	}
	return err
}

var errNoShadow = doriserr.New(doriserr.Conflict, "the schema change has given this copy up")

// commitSome is one transaction of a copy.
func (c *copier) commitSome(ctx context.Context, r *bepb.CopyTabletRequest, rows *oldRows) error {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	job := rows.table.Rewrite
	// Any other label would count as a client's, and push theirs out.
	tx, err := c.begin(ctx, rows.table, id, txn.StreamLabel(id), time.Duration(job.TimeoutMs)*time.Millisecond, txn.BackendStreaming)
	if err != nil {
		return err
	}
	shadow := c.catalog.Placed(ctx, rows.table, tx.TableIndex).Rewrite.Shadow(r.ShadowId)
	if shadow == nil {
		c.abort(ctx, tx, errNoShadow)
		return errNoShadow
	}
	w, err := c.sink.WriteStream(ctx, tx, sink.ShadowTable(job, shadow), rows.transaction())
	if err != nil {
		c.abort(ctx, tx, err)
		return err
	}
	w.Copied = &fepb.Copied{ShadowId: r.ShadowId, TabletId: r.TabletId, More: rows.more}
	_, err = c.commit(ctx, tx, txn.Token{}, w, 0, c.sink.VisibleWait)
	return err
}

// oldRows are those of a tablet that are still to be copied.
type oldRows struct {
	table *meta.Table
	next  func() (*block.Block, error, bool) //nolint:staticcheck // as iter.Pull2 returns it
	more  bool
	// stopping ends the copy, for which no stop of the backend should wait.
	stopping func() bool
}

// transaction is the converted blocks of the next one.
func (o *oldRows) transaction() groupcommit.Stream {
	unique, full := o.table.Keys == meta.UniqueKeys, false
	return func(context.Context) (*block.Block, error) {
		rows := block.New(o.table.Types())
		for o.more && !full && rows.Bytes() < insertBlockBytes && (!unique || rows.Rows() < copyKeys) {
			if o.stopping() {
				return nil, errStopping
			}
			b, err, ok := o.next()
			if err != nil {
				return nil, err
			}
			if o.more = ok; ok {
				rows.AppendBlock(b)
			}
		}
		if full = unique; rows.Rows() == 0 {
			return nil, io.EOF
		}
		return sink.Convert(rows, o.table.Stored(), o.table.Rewrite.To.Stored())
	}
}
