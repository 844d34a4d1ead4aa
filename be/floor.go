package be

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// registerAtFloor is askToRegister with a cluster that is at the floor (meta.MinLevel), however long that takes.
//
// The leader of an earlier release tells its level only in the answer to a registration, and then counts this backend as alive.
// So the backend reports at once that it stops, and registers again only when a frontend says that the level has risen.
// An exit would be simpler, but each restart by a supervisor would register it again.
func (n *Node) registerAtFloor(ctx context.Context, r *fepb.RegisterRequest) (*fepb.RegisterReply, error) {
	for {
		reply, err := n.askToRegister(ctx, r)
		if err != nil || reply.FeatureLevel >= n.cfg.MinLevel {
			return reply, err
		}
		why := meta.BelowFloor(max(reply.FeatureLevel, 1), n.cfg.MinLevel)
		n.log.Error("this backend serves nothing", "reason", why)
		n.front.While("this backend serves nothing: " + why)
		n.ID, n.Epoch = reply.BackendId, reply.BootEpoch
		n.reportStopping(ctx)
		for !n.isAtFloor(ctx) {
			if !retry.Sleep(ctx, time.Second) {
				return nil, fmt.Errorf("%s: %w", why, ctx.Err())
			}
		}
		rand.Read(r.RequestId) // a repeat would get the first answer
	}
}

// isAtFloor asks one of the frontends.
func (n *Node) isAtFloor(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, _ := n.cfg.Leader.Status(ctx) // one that does not answer has no level
	return status.GetFeatureLevel() >= n.cfg.MinLevel
}
