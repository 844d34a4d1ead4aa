package sim

import (
	"fmt"
	"slices"
	"time"

	"dorisgo/internal/retry"
)

// kind is what a node does in an event.
type kind string

const (
	walCreate  kind = "creates the WAL file"
	headerSync kind = "syncs the header of"
	walWrite   kind = "writes a frame to"
	walSync    kind = "syncs a frame of"
	walRemove  kind = "removes the WAL file"
	// storeWrite and storeSync are those of any other file of a backend.
	storeWrite kind = "writes to"
	storeSync  kind = "syncs"
	logAppend  kind = "appends to the raft log"
	// request is a write of the end that dialled, reply one of the other end. On a connection
	// for messages that is one call or answer, or several that left together.
	request kind = "sends a request of"
	reply   kind = "sends a reply of"
)

// event is something that a node does. As a pattern, its zero fields match anything.
type event struct {
	kind kind
	// node does it, and sends it to peer if it is a message.
	node, peer *node
	// name is a file's, or the service of a connection.
	name string
}

func (e event) matches(seen event) bool {
	return (e.kind == "" || e.kind == seen.kind) && (e.node == nil || e.node == seen.node) &&
		(e.peer == nil || e.peer == seen.peer) && (e.name == "" || e.name == seen.name)
}

func (e event) String() string {
	who := "a node"
	if e.node != nil {
		who = e.node.name
	}
	s := fmt.Sprintf("%s %s %s", who, e.kind, e.name)
	if e.peer != nil {
		s += " to " + e.peer.name
	}
	return s
}

// op is an event under way. An action that runs before it may change its course.
type op struct {
	event
	// err fails a file operation, which then has no effect, or resets a connection.
	err error
	// delay holds up a message, a WAL file's operation or an append to the raft log.
	delay time.Duration
	lost  bool
}

// lose loses a message. As with TCP, nothing that follows in its direction arrives either.
func (o *op) lose() { o.lost = true }

// trigger runs an action at an event, once unless it lasts.
type trigger struct {
	c       *cluster
	pattern event
	after   bool
	left    int
	lasts   bool
	// quiet keeps it out of the history.
	quiet bool
	// action runs in the node's goroutine, perhaps under its locks: it must not wait.
	action func(*op)
	fired  chan struct{}
	// event is the one that it fired at.
	event
}

// before runs an action before the n-th event from now on that matches.
func (c *cluster) before(n int, pattern event, action func(*op)) *trigger {
	return c.arm(&trigger{pattern: pattern, left: n, action: action})
}

// after runs an action when the n-th event is over, before the node continues.
func (c *cluster) after(n int, pattern event, action func(*op)) *trigger {
	return c.arm(&trigger{pattern: pattern, left: n, action: action, after: true})
}

// whenever runs an action before each event that matches, until it is disarmed or the cluster healed.
func (c *cluster) whenever(pattern event, action func(*op)) *trigger {
	return c.arm(&trigger{pattern: pattern, action: action, lasts: true})
}

func (c *cluster) arm(t *trigger) *trigger {
	t.c, t.fired = c, make(chan struct{})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.triggers = append(c.triggers, t)
	return t
}

// within reports whether the trigger has fired by then; if not, it never will.
func (t *trigger) within(d time.Duration) bool {
	select {
	case <-t.fired:
		return true
	case <-time.After(d):
	}
	if t.disarm() {
		return false
	}
	select {
	case <-t.fired: // its action was running
		return true
	case <-time.After(time.Second): // it was never armed
		return false
	}
}

// disarm reports whether the trigger was still armed.
func (t *trigger) disarm() bool {
	t.c.mu.Lock()
	defer t.c.mu.Unlock()
	i := slices.Index(t.c.triggers, t)
	if i >= 0 {
		t.c.triggers = slices.Delete(t.c.triggers, i, i+1)
	}
	return i >= 0
}

// wait returns the event at which the trigger fired, and fails the test if there is none.
func (t *trigger) wait() event {
	t.c.t.Helper()
	if !t.within(time.Minute) {
		t.c.t.Fatalf("it never happened that %s", t.pattern)
	}
	return t.event
}

// raise runs the actions that are due before or after an event of an incarnation.
func (l *incarnation) raise(o *op, after bool) {
	c := l.node.c
	var due []*trigger
	c.mu.Lock()
	c.triggers = slices.DeleteFunc(c.triggers, func(t *trigger) bool {
		if t.after != after || !t.pattern.matches(o.event) || l.over() {
			return false
		}
		if t.left--; t.left == 0 || t.lasts {
			due = append(due, t)
		}
		return t.left == 0
	})
	c.mu.Unlock()
	for _, t := range due {
		if !t.quiet {
			c.note("fault", "%s %s", map[bool]string{false: "before", true: "after"}[after], o.event)
		}
		t.action(o)
		if !t.lasts {
			t.event = o.event
			close(t.fired)
		}
	}
}

// perform is an operation on an incarnation's disk, with its events.
func (l *incarnation) perform(k kind, name string, takes time.Duration, f func() error) error {
	o := &op{event: event{kind: k, node: l.node, name: name}}
	l.raise(o, false)
	if k != storeWrite && k != storeSync {
		retry.Sleep(l.ctx, takes+o.delay)
	}
	l.awaitDisk(o.event)
	if o.err != nil {
		return o.err
	}
	if err := f(); err != nil {
		return err
	}
	l.raise(o, true)
	return nil
}
