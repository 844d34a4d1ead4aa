package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

// kind is a sort of fault.
type kind struct {
	name string
	// least and most are how long one lasts.
	least, most time.Duration
	// do inflicts it on a node, and on its link to another one if link is set.
	do   func(c *cluster, ctx context.Context, n, other *node) (undo, error)
	link bool
	// all is a fault of all nodes.
	all bool
	// network is a fault that others of the network may disturb.
	network bool
}

// The faults. A node that is away for more than five seconds counts as dead.
var (
	kill    = kind{name: "kill", most: 8 * time.Second, do: (*cluster).kill}
	stop    = kind{name: "stop", most: 8 * time.Second, do: (*cluster).stop}
	pause   = kind{name: "pause", least: 8 * time.Second, most: 12 * time.Second, do: (*cluster).pause}
	cut     = kind{name: "cut", least: 5 * time.Second, most: 10 * time.Second, do: (*cluster).cut, network: true}
	power   = kind{name: "power off", most: 10 * time.Second, do: (*cluster).powerOff, network: true}
	apart   = kind{name: "cut from all nodes", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).apart, network: true}
	mute    = kind{name: "mute", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).mute, network: true}
	deaf    = kind{name: "deaf", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).deaf, network: true}
	noLink  = kind{name: "cut link of", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).cutLink, link: true, network: true}
	halfCut = kind{name: "cut link one way of", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).cutHalf, link: true, network: true}
	slow    = kind{name: "slow link of", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).slow, link: true, network: true}
	lossy   = kind{name: "lossy link of", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).lossy, link: true, network: true}
	full    = kind{name: "fill the disk of", least: 3 * time.Second, most: 10 * time.Second, do: (*cluster).fill}

	// These are of the whole cluster.
	move = kind{name: "exchange all addresses", do: (*cluster).move, network: true, all: true}
	roll = kind{name: "restart all nodes in turn", do: (*cluster).roll, all: true}
	wipe = kind{name: "lose the disk of", most: 5 * time.Second, do: (*cluster).wipe}
	// destroy is for a BE what wipe is for an FE.
	destroy = kind{name: "destroy", most: 2 * time.Second, do: (*cluster).destroy}
	// balance has replicas move to a BE that was stopped, beside loads that must not notice.
	balance = kind{name: "balance", most: time.Second, do: (*cluster).balance}

	kinds = []*kind{&kill, &stop, &pause, &cut, &power, &apart, &mute, &deaf, &noLink, &halfCut, &slow, &lossy, &full, &move, &roll, &wipe, &destroy, &balance}
)

// hold is how long a fault lasts.
func (k *kind) hold(r *rand.Rand) time.Duration {
	return k.least + time.Duration(r.Int64N(int64(k.most-k.least)+1))
}

func (c *cluster) restart(n *node) undo {
	return func(ctx context.Context) error {
		_, err := c.cli.ContainerStart(ctx, n.id, client.ContainerStartOptions{})
		return err
	}
}

// signal sends a signal to the node's process.
func (c *cluster) signal(ctx context.Context, n *node, name string) error {
	_, err := c.cli.ContainerKill(ctx, n.id, client.ContainerKillOptions{Signal: name})
	return err
}

// kill ends the process at once.
func (c *cluster) kill(ctx context.Context, n, _ *node) (undo, error) {
	return c.restart(n), c.signal(ctx, n, "SIGKILL")
}

// pause suspends all threads. Docker's own pause gives up on a busy process
// when the machine is busy too.
func (c *cluster) pause(ctx context.Context, n, _ *node) (undo, error) {
	return func(ctx context.Context) error { return c.signal(ctx, n, "SIGCONT") }, c.signal(ctx, n, "SIGSTOP")
}

// cut takes a node from the network, so that clients do not reach it either.
func (c *cluster) cut(ctx context.Context, n, _ *node) (undo, error) {
	_, err := c.cli.NetworkDisconnect(ctx, c.net, client.NetworkDisconnectOptions{Container: n.side})
	return func(ctx context.Context) error {
		_, err := c.cli.NetworkConnect(ctx, c.net, client.NetworkConnectOptions{Container: n.side, EndpointConfig: endpoint(n.name, *n.ip.Load())})
		return err
	}, err
}

// powerOff ends a node whose connections nobody closes.
func (c *cluster) powerOff(ctx context.Context, n, _ *node) (undo, error) {
	connect, err := c.cut(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	start, err := c.kill(ctx, n, nil)
	return all(connect, start), err
}

// all undoes several things in order.
func all(undos ...undo) undo {
	return func(ctx context.Context) (err error) {
		for _, u := range undos {
			err = errors.Join(err, u(ctx))
		}
		return err
	}
}

// lose loses what a node sends to others.
func (c *cluster) lose(ctx context.Context, from *node, to ...*node) (undo, error) {
	args := []string{"cut"}
	for _, n := range to {
		args = append(args, n.ip.Load().String())
	}
	return c.sidecar(ctx, from.side, args...)
}

// others are all nodes but one.
func (c *cluster) others(n *node) (out []*node) {
	for _, o := range c.nodes() {
		if o != n {
			out = append(out, o)
		}
	}
	return out
}

// mute loses what a node sends to the others.
func (c *cluster) mute(ctx context.Context, n, _ *node) (undo, error) {
	return c.lose(ctx, n, c.others(n)...)
}

// deaf loses what the others send to a node.
func (c *cluster) deaf(ctx context.Context, n, _ *node) (undo, error) {
	var undos []undo
	for _, o := range c.others(n) {
		u, err := c.lose(ctx, o, n)
		if err != nil {
			return nil, err
		}
		undos = append(undos, u)
	}
	return all(undos...), nil
}

// apart cuts a node from the others; clients reach it.
func (c *cluster) apart(ctx context.Context, n, _ *node) (undo, error) {
	u1, err := c.mute(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	u2, err := c.deaf(ctx, n, nil)
	return all(u1, u2), err
}

func (c *cluster) cutHalf(ctx context.Context, n, other *node) (undo, error) {
	return c.lose(ctx, n, other)
}

func (c *cluster) cutLink(ctx context.Context, n, other *node) (undo, error) {
	u1, err := c.lose(ctx, n, other)
	if err != nil {
		return nil, err
	}
	u2, err := c.lose(ctx, other, n)
	return all(u1, u2), err
}

func (c *cluster) slow(ctx context.Context, n, other *node) (undo, error) {
	return c.relayed(ctx, n, other, 200*time.Millisecond, 0)
}

func (c *cluster) lossy(ctx context.Context, n, other *node) (undo, error) {
	return c.relayed(ctx, n, other, time.Millisecond, 0.1)
}

// relayed sends what a node sends to another one through the relay.
func (c *cluster) relayed(ctx context.Context, from, to *node, delay time.Duration, loss float64) (undo, error) {
	mac, err := c.mac(ctx, to.side)
	if err != nil {
		return nil, err
	}
	relay, err := c.mac(ctx, c.relay)
	if err != nil {
		return nil, err
	}
	end, err := c.sidecar(ctx, c.relay, "relay", from.ip.Load().String(), to.ip.Load().String(), mac, delay.String(), fmt.Sprint(loss))
	if err != nil {
		return nil, err
	}
	back, err := c.sidecar(ctx, from.side, "via", relay, to.ip.Load().String())
	return all(back, end), err
}

// mac is the address of a container in the nodes' network.
func (c *cluster) mac(ctx context.Context, id string) (string, error) {
	res, err := c.cli.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return "", err
	}
	for _, e := range res.Container.NetworkSettings.Networks {
		return e.MacAddress.String(), nil
	}
	return "", errors.New("the container has no network")
}

// left is what a full disk still has.
const left = 1 << 20

// fill leaves almost nothing of a node's disk.
func (c *cluster) fill(ctx context.Context, n, _ *node) (undo, error) {
	return c.sidecar(ctx, n.side, "fill", "/data/filler", strconv.Itoa(left))
}

// nothing undoes what is over.
func nothing(context.Context) error { return nil }

// move stops all nodes and gives each the address of another one.
func (c *cluster) move(ctx context.Context, _, _ *node) (undo, error) {
	nodes := c.nodes()
	var starts []undo
	for _, n := range nodes {
		start, err := c.kill(ctx, n, nil)
		if err != nil {
			return nil, err
		}
		starts = append(starts, start)
		if _, err := c.cli.NetworkDisconnect(ctx, c.net, client.NetworkDisconnectOptions{Container: n.side}); err != nil {
			return nil, err
		}
	}
	first := nodes[0].ip.Load()
	for i, n := range nodes {
		next := first
		if i+1 < len(nodes) {
			next = nodes[i+1].ip.Load()
		}
		n.ip.Store(next)
		if _, err := c.cli.NetworkConnect(ctx, c.net, client.NetworkConnectOptions{Container: n.side, EndpointConfig: endpoint(n.name, *next)}); err != nil {
			return nil, err
		}
	}
	return all(starts...), nil
}

// roll restarts one node after the other.
func (c *cluster) roll(ctx context.Context, _, _ *node) (undo, error) {
	for _, n := range c.nodes() {
		if err := c.renew(ctx, n, n.id); err != nil {
			return nil, err
		}
	}
	return nothing, nil
}

// wipe ends an FE and removes its directory: it comes back as a new one.
func (c *cluster) wipe(ctx context.Context, n, _ *node) (undo, error) {
	start, err := c.kill(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	wiped, err := c.sidecar(ctx, n.side, "wipe", "/data/meta")
	return all(wiped, start), err
}

// stop ends a node gracefully; its exit code must be 0.
func (c *cluster) stop(ctx context.Context, n, _ *node) (undo, error) {
	seconds := 60 // above the node's own limit
	if _, err := c.cli.ContainerStop(ctx, n.id, client.ContainerStopOptions{Timeout: &seconds}); err != nil {
		return nil, err
	}
	res, err := c.cli.ContainerInspect(ctx, n.id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, err
	}
	state := res.Container.State
	if state.ExitCode == 0 {
		return c.restart(n), nil
	}
	b, err := c.logs(ctx, n.id)
	if err == nil && state.ExitCode == unstarted && !spokeSince(b, state.StartedAt) {
		return c.restart(n), nil
	}
	return nil, fmt.Errorf("exit code %d after SIGTERM:\n%s", state.ExitCode, lastLines(b, 20))
}

// unstarted is the exit code of a Go program that is a container's first process
// and gets SIGTERM before main runs, as a node that was started a moment ago may.
const unstarted = 2

// spokeSince reports whether a log with timestamps has a line of that time or
// later; true if that cannot be told.
func spokeSince(log []byte, start string) bool {
	from, err := time.Parse(time.RFC3339Nano, start)
	if err != nil {
		return true
	}
	if len(log) == 0 {
		return false // a new container, as after an upgrade
	}
	stamp, _, _ := strings.Cut(lastLines(log, 1), " ")
	last, err := time.Parse(time.RFC3339Nano, strings.TrimSpace(stamp))
	return err != nil || !last.Before(from)
}

func TestSpokeSince(t *testing.T) {
	log := []byte("2026-11-30T17:35:20.574214748Z time=a\n2026-11-30T17:35:22.575219902Z time=b msg=\"publish is tried again\"\n")
	for start, want := range map[string]bool{
		"2026-11-30T17:35:22.6Z": false, "2026-11-30T17:35:22.575219902Z": true, "2026-11-30T17:35:21Z": true, "": true,
	} {
		if got := spokeSince(log, start); got != want {
			t.Errorf("since %q: %v, want %v", start, got, want)
		}
	}
	if spokeSince(nil, "2026-11-30T17:35:21Z") {
		t.Error("an empty log has a line")
	}
}

// TestLinks looks whether links break as they should, and only those.
func TestLinks(t *testing.T) {
	c := newCluster(newDocker(t, time.Minute))
	for i := range 3 {
		c.bes = append(c.bes, c.beside(fmt.Sprintf("be-%d", i+1), ""))
	}
	a, b, other := c.bes[0], c.bes[1], c.bes[2]
	// ping is how long a connection from one to another takes, or an error.
	ping := func(from, to *node) (time.Duration, error) {
		start := time.Now()
		end, err := c.sidecar(c.ctx, from.side, "ping", to.ip.Load().String())
		took := time.Since(start)
		if err == nil {
			err = end(c.ctx)
		}
		return took, err
	}
	for _, f := range []struct {
		*kind
		lost bool
		// least is how long a connection takes: two messages and their answers.
		least time.Duration
	}{{&noLink, true, 0}, {&apart, true, 0}, {&slow, false, 400 * time.Millisecond}, {&lossy, false, 0}} {
		back, err := f.do(c, c.ctx, a, b)
		if err != nil {
			t.Fatalf("%s: %s", f.name, err)
		}
		if took, err := ping(a, b); (err != nil) != f.lost && f.kind != &lossy || took < f.least {
			t.Errorf("%s: %v after %s", f.name, err, took)
		}
		if _, err := ping(b, other); err != nil {
			t.Errorf("%s, between others: %s", f.name, err)
		}
		if err := back(c.ctx); err != nil {
			t.Errorf("undo %s: %s", f.name, err)
		}
		if _, err := ping(a, b); err != nil {
			t.Errorf("after %s: %s", f.name, err)
		}
	}
}
