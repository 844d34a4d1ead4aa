package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/client"
	"dorisgo/internal/retry"
)

// Options are what a demo is run with.
type Options struct {
	// PortOffset is added to every port.
	PortOffset int
	// Dir keeps the nodes' files. If it is empty, they go into a temporary directory.
	Dir string
	// Command is what the user types to run dorisgo.
	Command string
	In      io.Reader
	Out     io.Writer
	// Width returns the number of the terminal's columns. It is nil without a terminal.
	Width func() int
}

type demo struct {
	offset  int
	program string
	dir     *workDir
	screen  *screen
	load    *load
	mode    atomic.Pointer[string]
	// frontends never changes. nodes begins with them, and belongs to the goroutine of the commands.
	frontends, nodes []*node
	// entry is the frontend whose addresses the user was given.
	entry      *node
	background sync.WaitGroup
}

// Run runs a demo until ctx ends or the user quits. Then no node is left.
func Run(ctx context.Context, o Options) (err error) {
	d := &demo{offset: o.PortOffset, program: o.Command, screen: &screen{out: o.Out, width: o.Width}, load: &load{last: map[int64]int64{}}}
	d.mode.Store(new("async"))
	for _, role := range []string{"fe", "be"} {
		for i := 1; i <= 3; i++ {
			n := d.newNode(role, i)
			if err := n.checkPorts(ctx); err != nil {
				return err
			}
			d.nodes = append(d.nodes, n)
		}
	}
	d.frontends = d.nodes[:3]
	if d.dir, err = openWorkDir(o.Dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		err = errors.Join(err, d.stop())
	}()
	if err := d.begin(ctx); err != nil && ctx.Err() == nil {
		return err
	}
	d.background.Go(func() { d.watchCluster(ctx) })
	d.background.Go(func() { d.watchFigures(ctx) })
	d.background.Go(func() {
		d.load.run(ctx, d.session().frontends)
		if ctx.Err() == nil {
			d.screen.say("The devices have sent their %d rows. The cluster keeps running.", maxRows)
		}
	})
	d.obey(ctx, readLines(ctx, o.In))
	return nil
}

func (d *demo) begin(ctx context.Context) error {
	d.screen.say("Starting three frontends and three backends...")
	for _, n := range d.nodes {
		if err := n.start(ctx, d.dir); err != nil {
			return err
		}
	}
	for _, n := range d.nodes {
		if err := n.process.Await(ctx, startTime); err != nil {
			return fmt.Errorf("%s %w", n.name, err)
		}
	}
	var leader *node
	err := d.persist(ctx, startTime, func(ctx context.Context, s *session) (err error) {
		for _, stmt := range []string{"CREATE DATABASE IF NOT EXISTS demo", createTable} {
			if _, err := s.Run(ctx, stmt); err != nil {
				return err
			}
		}
		leader, err = d.leader(ctx, s)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot create the table demo.readings: %w", err)
	}
	// The page should outlive the first thing that a user kills.
	d.entry = d.frontends[slices.IndexFunc(d.frontends, func(n *node) bool { return n != leader })]
	d.screen.say("\n%d devices are writing to the table demo.readings, one row in each INSERT.\n\n%s\n\n%s\n", devices, d.howToConnect(), Help)
	return nil
}

func (d *demo) howToConnect() string {
	n := d.entry
	return fmt.Sprintf("  Web  http://%s:%d/ (%s; user root, no password)\n  SQL  %s sql -P %d, or mariadb -h %[1]s -P %[5]d -u root",
		host, n.ports["http_port"], n.name, d.program, n.ports["query_port"])
}

func (d *demo) stop() error {
	d.background.Wait()
	for _, n := range d.nodes {
		n.kill()
	}
	if err := d.dir.close(); err != nil {
		return fmt.Errorf("cannot remove %s: %w", d.dir.path, err)
	}
	if d.dir.cleaner == nil {
		d.screen.say("The nodes have stopped. Their data and logs are in %s.", d.dir.path)
	} else {
		d.screen.say("The nodes have stopped, and their data is removed.")
	}
	return nil
}

func (d *demo) session() *session {
	s := &session{}
	for _, n := range d.frontends {
		s.frontends = append(s.frontends, client.Address{Host: host, Port: n.ports["query_port"], User: "root", WantsOutage: true})
	}
	return s
}

// errNoAnswer stands for a question that the cluster has left unanswered until its time was up.
var errNoAnswer = errors.New("the cluster does not answer: start the nodes that are down")

// persist repeats try until it succeeds. After limit, it returns the last error that says more than that the time is up.
func (d *demo) persist(ctx context.Context, limit time.Duration, try func(context.Context, *session) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s := d.session()
	defer s.close()
	last := errNoAnswer
	for {
		err := try(ctx, s)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil {
			last = err
		}
		if !retry.Sleep(ctx, period) {
			return last
		}
	}
}

// readLines closes its channel at the end of the input. A read cannot be interrupted, so it may last as long as the process.
func readLines(ctx context.Context, in io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for s := bufio.NewScanner(in); s.Scan(); {
			select {
			case lines <- s.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	return lines
}
