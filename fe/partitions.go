package fe

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dorisgo/fe/cluster"
	"dorisgo/internal/retry"
)

// keepPartitions has partitions follow the calendar until the term ends. It looks at the
// interval often, since that may be set at any time.
func (n *Node) keepPartitions(ctx context.Context, term uint64) {
	clock := &n.facts.Clock
	clock.Begin(n.Raft.LoggedBefore(term))
	defer clock.End()
	defer n.facts.Upkeep.Retain(nil)
	var last time.Time
	var rounds sync.WaitGroup
	defer rounds.Wait()
	// The first reading comes at once: from now on, the entries of the log have this clock's times.
	clock.Observe(ctx, time.Now())
	for retry.Sleep(ctx, 5*time.Second) {
		clock.Observe(ctx, time.Now())
		rounds.Go(func() { n.Admin.TrimBadRows(ctx, time.Now()) })
		if l := n.cfg.Limits(); l.KeepPartitions && time.Since(last) >= l.KeepPartitionsEvery {
			last = time.Now()
			rounds.Go(func() { n.Admin.KeepPartitions(ctx, time.Now()) })
		}
	}
}

func (n *Node) partitionLimits() cluster.PartitionLimits {
	l := n.cfg.Limits()
	return cluster.PartitionLimits{Off: !l.KeepPartitions, MaxAuto: l.MaxAutoPartitions}
}

func (n *Node) keepHistories(ctx context.Context, _ uint64) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for retry.Sleep(ctx, cmp.Or(n.cfg.HistoryEvery, time.Second)) {
		rounds.Go(func() { n.Admin.KeepHistories(ctx, time.Now(), n.Exec.LoadHistory) })
	}
}
