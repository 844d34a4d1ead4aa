package dispatch

import (
	"cmp"
	"context"
	"time"

	"github.com/google/uuid"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// loadTries is how many refusals a load takes.
const loadTries = 7

// detours is how many more backends get a load whose first one has reached no majority of replicas.
const detours = 2

// Load gives a load to a BE. It goes to another BE only while it is certain that nothing
// is stored: one that died may still replay it from its WAL. The item may get a new request id.
func (d *Dispatcher) Load(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	tried := map[int64]bool{}
	first, reply, err := d.offer(ctx, t, item, tried)
	for n, be := 0, first; n < detours && be != nil && doriserr.Is(err, doriserr.NoBackend); n++ {
		tried[be.ID] = true
		if _, noOther := d.routeAround(aim{table: t}, tried); noOther != nil {
			break
		}
		if renewed := d.renew(ctx, item); !renewed {
			break
		}
		before := err
		if be, reply, err = d.offer(ctx, t, item, tried); be == nil {
			return nil, before
		}
		if err == nil && be.ID != first.ID {
			d.Router.Doubt(first.ID) // so the table was not to blame
		}
	}
	return reply, err
}

// renew makes a new request of a load that reached no majority, since a request gets only one transaction. It reports false unless
// that transaction is aborted: an earlier attempt to commit it may still be on its way. A group answers only once that is settled.
func (d *Dispatcher) renew(ctx context.Context, item *bepb.LoadItem) (ok bool) {
	if meta.CommitMode(item.Mode) != meta.OffMode {
		return true
	}
	if err := d.Catalog.CatchUp(ctx, false); err != nil {
		return false
	}
	old := [16]byte(item.RequestId)
	d.Catalog.View(func(st *meta.State) {
		t := st.TxnByRequest(old)
		ok = t != nil && t.State == txn.Aborted
	})
	if ok {
		id := uuid.New()
		item.RequestId = id[:]
	}
	return ok
}

// offer tries backends until one admits the load, and returns that one with its answer.
func (d *Dispatcher) offer(ctx context.Context, t *meta.Table, item *bepb.LoadItem, tried map[int64]bool) (*meta.Backend, *bepb.LoadReply, error) {
	if deadline, ok := ctx.Deadline(); ok {
		item.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	alone := meta.CommitMode(item.Mode) == meta.OffMode
	item.Shares = false
	if alone && item.BeginBy == 0 {
		d.Catalog.View(func(st *meta.State) {
			item.BeginBy = st.Clock() + txn.TokenDelayMs // or it could begin after the record of its abandonment is forgotten
		})
		item.Shares = traitsOf(item).MayShare(item.Label, [16]byte(item.RequestId), txn.InsertStreaming)
	}
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: time.Second}
	var refused error
	for range loadTries {
		be, err := d.route(d.aimItem(t, item), tried)
		if err != nil {
			return nil, nil, err
		}
		reply, err := d.Backends.Load(ctx, be, item)
		if alone && inDoubt(err) {
			return be, nil, d.abandon(ctx, item, err)
		}
		if !doriserr.Is(err, doriserr.NotAdmitted) {
			return be, reply, err
		}
		// The first refusal says why; later ones often only that the BE is gone.
		refused, tried[be.ID] = cmp.Or(refused, err), true
		if !backoff.Wait(ctx) {
			break
		}
	}
	return nil, nil, refused
}

func traitsOf(item *bepb.LoadItem) txn.Traits {
	return txn.Traits{
		Large: item.Bytes > txn.MaxMemberBytes, Temporary: item.Temporary, Token: len(item.Token) > 0, OwnCommit: item.Turn != nil,
		ChangesRows: item.Overwrite != nil || item.Delete != nil,
	}
}
