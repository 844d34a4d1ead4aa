package dispatch

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// abandonTime is how long an error waits for the leader to record that its load was abandoned.
const abandonTime = 2 * time.Second

// abandon words the failure of a load outside groups whose backend may still be running it, or may not
// even have read it. It advises a look-up only if that will find the load
// (docs/internals/protocol/commit.md#abandoned-loads).
func (d *Dispatcher) abandon(ctx context.Context, item *bepb.LoadItem, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abandonTime)
	defer cancel()
	d.preempt(ctx, item)
	var t *txn.Txn
	var db string
	var forgotten bool
	d.Catalog.View(func(st *meta.State) {
		if t = st.TxnByRequest([16]byte(item.RequestId)); t != nil {
			db = st.TxnScope(t).DB
		}
		// The load's draft may be committed and forgotten, and then the label would show a later transaction.
		forgotten = item.Shares && item.BeginBy-txn.DraftLifeMs < st.ForgottenBefore() && (t == nil || t.State == txn.Prepare || t.State == txn.Aborted)
	})
	if item.Delete != nil {
		why = doriserr.New(doriserr.Unknown, "the outcome of the load is unknown: %s", why)
	}
	if t != nil && t.State == txn.Prepare {
		// This frees the label for a retry. The look-up shows whether the commit came first.
		_, _ = peer.Ask(ctx, d.Leader(), fepb.FrontendClient.Abort, &fepb.AbortRequest{TxnId: t.ID, Reason: "the frontend stopped waiting for the load"})
	}
	switch {
	case forgotten, t == nil && item.Delete != nil: // a DELETE takes no label
		return why
	case t == nil:
		return doriserr.New(doriserr.KindOf(why), "%s. To store its rows only once, send them again WITH LABEL `%s`", why, item.Label)
	}
	return WithLookup(why, db, item.Label)
}

// preempt begins a load's transaction unless its backend has done so. A request gets only one, and no
// backend can commit one that a frontend began.
func (d *Dispatcher) preempt(ctx context.Context, item *bepb.LoadItem) {
	var t *meta.Table
	d.Catalog.View(func(st *meta.State) {
		// After that time the load may be committed and forgotten, and must not be shown as aborted.
		if st.Clock() <= item.BeginBy {
			t = st.Table(item.TableId)
		}
	})
	if t == nil {
		return
	}
	// Whatever the answers are, the metadata shows whether the request has a transaction.
	_, _ = peer.Ask(ctx, d.Leader(), fepb.FrontendClient.Begin, &fepb.BeginRequest{
		RequestId: item.RequestId, DbId: t.DBID, TableId: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: item.Label,
		TimeoutMs: abandonTime.Milliseconds(), Source: int32(txn.InsertStreaming), Coordinator: "FE: " + d.Cluster.Host,
	})
	_ = d.Catalog.CatchUp(ctx, false)
}
