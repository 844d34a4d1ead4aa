package write

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/buffer"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// A direct write reaches any backend, since only its body names its tables. If each backend kept its own groups, each
// would add commits. So a small load is forwarded to the backend that gets the table's INSERTs, by the same call
// (docs/internals/protocol/groups.md#forwarded-loads).
//
// Invariant: a load goes to a second backend, or into a group here, only when it is certain that the first has stored nothing,
// or if all its rows have tokens.

const (
	// maxForwardBytes is the size up to which a load's rows cost less to send than a commit of their own would.
	maxForwardBytes = 1 << 20
	// forwardTries is how many backends are asked before a load stays here.
	forwardTries = 2
	// maxForwardRate is the loads of a table in the last second above which a backend keeps them. Their calls would cost more than its own commits.
	maxForwardRate = 200
)

// Forwarder is a Writer's way to the groups of other backends.
type Forwarder interface {
	// Route returns the backend that should take a table's loads, leaving out those that have refused. It returns 0 if there is none.
	Route(t *meta.Table, async bool, refused []int64) int64
	// Load is Service.Load on another backend. If the item has never left, the error is NotAdmitted.
	Load(ctx context.Context, backendID int64, item *bepb.LoadItem) (*bepb.LoadReply, error)
}

// mayForward reports whether a load may join a group on another backend.
func (w *Writer) mayForward(g *GroupLoad) bool {
	if !g.Forward || w.Forwarder == nil || g.Block == nil || g.Token.Key != 0 || g.Switched != "" || w.ForceSync() {
		return false
	}
	return g.Block.Bytes() <= min(maxForwardBytes, int(g.Table.Props.GroupCommitDataBytes))
}

// forward offers a load to its table's backend. If handled is false, nothing is stored, and the load must join a group here.
func (w *Writer) forward(ctx context.Context, g *GroupLoad) (ack groupcommit.Ack, handled bool, err error) {
	to := w.Forwarder.Route(g.Table, g.Async, nil)
	if to == 0 || to == w.BackendID {
		return ack, false, nil
	}
	if g.Table.Spreads() && w.forwardRates.add(g.Table.ID) > maxForwardRate {
		return ack, false, nil
	}
	encoded := buffer.Get(g.Block.Bytes() + 2*g.Block.NumCols() + binary.MaxVarintLen64)
	defer encoded.Release()
	item := forwardedItem(ctx, g, block.AppendEncoded(encoded.B, g.Block))
	for refused := []int64(nil); to != 0 && to != w.BackendID && len(refused) < forwardTries; {
		reply, err := w.Forwarder.Load(ctx, to, item)
		switch {
		case err == nil:
			return forwardedAck(g, reply), true, nil
		case doriserr.Is(err, doriserr.NotAdmitted), doriserr.Is(err, doriserr.Stopping):
			refused = append(refused, to)
			to = w.Forwarder.Route(g.Table, g.Async, refused)
		case doriserr.Decided(err), doriserr.Is(err, doriserr.NoBackend):
			// This backend can plan again after a schema change, and may reach other replicas. If the load is at
			// fault, it fails here too, with the details that an error loses on its way.
			return ack, false, nil
		case ctx.Err() == nil && g.Parts != nil && !slices.ContainsFunc(g.Parts, func(p groupcommit.Part) bool { return !p.Token.Derived }):
			return ack, false, nil
		default:
			return ack, true, doriserr.New(doriserr.Unknown, "the outcome of the load on backend %d is unknown: %s", to, err)
		}
	}
	return ack, false, nil
}

func forwardedItem(ctx context.Context, g *GroupLoad, encoded []byte) *bepb.LoadItem {
	item := &bepb.LoadItem{
		RequestId: g.RequestID[:], TableId: g.Table.ID, SchemaVersion: g.Table.SchemaVersion, Mode: int32(meta.SyncMode),
		Rows: int64(g.Block.Rows()), Bytes: int64(g.Block.Bytes()), Block: encoded, Forwarded: true, Urgent: g.Urgent, FirstAutoId: g.firstAutoID,
	}
	for _, p := range g.Parts {
		id := p.Token.RequestID()
		item.Parts = append(item.Parts, &bepb.LoadPart{Token: id[:], Rows: int64(p.Rows)})
	}
	if g.Async {
		item.Mode = int32(meta.AsyncMode)
	}
	if deadline, ok := ctx.Deadline(); ok {
		item.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	return item
}

// forwardedAck is the inverse of groupReply. It gives the load's block back to its owner.
func forwardedAck(g *GroupLoad, r *bepb.LoadReply) groupcommit.Ack {
	state := txn.State(r.State)
	ack := groupcommit.Ack{Label: r.Label, TxnID: r.TxnId, Rows: g.Block.Rows(), Index: r.Index, Async: state == txn.Prepare, Visible: state == txn.Visible}
	g.Block = nil
	if g.Admitted != nil {
		g.Admitted()
	}
	return ack
}

// loadRates counts the loads of tables in each second. It is safe for concurrent use, and its zero value is ready.
type loadRates struct {
	mu            sync.Mutex
	second        int64
	current, last map[int64]int
}

// add counts a load, and returns its table's count in the last whole second. The current second would mistake a
// frontend's burst for a lasting rate, and each backend that gets such a burst would add a group.
func (r *loadRates) add(tableID int64) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now().Unix(); now != r.second {
		r.last, r.current = r.current, map[int64]int{}
		if now != r.second+1 {
			r.last = nil
		}
		r.second = now
	}
	r.current[tableID]++
	return r.last[tableID]
}

// overflow refuses a forwarded load that should go to another backend instead of waiting here, so that a hot table
// spreads over as many backends as it needs. As with INSERTs, only DUPLICATE KEY tables do.
func (w *Writer) overflow(item *bepb.LoadItem) error {
	const text = "this backend gets the table's rows faster than it can commit them"
	if !item.Forwarded || !w.Groups.Saturated(item.TableId) {
		return nil
	}
	switch t, known := w.Tables.Catalog.TableByID(item.TableId); {
	case known && t.Spreads():
		return doriserr.New(doriserr.NotAdmitted, text)
	case known && t.Props.MergePoints: // any other backend runs the load as sync, so the sender may as well keep it
		return doriserr.New(doriserr.ExceededLimit, text)
	}
	return nil
}
