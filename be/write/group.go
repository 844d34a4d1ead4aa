package write

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/buffer"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
)

// checkTokenWait is how long a load waits to learn whether its token is known. Async loads continue
// without a leader.
const checkTokenWait = 500 * time.Millisecond

// GroupLoad is a load for group commit, whose bad rows have been filtered.
type GroupLoad struct {
	Table *meta.Table
	// RequestID is the same on every hop and retry of a request.
	RequestID [16]byte
	Token     Token
	// Async, Switched and Urgent mean the same as in groupcommit.Load. The Ack tells whether the load ran as async.
	Async    bool
	Switched groupcommit.SyncReason
	Urgent   bool
	// Forward lets the load join a group on its table's backend, since nobody has routed it by its table.
	Forward bool
	// Sharers counts the requests after the first whose rows are in Block.
	Sharers int
	// Parts has those requests if any has a derived token.
	Parts []groupcommit.Part
	// Block holds all rows, at least one. It is nil if Own is set.
	Block *block.Block
	// Own yields the rows of a load that has outgrown group_commit_data_bytes. Such a load runs as sync in a group
	// of its own. An error from Own aborts that group.
	Own Blocks
	// Admitted, unless it is nil, may be called once, when the group has a copy of the rows. The caller then owns
	// Block again, and need not hold its memory until the commit.
	Admitted func()

	// firstAutoID is the first id that the rows of Block were given, or 0.
	firstAutoID int64
}

// errMustWait says that a load cannot join its group at once.
var errMustWait = errors.New("the load must wait for its place in a group")

// enterGroup checks a load's rows, has their partitions made, adds the load to a group, and waits for the
// acknowledgement. Every load that shares a group with other loads comes this way.
//
// If place is not nil, enterGroup waits for nothing: it fills place, and the caller waits on place. After an error,
// no group has any of the rows, so the caller may try again with a nil place.
func (w *Writer) enterGroup(ctx context.Context, load *groupcommit.Load, place *groupcommit.Joined) (ack groupcommit.Ack, err error) {
	t := load.Table
	rows, err := w.admitToBatch(t, load.Block, load.Encoded)
	if err != nil {
		return ack, err
	}
	if t.Partitioned() && place == nil {
		if load.Table, err = w.Sink.Cover(ctx, load.Table, 0, rows); err != nil {
			return ack, err
		}
	} else if t.Partitioned() {
		if needed, err := partition.Needed(t, t.Epoch, rows); err != nil || len(needed) > 0 {
			return ack, errMustWait
		}
	}
	if load.Async && w.ForceSync() {
		load.Async, load.Switched = false, groupcommit.SyncForced
	}
	if load.Async && load.Block != nil && len(load.Parts) < 2 { // several parts are encoded one by one
		encodeForWAL(load)
	}
	if place == nil {
		return w.Groups.Add(ctx, load)
	}
	joined, ok := w.Groups.TryAdd(load)
	if !ok {
		return ack, errMustWait
	}
	*place = joined
	return ack, nil
}

// GroupCommit adds a load to a group, and returns when the load may be acknowledged: an async load once its WAL record
// is on disk, a sync load once the group is visible. The Writer owns the blocks until it calls Admitted.
func (w *Writer) GroupCommit(ctx context.Context, g *GroupLoad) (groupcommit.Ack, error) {
	ack, err := w.commitInGroup(ctx, g)
	if stored := w.repeatedAtQuota(ctx, g.Table, g.Token, g.Own, err); stored != nil {
		return g.repeatOf(stored), nil
	}
	if err == nil && g.Sharers > 0 {
		w.Groups.Counters().Sharers.Add(int64(g.Sharers))
	}
	return ack, err
}

func (g *GroupLoad) repeatOf(stored *txn.Holder) groupcommit.Ack {
	return groupcommit.Ack{Label: stored.Label, TxnID: stored.TxnID, Async: g.Async, Visible: true, Duplicate: true}
}

func (w *Writer) commitInGroup(ctx context.Context, g *GroupLoad) (groupcommit.Ack, error) {
	if g.Block != nil && g.Token.Derive != nil {
		g.Parts = []groupcommit.Part{{Token: g.Token.Derive(), Rows: g.Block.Rows()}}
	}
	var beginBy int64
	if g.Block != nil && g.Token.Key != 0 {
		stored, by, err := w.Sink.CheckToken(ctx, g.Table.ID, g.Token.WithSum(), checkTokenWait)
		if err != nil {
			return groupcommit.Ack{}, err
		}
		beginBy = by
		if stored != nil {
			return g.repeatOf(stored), nil
		}
	}
	if g.Block != nil {
		ids, err := w.checkAndNumber(ctx, g.Table, g.Block)
		if err != nil {
			return groupcommit.Ack{}, err
		}
		g.firstAutoID = ids.First
	}
	if w.mayForward(g) {
		if ack, handled, err := w.forward(ctx, g); handled {
			return ack, err
		}
	}
	ack, taken, err := w.addToGroup(ctx, g.Table, g, beginBy)
	for now := w.Tables.replan(ctx, g.Table, err); now != nil && !taken; now = w.Tables.replan(ctx, now, err) {
		ack, taken, err = w.addToGroup(ctx, now, g, beginBy)
	}
	if doriserr.Is(err, doriserr.NotAdmitted) && g.Block != nil && len(g.Parts) < 2 {
		if late := w.Tables.CatchUp(ctx); late == nil && w.Tables.Catalog.Decommissioned(w.BackendID) {
			return w.commitAlone(ctx, g) // a decommissioned backend opens no groups
		}
	}
	if err != nil {
		return groupcommit.Ack{}, err
	}
	return ack, nil
}

// addToGroup gives a load to a group of t. If taken is false, no row was used, and the caller may try again.
func (w *Writer) addToGroup(ctx context.Context, t *meta.Table, g *GroupLoad, beginBy int64) (ack groupcommit.Ack, taken bool, err error) {
	load := &groupcommit.Load{Table: t, RequestID: g.RequestID, BeginBy: beginBy, FirstAutoID: g.firstAutoID, Switched: g.Switched, Urgent: g.Urgent}
	if g.Own != nil {
		var used atomic.Bool
		var token txn.Token // taken within the stream, which may not read the request's memory after its end
		load.Token.Key, load.Final = g.Token.Key, func() txn.Token { return token }
		ack, err = w.Groups.AddAlone(ctx, load, func(ctx context.Context) (*block.Block, error) {
			used.Store(true)
			rows, err := g.Own.Next(ctx)
			if err == nil {
				_, err = w.checkAndNumber(ctx, g.Table, rows)
			} else if errors.Is(err, io.EOF) {
				token = g.Token.Final()
			}
			if err != nil {
				return nil, err
			}
			return reshape(rows, g.Table, t)
		})
		return ack, used.Load(), err
	}
	rows, err := reshape(g.Block, g.Table, t)
	if err != nil {
		return ack, false, err
	}
	load.Async = g.Async
	load.Token = g.Token.WithSum()
	load.Parts = g.Parts
	load.Block, load.Rows, load.Bytes = rows, rows.Rows(), int64(rows.Bytes())
	load.Joined = func() {
		// No memory budget counts these copies, so they are dropped before the wait for the commit.
		load.Encoded, load.Block, g.Block = nil, nil, nil
		if g.Admitted != nil {
			g.Admitted()
		}
	}
	ack, err = w.enterGroup(ctx, load, nil)
	return ack, g.Block == nil, err
}

// encodeForWAL encodes the block of a load into a pooled buffer, which is released when the load has joined its group.
func encodeForWAL(load *groupcommit.Load) {
	record, joined := buffer.Get(int(load.Bytes)+2*load.Block.NumCols()+binary.MaxVarintLen64), load.Joined
	load.Encoded = block.AppendEncoded(record.B, load.Block)
	load.Joined = func() {
		record.Release()
		joined()
	}
}

// reshape converts rows from the columns that a load was planned with to the table's current columns.
func reshape(rows *block.Block, planned, now *meta.Table) (*block.Block, error) {
	if now == planned {
		return rows, nil
	}
	return sink.Convert(rows, planned.Stored(), now)
}

// commitAlone commits a group load in a transaction of its own. The load's client was sent here before the frontend
// heard that this backend is leaving.
func (w *Writer) commitAlone(ctx context.Context, g *GroupLoad) (groupcommit.Ack, error) {
	timeout := time.Hour
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	id := g.RequestID
	if g.Table.IsRejected() {
		rand.Read(id[:]) // the load of the good rows begins its transaction under the same id
	}
	tx, err := w.begin(ctx, beginRequest(g.Table, id, txn.StreamLabel(id), timeout, txn.BackendStreaming))
	if err != nil {
		return groupcommit.Ack{}, err
	}
	out, err := w.drive(ctx, tx, commitOptions{wait: w.Sink.VisibleWait, repeatable: true}, func(error) (payload, error) {
		if err := txn.CheckFence(g.firstAutoID, tx.AutoFence); err != nil {
			return payload{}, err
		}
		written, err := w.Sink.Write(ctx, tx, w.withReplicas(ctx, g.Table, tx), g.Block, false)
		return payload{written: written, token: g.Token.Final()}, err
	})
	r := ownReply(&tx, &out)
	return groupcommit.Ack{Label: r.Label, TxnID: r.TxnId, Visible: out.State == txn.Visible, Duplicate: r.Duplicate}, err
}
