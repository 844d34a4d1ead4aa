package locks

import (
	"context"
	"log/slog"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// Expire frees the locks of frontends that have stopped renewing them, until ctx ends with the
// leader's term. A lease's age counts from when this leader first saw it, which is later than the
// moment from which the lease's frontend counts.
func Expire(ctx context.Context, node upkeep.Node, log *slog.Logger) {
	var seen map[meta.LockLease]time.Time
	for range retry.Every(ctx, time.Second) {
		locks := meta.Read(node, (*meta.State).NamedLocks)
		earlier := seen
		seen = map[meta.LockLease]time.Time{}
		for _, r := range locks.Requests {
			l := locks.Lease(r.Frontend)
			since, known := earlier[l]
			if !known {
				since = time.Now()
			}
			seen[l] = since
		}
		for l, since := range seen {
			if time.Since(since) < expireAfter {
				continue
			}
			_, err := node.Propose(ctx, &meta.ExpireLocks{Frontend: l.Frontend, Renewed: l.Renewed})
			if err == nil { // otherwise the lease was renewed, or the next round tries again
				log.Warn("the named locks of a silent frontend were freed", "frontend", l.Frontend)
			}
		}
	}
}
