package txnmgr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

const (
	// shadowsAhead is how many partitions have a shadow before their turn. They share one wait
	// for older transactions, at the price of rows that are needlessly written twice.
	shadowsAhead = 16
	// rewriteRounds is about how many rounds a table with many partitions takes. Each looks at the
	// whole table and sends it to the backends, so their number must not grow with the table.
	rewriteRounds = 32
	// rewritePause lies between two polls of a job. After errors it grows to rewriteBackoff.
	rewritePause, rewriteBackoff = 50 * time.Millisecond, 10 * time.Second
)

// Rewriter drives heavy schema changes on the leader. All progress is in the log,
// which also refuses a step that is not due.
type Rewriter struct {
	Txns *Manager
	// Place chooses the backends for empty partitions of a table.
	Place func(t *meta.Table, parts []*meta.Partition, buckets int) error
	// Copy returns when a backend has committed a tablet's older rows.
	Copy func(ctx context.Context, be *meta.Backend, r *bepb.CopyTabletRequest) error
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Before, if set, is called before each step. Tests hold a job up in it.
	Before func(ctx context.Context, step meta.RewriteStep)
}

// CopyStep is what Before hears for each tablet.
const CopyStep meta.RewriteStep = "copy"

// Lead works until the term ends.
func (r *Rewriter) Lead(ctx context.Context, _ uint64) {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	for seen := uint64(0); retry.Sleep(ctx, 2*rewritePause); {
		r.Txns.cfg.Node.View(func(s *meta.State) {
			if s.CatalogIndex() == seen {
				return
			}
			for _, t := range s.Tables(0) {
				if t.Rewrite != nil && uint64(t.Rewrite.ID) > seen { // the id is the index of its ALTER
					jobs.Go(func() { (&rewrite{r, t.ID, t.Rewrite.ID}).run(ctx) })
				}
			}
			seen = s.CatalogIndex()
		})
	}
}

// rewrite is one job.
type rewrite struct {
	*Rewriter
	tableID, id int64
}

// view calls f unless the job has ended.
func (j *rewrite) view(f func(*meta.State, *meta.Table)) (running bool) {
	j.Txns.cfg.Node.View(func(s *meta.State) {
		t := s.Table(j.tableID)
		if running = t != nil && t.Rewrite != nil && t.Rewrite.ID == j.id; running {
			f(s, t)
		}
	})
	return running
}

func (j *rewrite) run(ctx context.Context) {
	var step func(context.Context) error
	backoff := retry.Backoff{Min: rewritePause, Max: rewriteBackoff}
	for ctx.Err() == nil && j.view(func(s *meta.State, t *meta.Table) { step = j.next(s, t) }) {
		if err := step(ctx); err == nil || ctx.Err() != nil {
			backoff.Reset()
		} else {
			j.Txns.cfg.Logger.Warn("a step of a schema change failed, trying again", "table_id", j.tableID, "job_id", j.id, "err", err)
			backoff.Wait(ctx)
		}
	}
}

func overdue(t *meta.Table) bool {
	return time.Now().UnixMilli()-t.Rewrite.StartMs > t.Rewrite.TimeoutMs
}

// next chooses the step that is due. The partitions of a round are cut together, and copied one at a time.
func (j *rewrite) next(s *meta.State, t *meta.Table) func(context.Context) error {
	if s.UnreconciledTable(t.ID) { // if the switch was forgotten, the shadows hold the only rows
		return j.await(nil)
	}
	if t.Rewrite.MetaEpoch != s.MetaEpoch() {
		return func(ctx context.Context) error { return j.cancel(ctx, "the metadata were restored") }
	}
	if overdue(t) {
		return func(ctx context.Context) error { return j.cancel(ctx, "Timeout") }
	}
	shadows, kept := t.Rewrite.BySource(), t.KeptPartitions()
	todo := slices.DeleteFunc(slices.Clone(kept), func(p *meta.Partition) bool { return shadows[p.ID].Complete() })
	if len(todo) == 0 && s.MaySwitch(t) {
		return func(ctx context.Context) error { return j.advance(ctx, meta.SwitchShadows, 0, nil) }
	}
	size := max(len(kept)/rewriteRounds, 1)
	first := func(n int, which func(*meta.Partition, *meta.Shadow) bool) []*meta.Partition {
		out := slices.DeleteFunc(slices.Clone(todo[:min(len(todo), n)]), func(p *meta.Partition) bool { return !which(p, shadows[p.ID]) })
		return out[:min(len(out), size)]
	}
	if bare := first(max(size, shadowsAhead), func(_ *meta.Partition, sh *meta.Shadow) bool { return sh == nil || sh.Spoiled }); len(bare) > 0 {
		return concurrently(bare, func(ctx context.Context, p *meta.Partition) error { return j.addShadow(ctx, t, p) })
	}
	if due := first(size, func(_ *meta.Partition, sh *meta.Shadow) bool { return s.MayCut(t, sh) }); len(due) > 0 {
		return concurrently(due, func(ctx context.Context, p *meta.Partition) error { return j.advance(ctx, meta.CutShadow, p.ID, nil) })
	}
	cut := first(size, func(p *meta.Partition, sh *meta.Shadow) bool {
		v, _ := s.PartitionVersion(p.ID)
		return sh.Cut != 0 && v.Visible >= sh.Cut
	})
	if len(cut) == 0 {
		return j.await(s.RewriteAwaits(t))
	}
	return func(ctx context.Context) (err error) {
		for i := 0; i < len(cut) && err == nil && ctx.Err() == nil; i++ {
			err = j.fill(ctx, t, cut[i], shadows[cut[i].ID])
		}
		return err
	}
}

// concurrently takes a step for several partitions at once, so that backends hear of them in few
// changes of the catalog.
func concurrently(parts []*meta.Partition, step func(context.Context, *meta.Partition) error) func(context.Context) error {
	return func(ctx context.Context) error {
		var all errgroup.Group
		for _, p := range parts {
			all.Go(func() error { return step(ctx, p) })
		}
		return all.Wait()
	}
}

// await is the step of a job that waits for transactions. It has their groups sealed.
func (j *rewrite) await(txns []*txn.Txn) func(context.Context) error {
	groups := slices.DeleteFunc(txns, func(x *txn.Txn) bool { return !x.HasWAL() })
	return func(ctx context.Context) error {
		j.Txns.seal(ctx, groups)
		retry.Sleep(ctx, rewritePause)
		return nil
	}
}

func (j *rewrite) before(ctx context.Context, step meta.RewriteStep) {
	if j.Before != nil {
		j.Before(ctx, step)
	}
}

func (j *rewrite) advance(ctx context.Context, step meta.RewriteStep, source int64, shadow *meta.Partition) error {
	j.before(ctx, step)
	defer j.Txns.notify() // commits no longer wait for a partition that is erased
	_, err := j.Txns.cfg.Node.Propose(ctx, &meta.AdvanceRewrite{TableID: j.tableID, JobID: j.id, Step: step, Source: source, Shadow: shadow})
	return err
}

func (j *rewrite) cancel(ctx context.Context, reason string) error {
	defer j.Txns.notify()
	_, err := j.Txns.cfg.Node.Propose(ctx, &meta.CancelRewrite{TableID: j.tableID, JobID: j.id, Reason: reason})
	return err
}

func (j *rewrite) addShadow(ctx context.Context, t *meta.Table, source *meta.Partition) error {
	shadow := &meta.Partition{}
	if err := j.Place(t.Rewrite.To, []*meta.Partition{shadow}, t.Rewrite.BucketsFor(source)); err != nil {
		return err
	}
	return j.advance(ctx, meta.AddShadow, source.ID, shadow)
}

// fill has the tablets of a partition copied. It asks for all at once, so that their backends
// pin the cut before merges take it away.
func (j *rewrite) fill(ctx context.Context, t *meta.Table, source *meta.Partition, sh *meta.Shadow) error {
	needed, stop := context.WithCancel(ctx)
	defer stop()
	g, copying := errgroup.WithContext(needed)
	for _, tablet := range sh.Left {
		r := &bepb.CopyTabletRequest{TableId: t.ID, PartitionId: source.ID, TabletId: tablet, Version: sh.Cut, ShadowId: sh.ID}
		g.Go(func() error { return j.copyTablet(copying, r) })
	}
	for wanted := true; wanted && retry.Sleep(copying, rewritePause/5); {
		wanted = false
		j.view(func(s *meta.State, t *meta.Table) {
			now := t.Rewrite.Shadow(sh.ID)
			wanted = now != nil && !now.Spoiled && !now.Complete() && s.Partition(source.ID) != nil && !overdue(t)
		})
	}
	stop()
	switch err := g.Wait(); {
	case doriserr.Is(err, doriserr.DataQuality):
		return j.cancel(ctx, err.Error()+whereIn(t, source))
	case err != nil:
		return cmp.Or(j.addShadow(ctx, t, source), fmt.Errorf("partition %s starts over: %w", source.Name, err))
	}
	return nil
}

// whereIn helps to find a row, which no query does if it is in the recycle bin.
func whereIn(t *meta.Table, p *meta.Partition) string {
	switch {
	case !t.Partitioned():
		return ""
	case slices.Contains(t.Partitions, p):
		return ", in partition " + t.PartitionLabel(p)
	}
	return fmt.Sprintf(", in partition %s of the recycle bin (PartitionId %d)", t.PartitionLabel(p), p.ID)
}

// copyTablet tries the replicas until the tablet is copied or ctx ends. It fails only if a row
// does not fit, or none of them has the version any more.
func (j *rewrite) copyTablet(ctx context.Context, r *bepb.CopyTabletRequest) error {
	j.before(ctx, CopyStep)
	for b := (retry.Backoff{Min: rewritePause, Max: rewriteBackoff}); ctx.Err() == nil; b.Wait(ctx) {
		var backends []*meta.Backend
		j.view(func(s *meta.State, t *meta.Table) {
			if sh := t.Rewrite.Shadow(r.ShadowId); sh != nil && slices.Contains(sh.Left, r.TabletId) && s.Partition(r.PartitionId) != nil {
				backends, r.Forgotten = s.Copiers(r.PartitionId, r.TabletId, r.Version), s.ForgottenDeletes(r.PartitionId)
			}
		})
		var errs []error
		for _, be := range j.Router.Health().Ranked(backends) {
			err := j.Copy(ctx, be, r)
			if err == nil || doriserr.Is(err, doriserr.DataQuality) {
				return err
			}
			errs = append(errs, err)
		}
		if len(errs) == 0 || ctx.Err() != nil {
			continue
		}
		if !slices.ContainsFunc(errs, func(err error) bool { return !doriserr.Is(err, doriserr.VersionGone) }) {
			return errs[0]
		}
		j.Txns.cfg.Logger.Warn("cannot copy a tablet for a schema change, trying again", "job_id", j.id, "tablet_id", r.TabletId, "err", errors.Join(errs...))
	}
	return nil
}
