package ingest

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"sync/atomic"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/buffer"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// enterGroup is the one way into a group for a load whose rows are all there, by INSERT or by Stream
// Load. rows are nil if the load has them encoded, and needsRows is false.
func (w *Writer) enterGroup(ctx context.Context, load *groupcommit.Load, rows *block.Block) (_ groupcommit.Ack, err error) {
	if rows != nil {
		if err := checkRowsFit(load.Table, rows); err != nil {
			return groupcommit.Ack{}, err
		}
		if load.Table, err = w.Sink.Cover(ctx, load.Table, 0, rows); err != nil {
			return groupcommit.Ack{}, err
		}
	}
	if load.Async && w.ForceSync() {
		load.Async, load.Switched = false, groupcommit.SyncForced
	}
	if load.Async && load.Encoded == nil {
		encodeForWAL(load)
	}
	return w.Groups.Add(ctx, load)
}

// needsRows reports whether a table's loads must be decoded before they enter a group.
func needsRows(t *meta.Table) bool { return t.Rewrite != nil || t.Partitioned() }

// GroupCommit implements Store.
func (w *Writer) GroupCommit(ctx context.Context, g *GroupLoad) (groupcommit.Ack, error) {
	var beginBy int64
	if g.Block != nil && g.Token.Key != 0 {
		stored, by, err := w.Sink.CheckToken(ctx, g.Plan.Table.ID, g.Token.Final())
		if err != nil {
			return groupcommit.Ack{}, err
		}
		beginBy = by
		if stored != nil {
			return groupcommit.Ack{Label: stored.Label, TxnID: stored.TxnID, Async: g.Async, Visible: true, Duplicate: true}, nil
		}
	}
	if g.Block != nil {
		if err := w.checkSize(g.Plan.Table, g.Block); err != nil {
			return groupcommit.Ack{}, err
		}
		if _, err := w.ids.Fill(ctx, g.Plan.Table, g.Block, false); err != nil {
			return groupcommit.Ack{}, err
		}
	}
	ack, taken, err := w.addToGroup(ctx, g.Plan.Table, g, beginBy)
	for now := w.Tables.newer(ctx, g.Plan.Table, err); now != nil && !taken; now = w.Tables.newer(ctx, now, err) {
		ack, taken, err = w.addToGroup(ctx, now, g, beginBy)
	}
	if doriserr.Is(err, doriserr.NotAdmitted) && g.Block != nil && w.Tables.CatchUp(ctx) == nil && w.Tables.Catalog.Decommissioned(w.BackendID) {
		return w.ungrouped(ctx, g) // such a backend opens no groups
	}
	if err != nil {
		return groupcommit.Ack{}, err
	}
	return ack, nil
}

// addToGroup gives a load to a group of t. taken is false if none of its rows were used.
func (w *Writer) addToGroup(ctx context.Context, t *meta.Table, g *GroupLoad, beginBy int64) (ack groupcommit.Ack, taken bool, err error) {
	load := &groupcommit.Load{Table: t, RequestID: g.RequestID, BeginBy: beginBy, Switched: g.Switched, Urgent: g.Urgent}
	if g.Own != nil {
		var used atomic.Bool
		load.Token.Key, load.Sum = g.Token.Key, g.Token.Sum
		ack, err = w.Groups.AddAlone(ctx, load, func(ctx context.Context) (*block.Block, error) {
			used.Store(true)
			rows, err := w.withIDs(g.Plan.Table, w.sized(g.Plan.Table, g.Own.Next))(ctx)
			if err != nil {
				return nil, err
			}
			return reshape(rows, g.Plan.Table, t)
		})
		return ack, used.Load(), err
	}
	rows, err := reshape(g.Block, g.Plan.Table, t)
	if err != nil {
		return ack, false, err
	}
	load.Async, load.Token = g.Async, g.Token.Final()
	load.Block, load.Rows, load.Bytes = rows, rows.Rows(), int64(rows.Bytes())
	load.Joined = func() {
		// No budget counts these copies, and the commit may take long.
		load.Encoded, load.Block, g.Block = nil, nil, nil
		if g.Admitted != nil {
			g.Admitted()
		}
	}
	ack, err = w.enterGroup(ctx, load, rows)
	return ack, g.Block == nil, err
}

// encodeForWAL encodes the block of a load, in memory that goes back when the load has joined.
func encodeForWAL(load *groupcommit.Load) {
	record, joined := buffer.Get(int(load.Bytes)+2*load.Block.NumCols()+binary.MaxVarintLen64), load.Joined
	load.Encoded = block.AppendEncoded(record.B, load.Block)
	load.Joined = func() {
		record.Release()
		joined()
	}
}

// reshape gives rows the columns of the table as it is now. The body was read by the planned
// schema, and cannot be read again.
func reshape(rows *block.Block, planned, now *meta.Table) (*block.Block, error) {
	if now == planned {
		return rows, nil
	}
	return sink.Convert(rows, planned.Stored(), now)
}

// ungrouped commits the rows of a group load by themselves: its client was sent here
// before the frontend heard that this BE is leaving.
func (w *Writer) ungrouped(ctx context.Context, g *GroupLoad) (groupcommit.Ack, error) {
	timeout := time.Hour
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	id := g.RequestID
	if g.Plan.Table.IsRejected() {
		rand.Read(id[:]) // the load of the good rows begins its transaction under the same one
	}
	tx, err := w.begin(ctx, g.Plan.Table, beginRequest(g.Plan.Table, id, txn.StreamLabel(id), timeout, txn.BackendStreaming))
	if err != nil {
		return groupcommit.Ack{}, err
	}
	out, err := w.writeAndCommit(ctx, tx, g.Token.Final(), g.Plan.Table, g.Block, 0, w.Sink.VisibleWait)
	r := ownReply(&tx, &out)
	return groupcommit.Ack{Label: r.Label, TxnID: r.TxnId, Visible: out.State == txn.Visible, Duplicate: r.Duplicate}, err
}

// checkRowsFit refuses rows for a group that the table's schema change could not convert. Later
// they would fail the whole group.
func checkRowsFit(t *meta.Table, rows *block.Block) (err error) {
	if t.Rewrite != nil {
		_, err = sink.Convert(rows, t.Stored(), t.Rewrite.To)
	}
	return err
}
