package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"dorisgo/client/admin"
)

// Help lists the commands.
const Help = `  kill NODE...   kill nodes, as in a crash: fe1, be2, leader
  start [NODE]   start a node again, or all that are down
  add            add a backend
  mode MODE      switch the mode of group commit: async, sync or off
  check          check that each acknowledged row is stored exactly once
  status         show the nodes, the tablets and any problems
  quit           stop the cluster (or press Ctrl-C)`

const (
	maxBackends = 6
	// checkTime is how long check waits for acknowledged rows, which a witness may still have to commit.
	checkTime = 30 * time.Second
)

// obey runs commands until the user quits. Without a terminal, the end of the input does not end the demo.
func (d *demo) obey(ctx context.Context, lines <-chan string) {
	defer d.screen.leavePrompt(false)
	for ctx.Err() == nil {
		d.screen.showPrompt()
		select {
		case <-ctx.Done():
		case line, ok := <-lines:
			if !ok && d.screen.width != nil {
				return
			}
			if !ok {
				lines = nil
			}
			d.screen.leavePrompt(true)
			words := strings.Fields(strings.ToLower(line))
			if len(words) == 0 {
				continue
			}
			if words[0] == "quit" || words[0] == "exit" {
				return
			}
			if err := d.command(ctx, words[0], words[1:]); err != nil && ctx.Err() == nil {
				d.screen.say("error: %s", err)
			}
		}
	}
}

func (d *demo) command(ctx context.Context, name string, args []string) error {
	switch name {
	case "kill":
		return d.kill(ctx, args)
	case "start", "restart":
		return d.start(ctx, args, name == "restart")
	case "add":
		return d.add(ctx)
	case "mode":
		return d.setMode(ctx, strings.TrimSuffix(strings.Join(args, " "), "_mode"))
	case "check":
		return d.check(ctx)
	case "status":
		return d.status(ctx)
	case "help":
		d.screen.say("%s", Help)
		return nil
	}
	return fmt.Errorf("there is no command %.30q. These are the commands:\n%s", name, Help)
}

func (d *demo) frontendAt(address string) *node {
	if i := slices.IndexFunc(d.frontends, func(n *node) bool { return n.address == address }); i >= 0 {
		return d.frontends[i]
	}
	return nil
}

func (d *demo) leader(ctx context.Context, s *session) (*node, error) {
	all, err := admin.Frontends(ctx, s)
	if err != nil {
		return nil, err
	}
	for _, f := range all {
		if n := d.frontendAt(f.Address); f.Leads && n != nil && n.runs() {
			return n, nil
		}
	}
	return nil, errors.New("no frontend is the leader: start the nodes that are down")
}

// withLeader is persist, but does not wait for a leader that too few frontends could elect.
func (d *demo) withLeader(ctx context.Context, limit time.Duration, try func(context.Context, *session) error) error {
	var down []string
	for _, n := range d.frontends {
		if !n.runs() {
			down = append(down, n.name)
		}
	}
	if len(down) > len(d.frontends)/2 {
		return fmt.Errorf("the cluster has no leader, since most frontends are down (%s): type start", strings.Join(down, ", "))
	}
	return d.persist(ctx, limit, try)
}

// find returns the nodes of all names, or none.
func (d *demo) find(ctx context.Context, names []string) (found []*node, err error) {
	var known []string
	for _, n := range d.nodes {
		known = append(known, n.name)
	}
	for _, name := range names {
		var n *node
		switch i := slices.Index(known, name); {
		case i >= 0:
			n = d.nodes[i]
		case name == "leader":
			err = d.withLeader(ctx, askTime, func(ctx context.Context, s *session) (err error) {
				n, err = d.leader(ctx, s)
				return err
			})
		default:
			err = fmt.Errorf("there is no node %.30q: name %s or leader", name, strings.Join(known, ", "))
		}
		if err != nil {
			return nil, err
		}
		found = append(found, n)
	}
	return found, nil
}

func (d *demo) kill(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return errors.New("name a node, as in: kill leader be1")
	}
	nodes, err := d.find(ctx, names)
	lostPage := false
	for _, n := range nodes {
		if !n.runs() {
			d.screen.say("%s is down already.", n.name)
			continue
		}
		n.kill()
		d.screen.say("Killed %s (%s).", n.name, n.address)
		lostPage = lostPage || n == d.entry
	}
	if i := slices.IndexFunc(d.frontends, (*node).runs); lostPage && i >= 0 {
		d.entry = d.frontends[i]
		d.screen.say("That frontend served the page. Use this one now:\n%s", d.howToConnect())
	}
	return err
}

func (d *demo) start(ctx context.Context, names []string, restart bool) error {
	nodes, err := d.find(ctx, names)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		nodes = slices.DeleteFunc(slices.Clone(d.nodes), (*node).runs)
	}
	if len(nodes) == 0 {
		d.screen.say("All nodes are running.")
	}
	for _, n := range nodes {
		if restart {
			n.kill()
		}
		if n.runs() {
			d.screen.say("%s is running already.", n.name)
		} else if err := d.startNode(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// startNode does not hold up the next command, which may start the frontend that this node waits for.
func (d *demo) startNode(ctx context.Context, n *node) error {
	if err := n.start(ctx, d.dir); err != nil {
		return err
	}
	d.screen.say("Starting %s (%s)...", n.name, n.address)
	p := n.process
	d.background.Go(func() {
		if err := p.Await(ctx, startTime); err == nil {
			d.screen.say("%s is ready.", n.name)
		} else if ctx.Err() == nil {
			d.screen.say("%s %s", n.name, err)
		}
	})
	return nil
}

func (d *demo) add(ctx context.Context) error {
	backends := len(d.nodes) - len(d.frontends)
	if backends == maxBackends {
		return fmt.Errorf("the demo runs at most %d backends", maxBackends)
	}
	n := d.newNode("be", backends+1)
	if err := d.startNode(ctx, n); err != nil {
		return err
	}
	d.nodes = append(d.nodes, n)
	return nil
}

var modes = map[string]string{
	"async": "an INSERT returns once its row is in the WAL of two backends",
	"sync":  "an INSERT returns once its group is committed",
	"off":   "each INSERT is a transaction of its own",
}

func (d *demo) setMode(ctx context.Context, mode string) error {
	if modes[mode] == "" {
		return errors.New("name a mode: async, sync or off")
	}
	err := d.withLeader(ctx, askTime, func(ctx context.Context, s *session) error {
		_, err := s.Run(ctx, `ALTER TABLE demo.readings SET ("group_commit_mode" = "`+mode+`_mode")`)
		return err
	})
	if err != nil {
		return err
	}
	d.mode.Store(&mode)
	d.screen.say("The table is in %s_mode: %s.", mode, modes[mode])
	return nil
}

func (d *demo) check(ctx context.Context) error {
	total, byDevice := d.load.acknowledged()
	var repeated int64
	var invisible atomic.Int64
	notice := d.explainWait(&invisible)
	err := d.withLeader(ctx, checkTime, func(ctx context.Context, s *session) (err error) {
		var missing int64
		missing, repeated, err = compare(ctx, s, byDevice)
		invisible.Store(missing)
		if missing > 0 {
			return fmt.Errorf("%d of %d acknowledged rows are not visible after %s: start the nodes that are down, and check again", missing, total, checkTime)
		}
		return err
	})
	notice.Stop()
	if repeated > 0 {
		return fmt.Errorf("the table has %d duplicates of acknowledged rows", repeated)
	}
	if err == nil {
		d.screen.say("Each of the %d acknowledged rows is stored exactly once.", total)
	}
	return err
}

// explainWait says what a check waits for, unless the timer is stopped within a second. Most checks take less.
func (d *demo) explainWait(invisible *atomic.Int64) *time.Timer {
	return time.AfterFunc(time.Second, func() {
		what := "the cluster to answer"
		if n := invisible.Load(); n > 0 {
			what = fmt.Sprintf("%d of the acknowledged rows to become visible", n)
		}
		d.screen.say("Waiting up to %s for %s...", checkTime, what)
	})
}

func (d *demo) status(ctx context.Context) error {
	if !slices.ContainsFunc(d.frontends, (*node).runs) {
		return errors.New("all frontends are down: type start")
	}
	return d.persist(ctx, askTime, func(ctx context.Context, s *session) error {
		var text strings.Builder
		status, err := admin.Look(ctx, s)
		if outage := admin.OutageOf(err); outage != nil {
			outage.WriteText(&text)
		} else if err == nil {
			status.WriteText(&text)
		} else {
			return err
		}
		d.screen.say("%s", strings.TrimSpace(text.String()))
		return nil
	})
}
