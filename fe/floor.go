package fe

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/fe/member"
	"dorisgo/internal/migrate"
	"dorisgo/internal/parallel"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/sql/translate"
)

// A frontend serves only at the floor (meta.MinLevel) or above it. The rise to the floor stops all nodes of earlier releases,
// and cannot be undone. So the leader proposes it only while none of them answers, and an operator who has upgraded only some
// nodes can still go back. Counting the upgraded frontends would be simpler, but two of three would then stop a cluster that
// serves (docs/internals/protocol/cluster.md#the-floor).

const (
	// floorPause is the pause between looks at the other nodes.
	floorPause = 250 * time.Millisecond
	// floorProbe is how long a backend has to show that it runs. One of this build is silent until it has registered.
	floorProbe = 2 * time.Second
)

// awaitFloor returns once the metadata is at the floor, and raises it there if this frontend leads.
func (n *Node) awaitFloor(ctx context.Context) error {
	defer n.belowFloor.Store(nil)
	members := n.members.Load()
	for n.Raft.BelowFloor() {
		leader, alive := members.Seen(n.Raft.Leader())
		if !retry.Sleep(ctx, floorPause) {
			return fmt.Errorf("this frontend has not joined its cluster: %s: %w", n.waits(), ctx.Err())
		}
		// Until the log is applied, the level may be one that the cluster has left behind.
		follows := alive && !n.Raft.IsLeader() && n.Raft.AppliedIndex() >= leader.Applied
		if !n.Raft.LeadsBelowFloor() && (!follows || !n.Raft.BelowFloor()) {
			continue
		}
		if err := n.approachFloor(ctx, members); err != nil && !doriserr.Is(err, doriserr.NotLeader) {
			n.log.Warn("cannot raise the feature level yet", "level", n.Raft.MinLevel(), "err", err)
		}
	}
	return nil
}

// approachFloor raises the level unless a node of an earlier release runs. It leaves the lead to a frontend of such a release,
// under which the cluster goes on serving. On a follower, it only reports those nodes.
func (n *Node) approachFloor(ctx context.Context, members *member.Members) error {
	frontends, enough := members.Older(ctx)
	var older []string
	for _, f := range frontends {
		older = append(older, "frontend "+f.RpcAddr)
		if members.Votes(f.ServerId) && n.Raft.LeadsBelowFloor() {
			_ = n.Raft.HandOverTo(ctx, f.ServerId) // the next one is asked then, or this one again in the next round
		}
	}
	if len(older) == 0 {
		older = n.runningBackends(ctx)
	}
	n.reportOlder(older)
	if len(older) > 0 || !enough {
		return nil
	}
	if err := n.Raft.RaiseToFloor(ctx); err != nil {
		return err
	}
	n.log.Info("the cluster's feature level was raised: older builds cannot join any more", "level", n.Raft.MinLevel())
	return nil
}

// runningBackends names the backends that answer, whatever the metadata says of them. Below the floor, only those of earlier releases do.
func (n *Node) runningBackends(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, floorProbe)
	defer cancel()
	names := parallel.Map(meta.Read(n.Raft, (*meta.State).Backends), func(b *meta.Backend) string {
		if _, err := n.Backends.Dial(b).Status(ctx, &bepb.StatusRequest{Ping: true}); err != nil {
			return ""
		}
		return "backend " + cluster.HostPort(b.Host, b.HeartbeatPort)
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// reportOlder tells the log and the clients which nodes keep the cluster below the floor, if any do.
func (n *Node) reportOlder(nodes []string) {
	if len(nodes) == 0 || !n.Raft.BelowFloor() {
		n.belowFloor.Store(nil)
		return
	}
	why := fmt.Sprintf("%s runs an earlier release, and %s", nodes[0], meta.BelowFloor(n.FeatureLevel(), n.Raft.MinLevel()))
	if last := n.belowFloor.Swap(&why); last == nil || *last != why {
		n.log.Error("this frontend serves nothing", "reason", why, "older_nodes", nodes)
	}
}

// WatchCatalog implements fepb.FrontendServer. Backends of earlier releases get their catalog from frontends of their own.
func (s server) WatchCatalog(r *fepb.WatchCatalogRequest, stream fepb.Frontend_WatchCatalogServer) error {
	if s.n.Raft.BelowFloor() {
		return peer.NotLeaderError("")
	}
	return s.Server.WatchCatalog(r, stream)
}

// migrateViews pins the views of early releases, unless an earlier start has left none.
func (n *Node) migrateViews(ctx context.Context) {
	if n.Raft.Migrated() {
		return
	}
	done, err := migrate.Views(ctx, n.Raft, n.rootEnv(), n.changer.Change)
	if err != nil {
		n.log.Warn("views of an early release stay as they were written until the next start, so a new column could change their meaning", "err", err)
	}
	_ = n.Raft.SetMigrated(done) // or else the next start looks again
}

// migrateSaved is backup.Jobs.Migrate. A view that is invalid yet is left to this frontend's next start.
func (n *Node) migrateSaved(db string, saved []*meta.Table) {
	if done := migrate.SavedViews(db, saved, n.rootEnv()); done {
		return
	}
	if err := n.Raft.SetMigrated(false); err != nil {
		n.log.Warn("an invalid view is restored as it was saved, and no start will pin it", "db", db, "err", err)
	}
}

// rootEnv is for translating views without a session.
func (n *Node) rootEnv() *translate.Env { return n.catalog.NewUser(priv.Root, "").Env() }
