package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// refusalTime is how long an older build may take until it ends.
const refusalTime = time.Minute

// upgraded reports whether a node runs the newer build.
func (n *node) upgraded() bool { return n.id != n.builds[0] }

// settled says whether all nodes and replicas are healthy.
func (c *cluster) settled(ctx context.Context) error {
	return errors.Join(c.healthy(ctx), c.replicasHealthy(ctx))
}

// renew restarts a node gracefully, from a container that may have another build, once the
// cluster is healthy.
func (c *cluster) renew(ctx context.Context, n *node, id string) error {
	if err := inTime(ctx, recoverTime, c.settled); err != nil {
		return fmt.Errorf("before the restart of %s: %w", n.name, err)
	}
	start, err := c.stop(ctx, n, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", n.name, err)
	}
	n.id = id
	return start(ctx)
}

// upgrade gives all nodes the newer build under load, with faults and a survey
// while the nodes have two builds. Then the cluster uses what only the newer one
// knows, and refuses the older one.
func (c *cluster) upgrade(w *workload, r *rand.Rand, faults func()) {
	c.tb.Helper()
	level, err := c.level(c.ctx, c.fes[0])
	if err != nil {
		c.tb.Fatal(err)
	}
	s := c.newSurvey()
	c.upgradeFrontendFirst(r.IntN(2) == 0)
	s.ask()
	for range r.IntN(len(c.nodes()) - 1) {
		c.upgradeNext(s)
	}
	faults()
	back := pick(r, slices.DeleteFunc(c.nodes(), func(n *node) bool { return !n.upgraded() })...)
	c.note("%s goes back to the older build", back.name)
	c.must(c.renew(c.ctx, back, back.builds[0]))
	for !c.upgradeNext(s) {
	}
	s.end()
	took := c.await(startTime, "a higher feature level", func(ctx context.Context) error {
		for _, fe := range c.fes {
			if now, err := c.level(ctx, fe); err != nil || now <= level {
				return errors.Join(fmt.Errorf("%s is at level %d, as before", fe.name, now), err)
			}
		}
		return nil
	})
	c.note("the cluster uses what the newer build knows after %s", took.Round(time.Millisecond))
	c.recovered(w)
	for _, n := range []*node{pick(r, c.fes...), pick(r, c.bes...)} {
		c.note("%s tries the older build", n.name)
		if err := c.refused(c.ctx, n); err != nil {
			c.must(fmt.Errorf("%s with the older build: %w", n.name, err))
		}
	}
	c.recovered(w)
}

// upgradeFrontendFirst gives a follower the newer build before any backend has it, as Helm may, and
// may have it lead.
func (c *cluster) upgradeFrontendFirst(lead bool) {
	c.tb.Helper()
	leader, err := c.leader(c.ctx)
	c.must(err)
	fe := c.fes[(slices.Index(c.fes, leader)+1)%len(c.fes)]
	c.note("upgrade %s", fe.name)
	c.must(c.renew(c.ctx, fe, fe.builds[1]))
	if !lead {
		return
	}
	c.note("%s is to lead", fe.name)
	db := c.open(anyFE, "", nil)
	defer db.Close()
	c.await(recoverTime, "the transfer of leadership", func(ctx context.Context) error {
		_, err := db.ExecContext(ctx, fmt.Sprintf(`ALTER SYSTEM TRANSFER MASTER TO "%s:9010"`, fe.name))
		return err
	})
}

// upgradeNext gives one node more the newer build, backends first and the leader
// last, and reports whether it was the last one. The survey follows each backend.
func (c *cluster) upgradeNext(s *survey) bool {
	c.tb.Helper()
	leader, err := c.leader(c.ctx)
	c.must(err)
	followers := slices.DeleteFunc(slices.Clone(c.fes), func(n *node) bool { return n == leader })
	left := slices.DeleteFunc(slices.Concat(c.bes, followers, []*node{leader}), (*node).upgraded)
	c.note("upgrade %s", left[0].name)
	c.must(c.renew(c.ctx, left[0], left[0].builds[1]))
	if slices.Contains(c.bes, left[0]) {
		s.ask()
	}
	return len(left) == 1
}

// tooNew is how a build refuses a higher feature level, or the newer format of a directory.
var tooNew = regexp.MustCompile(`start a newer (one|build)|this build reads formats up to`)

// refused starts a node with the older build, which has to end by itself and to say why,
// and then with the newer one again.
func (c *cluster) refused(ctx context.Context, n *node) error {
	newer, older := n.id, n.builds[0]
	if err := c.renew(ctx, n, older); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, refusalTime)
	defer cancel()
	var code int64
	wait := c.cli.ContainerWait(ctx, older, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	select {
	case end := <-wait.Result:
		code = end.StatusCode
	case err := <-wait.Error:
		return fmt.Errorf("it continues: %w", err)
	}
	log, err := c.logs(ctx, older)
	if err != nil {
		return err
	}
	if last := lastLines(log, 5); code == 0 || !tooNew.MatchString(last) {
		return fmt.Errorf("it ended with code %d:\n%s", code, last)
	}
	n.id = newer
	return c.restart(n)(ctx)
}

// level is the cluster's feature level as a frontend knows it.
func (c *cluster) level(ctx context.Context, fe *node) (int, error) {
	return c.metric(ctx, fe, "dorisgo_fe_feature_level")
}
