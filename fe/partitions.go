package fe

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

// keepPartitions has partitions follow the calendar until the term ends. It looks at the
// interval often, since that may be set at any time.
func (n *Node) keepPartitions(ctx context.Context, _ uint64) {
	var last time.Time
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for retry.Sleep(ctx, 5*time.Second) {
		rounds.Go(func() { n.Admin.TrimBadRows(ctx, time.Now()) })
		if l := n.cfg.Limits(); l.KeepPartitions && time.Since(last) >= l.KeepPartitionsEvery {
			last = time.Now()
			rounds.Go(func() { n.Admin.KeepPartitions(ctx, time.Now()) })
		}
	}
}

func (n *Node) keepHistories(ctx context.Context, _ uint64) {
	for retry.Sleep(ctx, cmp.Or(n.cfg.HistoryEvery, time.Second)) {
		n.Admin.KeepHistories(ctx, time.Now(), n.Exec.LoadHistory)
	}
}
