package fe

import (
	"context"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

const (
	// quotasEvery is how often the leader compares the sizes of databases with their quotas.
	quotasEvery = time.Second
	// shrinkEvery is how often the leader has the changed partitions of full databases compacted.
	shrinkEvery = 15 * time.Second
	// sizesWait is how long a new leader waits for the size of every tablet.
	sizesWait = 2 * time.Minute
)

func (n *Node) keepQuotas(ctx context.Context, _ uint64) {
	for start := time.Now(); retry.Sleep(ctx, quotasEvery); {
		n.Admin.KeepQuotas(ctx, time.Since(start) > sizesWait)
	}
}

func (n *Node) shrinkFullDatabases(ctx context.Context, _ uint64) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for retry.Sleep(ctx, shrinkEvery) {
		rounds.Go(func() { n.Admin.ShrinkFull(ctx) })
	}
}
