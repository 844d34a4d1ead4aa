package sink

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// A group's transaction may take timeoutIntervals times its interval, and at least groupTimeout.
// That is Doris' rule, with its default for group_commit_timeout_multipler.
const groupTimeout, timeoutIntervals = 600 * time.Second, 10

// Groups is a Sink for package groupcommit.
type Groups struct {
	*Sink
	// OldWALs has the labels of groups whose WALs may be of an older copy of the
	// directories: what they have may have been committed long ago.
	OldWALs []string
}

var _ groupcommit.Sink = Groups{}

// Begin implements groupcommit.Sink.
func (g Groups) Begin(ctx context.Context, r groupcommit.BeginRequest) (groupcommit.Txn, error) {
	return g.Sink.Begin(ctx, groupBegin(&r))
}

// BeginLate implements groupcommit.Drafts.
func (g Groups) BeginLate(ctx context.Context, r groupcommit.BeginRequest) (groupcommit.Txn, error) {
	return g.BeginPlanned(ctx, groupBegin(&r))
}

// CommitGroup implements groupcommit.Drafts.
func (g Groups) CommitGroup(ctx context.Context, d txn.Draft, t *meta.Table, rows *block.Block, derived txn.Tokens) (groupcommit.Txn, groupcommit.Outcome, error) {
	d.TimeoutMs = timeoutOf(t).Milliseconds()
	wait := g.VisibleWait
	if deadline, ok := ctx.Deadline(); ok { // a slow publish must not look like a failed draft
		wait = min(wait, time.Until(deadline)/2)
	}
	return g.CommitDraft(ctx, d, t, rows, derived, wait)
}

func timeoutOf(t *meta.Table) time.Duration {
	return max(groupTimeout, timeoutIntervals*t.GroupInterval())
}

func groupBegin(r *groupcommit.BeginRequest) *fepb.BeginRequest {
	return &fepb.BeginRequest{
		RequestId: r.RequestID[:], DbId: r.Table.DBID, TableId: r.Table.ID, TableEpoch: r.Table.Epoch, SchemaVersion: r.Table.SchemaVersion,
		Label: r.Label, Group: true, Async: r.Async, TimeoutMs: timeoutOf(r.Table).Milliseconds(), Source: int32(txn.InsertStreaming),
		LifeMs: r.Lifetime.Milliseconds(), WitnessId: r.Witness.ID, WitnessBootEpoch: r.Witness.BootEpoch,
	}
}

// Write implements groupcommit.Sink.
func (g Groups) Write(ctx context.Context, t groupcommit.Txn, table *meta.Table, rows *block.Block) (groupcommit.Written, error) {
	// Placement may have changed since the group opened.
	table = g.Catalog.Placed(ctx, table, t.TableIndex)
	w, err := g.Sink.Write(ctx, t, table, rows, t.Replay)
	if err == nil && table.Partitioned() {
		g.notePace(table.ID, w)
	}
	return w, err
}

// Commit implements groupcommit.Sink.
func (g Groups) Commit(ctx context.Context, t groupcommit.Txn, w groupcommit.Written, _ int64) (groupcommit.Outcome, error) {
	if w == nil {
		w = &Written{}
	}
	written := w.(*Written)
	commit := g.Sink.Commit
	if written.streamed {
		commit = g.commitWhole
	}
	out, err := commit(ctx, t, written, 0, g.VisibleWait)
	out.Backlog = written.backlog
	if err != nil || out.State == txn.Visible || out.State == txn.Committed {
		return out, err
	}
	return groupcommit.Outcome{}, doriserr.New(doriserr.TxnState, "transaction [%d] is already %s, could not commit.", t.ID, out.State)
}

// Abort implements groupcommit.Sink.
func (g Groups) Abort(ctx context.Context, t groupcommit.Txn, reason string) error {
	err := g.Sink.Abort(ctx, t, reason)
	if doriserr.Is(err, doriserr.TxnNotFound) {
		return nil
	}
	return err
}

// TakeOver implements groupcommit.Sink.
func (g Groups) TakeOver(ctx context.Context, ask groupcommit.TakeOverRequest) (groupcommit.Txn, txn.State, error) {
	h := ask.Header
	r := &fepb.TakeOverRequest{
		BackendId: g.id.BackendID, BootEpoch: g.id.BootEpoch,
		DbId: h.DBID, Label: h.Label, TableId: h.TableID, TableEpoch: h.TableEpoch, MetaEpoch: h.MetaEpoch,
		Copy: ask.Copy, Torn: ask.Torn, WaitedMs: ask.Waited.Milliseconds(),
	}
	if slices.Contains(g.OldWALs, h.Label) {
		r.MetaEpoch = 0
		if ask.Copy != fepb.WalCopy_WAL_SINGLE {
			r.Copy = fepb.WalCopy_WAL_SPOILED
		}
	}
	reply, err := peer.Ask(ctx, g.leader, fepb.FrontendClient.TakeOver, r)
	if doriserr.Is(err, doriserr.TxnNotFound) {
		return groupcommit.Txn{}, txn.Unknown, nil
	}
	if err != nil {
		return groupcommit.Txn{}, 0, err
	}
	tx := Txn{ID: reply.TxnId, Label: reply.Label, OwnerEpoch: reply.OwnerEpoch, TableEpoch: reply.TableEpoch, TableIndex: reply.TableIndex, Incomplete: reply.Lost}
	tx.Replay = true
	tx.Recycled = reply.Table == fepb.TableFate_TABLE_RECYCLED
	tx.Erased = reply.Table == fepb.TableFate_TABLE_ERASED
	return tx, txn.State(reply.State), nil
}

// Convert implements groupcommit.Sink.
func (g Groups) Convert(ctx context.Context, tx groupcommit.Txn, h *wal.Header, rows *block.Block) (*meta.Table, *block.Block, error) {
	t, err := g.table(ctx, h.TableID, tx.TableIndex)
	if err != nil {
		return nil, nil, fmt.Errorf("table %d: %w", h.TableID, err)
	}
	if h.SchemaVersion < t.Rewritten {
		out, err := Convert(rows, h.Columns, t)
		return t, out, err
	}
	out, err := rows.Project(h.Columns, t.Stored())
	return t, out, err
}

// table is the one that takes the rows of a WAL, as of a log index or later. The copy of the catalog
// lacks those in the recycle bin, and a witness's may lack a column or partition that the rows have.
func (g Groups) table(ctx context.Context, id int64, index uint64) (*meta.Table, error) {
	if err := g.Catalog.Wait(ctx, 0); err != nil {
		return nil, err
	}
	if t, ok := g.Catalog.TableByID(id); ok && t.ModIndex >= index {
		return t, nil
	}
	reply, err := peer.Ask(ctx, g.leader, fepb.FrontendClient.GroupTable, &fepb.GroupTableRequest{TableId: id})
	if err != nil {
		return nil, err
	}
	return meta.DecodeTable(reply.Table)
}
