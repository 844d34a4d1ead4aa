package fe

import (
	"context"
	"runtime/pprof"
	"sync"

	"dorisgo/fe/locks"
	"dorisgo/fe/tabletsched"
	"dorisgo/meta"
	"dorisgo/txnmgr"
)

// duty is work that only the leader does. lead starts when the State shows all entries of earlier
// terms, and returns when ctx ends with the term, or earlier if nothing is left to do.
type duty struct {
	// name labels its goroutines in profiles.
	name string
	lead func(ctx context.Context, term uint64)
}

func (n *Node) duties() []duty {
	rewriter := &txnmgr.Rewriter{Txns: n.txns, Place: n.partitions.Place, Copy: n.Backends.CopyTablet, Router: &n.router, Before: n.cfg.BeforeRewriteStep}
	reconciler := &txnmgr.Reconciler{Node: n.Raft, Held: n.Backends, Logger: n.log}
	indexer := &tabletsched.Indexer{Node: n.Raft, Build: n.Backends.BuildIndex, Router: &n.router, Logger: n.log}
	levels := &levels{node: n.Raft, known: meta.FeatureLevel, after: n.cfg.LevelAfter, log: n.log}
	return []duty{
		{"transactions", n.txns.Lead},
		{"backend liveness", n.watchBackends},
		{"dynamic partitions", func(ctx context.Context, term uint64) { n.Retention.Lead(ctx, n.Raft.LoggedBefore(term)) }},
		{"quotas", n.Quotas.Lead},
		{"histories of views", func(ctx context.Context, _ uint64) { n.Histories.Lead(ctx, n.Exec.LoadHistory) }},
		{"tablet scheduler", n.sched.Lead},
		{"consistency checks", n.checker.Lead},
		{"cold partitions", n.cooler.Lead},
		{"schema changes", rewriter.Lead},
		{"index builds", indexer.Lead},
		{"purges", n.Admin.Purger.Lead},
		{"partition recovery", reconciler.Lead},
		{"raft membership", n.members.Load().Lead},
		{"backups", n.Admin.Backups.Lead},
		{"routine loads", n.Admin.Routines.Lead},
		{"named locks", func(ctx context.Context, _ uint64) { locks.Expire(ctx, n.Raft, n.log) }},
		{"metadata comparison", n.comparer().Lead},
		{"feature level", levels.Lead},
	}
}

// lead runs the duties in each term that this frontend leads. A term's duties have all returned
// before those of the next one start.
func (n *Node) lead() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case term := <-n.Raft.LeaderTerms():
			n.log.Info("this frontend leads", "term", term.Term)
			var wg sync.WaitGroup
			for _, d := range n.duties() {
				wg.Go(func() {
					pprof.Do(term.Ctx, pprof.Labels("duty", d.name), func(ctx context.Context) { d.lead(ctx, term.Term) })
				})
			}
			wg.Wait()
		}
	}
}
