package dispatch

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

// loadTries is how many refusals a load takes.
const loadTries = 7

// Load gives a load to a BE. It goes to another BE only while it is certain
// that none has taken it: one that died may still replay it from its WAL.
func (d *Dispatcher) Load(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if deadline, ok := ctx.Deadline(); ok {
		item.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	alone := meta.CommitMode(item.Mode) == meta.OffMode
	item.Shares = false
	if alone && item.BeginBy == 0 {
		d.Catalog.View(func(st *meta.State) {
			item.BeginBy = st.Clock() + txn.TokenDelayMs // or it could begin after the record of its abandonment is forgotten
			item.Shares = st.FeatureLevel() >= meta.DraftLevel && traitsOf(item).MayShare(item.Label, [16]byte(item.RequestId), txn.InsertStreaming)
		})
	}
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: time.Second}
	tried := map[int64]bool{}
	var refused error
	for range loadTries {
		be, err := d.route(t, !alone || item.Shares, tried)
		if err != nil {
			return nil, err
		}
		reply, err := d.Backends.Load(ctx, be, item)
		if alone && inDoubt(err) {
			return nil, d.abandon(ctx, item, err)
		}
		if !doriserr.Is(err, doriserr.NotAdmitted) {
			return reply, err
		}
		// The first refusal says why; later ones often only that the BE is gone.
		refused, tried[be.ID] = cmp.Or(refused, err), true
		if !backoff.Wait(ctx) {
			break
		}
	}
	return nil, refused
}

func traitsOf(item *bepb.LoadItem) txn.Traits {
	return txn.Traits{
		Large: item.Bytes > txn.MaxMemberBytes, Temporary: item.Temporary, Token: len(item.Token) > 0, OwnCommit: item.Turn != nil,
		ChangesRows: item.Overwrite != nil || item.Delete != nil || item.Partial != nil,
	}
}

// route is the BE of a load: the table's if the load shares a commit, any other one in turn, t
// may then be nil. Those that refused it are taken only if there is no other.
func (d *Dispatcher) route(t *meta.Table, group bool, tried map[int64]bool) (*meta.Backend, error) {
	set := d.Catalog.Snapshot()
	list := set.Routes
	if len(tried) > 0 {
		left := slices.DeleteFunc(slices.Clone(list), func(b router.Backend) bool { return tried[b.ID] })
		if len(left) > 0 {
			list = left
		} else {
			clear(tried)
		}
	}
	choose := d.Router.Any
	if group {
		choose = func(list []router.Backend) (int64, error) {
			return d.Router.Group(router.Table{ID: t.ID, OneBE: t.Keys != meta.DuplicateKeys}, list)
		}
	}
	id, err := choose(list)
	if err != nil {
		return nil, err
	}
	return set.Backends[id], nil
}

// reachTries is how often another BE is chosen for one that cannot be reached.
const reachTries = 2

// Redirect is route for a client that goes there itself: one that has just died counts
// as alive for some seconds, and would refuse the client's retries too.
func (d *Dispatcher) Redirect(ctx context.Context, t *meta.Table, group bool) (*meta.Backend, error) {
	tried := map[int64]bool{}
	for i := 0; ; i++ {
		be, err := d.route(t, group, tried)
		if err != nil || i == reachTries {
			return be, err
		}
		err = d.Backends.Reach(ctx, be)
		if err == nil {
			return be, nil
		}
		tried[be.ID] = true
	}
}
