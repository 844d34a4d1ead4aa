package member

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Enter makes this frontend a member of a cluster, of one that exists or of a new one.
// If it is one already, it returns once Admit has: what a frontend registers while the
// others are asked about it would look like another incarnation. It waits for the others as long
// as ctx allows.
func (m *Members) Enter(ctx context.Context) error {
	select {
	case <-m.admitted:
	case <-ctx.Done():
		return fmt.Errorf("this frontend does not know whether it may take part: %w", ctx.Err())
	}
	begun := time.Now()
	last := ""
	for {
		why, err := m.step(ctx, time.Since(begun))
		m.mu.Lock()
		m.waits = why
		m.mu.Unlock()
		if err != nil || why == "" {
			return err
		}
		if why != last {
			m.cfg.Logger.Info("this frontend belongs to no cluster yet", "reason", why)
			last = why
		}
		if !retry.Sleep(ctx, 100*time.Millisecond+mathrand.N(400*time.Millisecond)) {
			return fmt.Errorf("this frontend belongs to no cluster yet: %s: %w", why, ctx.Err())
		}
	}
}

// Waits is what Enter waits for.
func (m *Members) Waits() string {
	missing := m.Missing()
	m.mu.Lock()
	defer m.mu.Unlock()
	return cmp.Or(m.waits, missing, "it is catching up with the others")
}

// step polls the others once and does what follows. It returns what to wait for,
// nothing once this frontend is a member.
func (m *Members) step(ctx context.Context, elapsed time.Duration) (why string, err error) {
	node := m.cfg.Node
	// What the others say was asked after this, so that a founder that says it founds
	// no longer was asked after its promise.
	was := node.Membership()
	if was.Member {
		return "", nil
	}
	if was.Founder == node.ID() { // it stopped before it founded, and nobody else does
		why, err := meanwhile(node.Retract(was.Cluster))
		return cmp.Or(why, "it is starting over"), err
	}
	found, silent := m.poll(ctx)
	members := map[string][]*Seen{}
	for _, s := range found {
		if s.Member {
			members[s.ClusterId] = append(members[s.ClusterId], s)
		}
	}
	switch {
	case was.Founder != "":
		founder := found[was.Founder]
		if founder == nil {
			return fmt.Sprintf("frontend %s is founding cluster %s and does not answer%s; if its directory is lost, empty this one's", was.Founder, was.Cluster, listed(silent)), nil
		}
		if founder.ClusterId != was.Cluster {
			why, err := meanwhile(node.Retract(was.Cluster))
			return cmp.Or(why, "frontend "+was.Founder+" is starting over"), err
		}
		return "frontend " + founder.by + " is founding cluster " + was.Cluster, nil
	case was.Cluster != "":
		return m.join(ctx, was.Cluster, members[was.Cluster], silent)
	case len(members) > 1:
		var of []string
		for cluster, there := range members {
			of = append(of, there[0].by+" of cluster "+cluster)
		}
		slices.Sort(of)
		return "", doriserr.New(doriserr.Conflict, "frontends of several clusters answer, %s: let frontends and gossip_seeds name those of one", strings.Join(of, " and "))
	}
	for cluster, of := range members {
		if err := node.Promise(cluster, ""); err != nil {
			return meanwhile(err)
		}
		return m.join(ctx, cluster, of, silent)
	}
	return m.found(ctx, found, silent, elapsed)
}

// join asks a cluster to take this frontend in.
func (m *Members) join(ctx context.Context, cluster string, members []*Seen, silent []error) (why string, err error) {
	if len(members) == 0 {
		return fmt.Sprintf("no member of cluster %s answers%s", cluster, listed(silent)), nil
	}
	addr := members[0].by
	for _, s := range members {
		if s.LeaderAddr != "" {
			addr = s.LeaderAddr
		}
	}
	self, err := meta.EncodeFrontend(&m.cfg.Self)
	if err != nil {
		return "", doriserr.Wrap(doriserr.Internal, err, "cannot join a cluster")
	}
	ctx, cancel := context.WithTimeout(ctx, 10*pollTimeout)
	defer cancel()
	if _, err := m.cfg.Dial(peer.Node{Addr: addr}).Join(ctx, &fepb.JoinRequest{ClusterId: cluster, Frontend: self}); err != nil {
		switch doriserr.KindOf(err) {
		case doriserr.Conflict:
			return "", err
		case doriserr.NotLeader:
			return fmt.Sprintf("cluster %s has no leader", cluster), nil
		}
		return fmt.Sprintf("cluster %s does not take it in: %v", cluster, err), nil
	}
	return "the metadata of cluster " + cluster + " are on their way", nil
}

// found begins a cluster if all of its first members are here and blank, and this one
// is to do it: the one with the smallest id.
func (m *Members) found(ctx context.Context, found map[string]*Seen, silent []error, elapsed time.Duration) (why string, err error) {
	node, ids := m.cfg.Node, []string{m.cfg.Node.ID()}
	for _, id := range slices.Sorted(maps.Keys(found)) { // the same reason each time
		switch s := found[id]; {
		case s.ClusterId != "":
			return fmt.Sprintf("frontend %s is promised to cluster %s", s.by, s.ClusterId), nil
		case int(s.Expected) != m.cfg.Expected:
			return fmt.Sprintf("frontend %s expects %d frontends and this one %d: set frontends and frontends_expected alike", s.by, s.Expected, m.cfg.Expected), nil
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	switch {
	case len(silent) > 0:
		return "not all frontends answer" + listed(silent), nil // one of them may be a member
	case len(ids) != m.cfg.Expected:
		return fmt.Sprintf("%d frontends are here, and frontends_expected is %d", len(ids), m.cfg.Expected), nil
	case ids[0] != node.ID():
		return "frontend " + found[ids[0]].by + " is to found the cluster", nil
	case m.cfg.Heard != nil && elapsed < m.cfg.ListenFirst:
		return "it is listening for a cluster", nil
	}
	if m.cfg.Heard != nil && !m.cfg.NewCluster {
		if _, inUse := m.cfg.Heard(); inUse != "" {
			return fmt.Sprintf("nodes of cluster %s are here and none of its frontends: start one of those, or restore one. "+
				"If all are lost, dorisgo fe recover --cluster-id %[1]s lets you export the backends' rows; --new-cluster begins a cluster without their data", inUse), nil
		}
	}
	cluster := uuid.NewString()
	if err := node.Promise(cluster, node.ID()); err != nil {
		return meanwhile(err)
	}
	if err := m.claim(ctx, cluster, found); err != nil {
		return fmt.Sprintf("not all frontends agree to cluster %s: %v", cluster, err), node.Retract(cluster)
	}
	m.cfg.Logger.Info("this frontend founds a cluster", "cluster", cluster, "frontends", ids)
	return "it is founding cluster " + cluster, node.Found(ctx, ids)
}

// meanwhile is the outcome of a step that came too late: somebody else has had this
// frontend's promise since it began.
func meanwhile(err error) (why string, _ error) {
	if doriserr.Is(err, doriserr.Conflict) {
		return err.Error(), nil
	}
	return "", err
}

// claim has the others promise themselves to a cluster.
func (m *Members) claim(ctx context.Context, cluster string, others map[string]*Seen) error {
	g, ctx := errgroup.WithContext(ctx)
	for id, s := range others {
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, 2*pollTimeout)
			defer cancel()
			_, err := m.cfg.Dial(peer.Node{UUID: id, Addr: s.by}).Promise(ctx, &fepb.PromiseRequest{ClusterId: cluster, Founder: m.cfg.Node.ID()})
			if err != nil {
				return fmt.Errorf("frontend %s: %w", id, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// dialing matches the names of Go's operations in the error of a connection, which gRPC passes on only as text.
var dialing = regexp.MustCompile(`cannot dial "[^"]*": dial tcp \S+: (connect: )?`)

// listed is the reasons of silent seeds, for the end of a sentence.
func listed(silent []error) string {
	if len(silent) == 0 {
		return ""
	}
	var out []string
	for _, err := range silent {
		out = append(out, dialing.ReplaceAllString(err.Error(), ""))
	}
	slices.Sort(out)
	return ": " + strings.Join(out, "; ")
}
