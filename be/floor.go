package be

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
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

// convertFiles brings the files of early releases into today's form, unless an earlier start has. After a failure the
// backend serves its other tablets, so that an operator can drop tables to make room, and the next start tries again.
func (n *Node) convertFiles(ctx context.Context) {
	next := n.identity
	next.Converted = nil
	for _, d := range n.Engine.Roots() {
		next.Converted = append(next.Converted, d.UUID.String())
	}
	if slices.Equal(next.Converted, n.identity.Converted) {
		return
	}
	n.front.While("this backend is converting the files of early releases")
	if err := n.Engine.ConvertFiles(ctx); err != nil {
		n.log.Error("some files were not converted, and cannot be read if an early release wrote them: remove the cause, and restart this backend", "err", err)
		return
	}
	if writeIdentity(n.cfg.FS, n.cfg.Roots, next) == nil { // or else the next start looks again
		n.identity = next
	}
}
