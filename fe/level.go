package fe

import (
	"context"
	"log/slog"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// levels raises the cluster's feature level, on the leader.
type levels struct {
	node upkeep.Node
	// known is the newest level of this build.
	known uint32
	// after is how long all nodes must have known the next level before the cluster uses
	// it. Until then each of them may go back to the build before.
	after time.Duration
	log   *slog.Logger
}

// Lead works until the term ends or the cluster uses all that this build knows.
func (l *levels) Lead(ctx context.Context, _ uint64) {
	since, why := time.Now(), ""
	poll := min(max(l.after, time.Second), 10*time.Second)
	for ; ctx.Err() == nil; retry.Sleep(ctx, poll) {
		var next uint32
		var blocked error
		l.node.View(func(st *meta.State) {
			next = st.FeatureLevel() + 1
			blocked = st.MayRaise(next)
		})
		switch {
		case next > l.known:
			return
		case blocked != nil:
			since = time.Now()
			if blocked.Error() != why {
				why = blocked.Error()
				l.log.Info("the cluster's feature level stays", "level", next-1, "reason", why)
			}
		case time.Since(since) >= l.after:
			if _, err := l.node.Propose(ctx, &meta.RaiseFeatureLevel{Level: next}); err != nil {
				l.log.Warn("cannot raise the cluster's feature level", "level", next, "err", err)
			} else {
				l.log.Info("the cluster's feature level was raised: older builds cannot join any more", "level", next)
			}
			since = time.Now()
		}
	}
}

// FeatureLevel is the cluster's, as far as this frontend knows.
func (n *Node) FeatureLevel() uint32 { return n.catalog.FeatureLevel() }
