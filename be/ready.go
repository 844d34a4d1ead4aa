package be

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// catchUpTime is how long at most a backend is not ready because its replicas or WALs are
// behind: what cannot be repaired must not keep the rest from clients.
const catchUpTime = 10 * time.Minute

// unreadyAfter is how long a backend stays ready without a leader. It outlasts an election.
const unreadyAfter = 10 * time.Second

// catchUp is what a backend has to do at its start before the next one may be restarted.
type catchUp struct {
	since time.Time
	// to are the versions that were visible when the leader answered the first heartbeat.
	to   atomic.Pointer[map[int64]int64]
	done atomic.Bool
}

// ready is nil if clients should come here.
func (n *Node) ready() error {
	if n.inflight.Closed() {
		return errors.New("this backend is stopping")
	}
	if at := n.answered.Load(); at != nil && time.Since(*at) >= n.cfg.Heartbeat+unreadyAfter {
		return fmt.Errorf("the leader has answered no heartbeat of this backend for %s", time.Since(*at).Truncate(time.Second))
	}
	if n.broken(n.ID) {
		return errors.New("a disk of this backend hangs, or its links fail: see `dorisgo cluster status`")
	}
	if n.catchUp.done.Load() {
		return nil
	}
	err := n.behind()
	if err != nil && time.Since(n.catchUp.since) < catchUpTime {
		return err
	}
	if !n.catchUp.done.Swap(true) && err != nil {
		n.log.Warn("this backend counts as ready although it has not caught up", "err", err)
	}
	return nil
}

// behind says what is missing here of what was there before this incarnation.
func (n *Node) behind() error {
	tables, known := n.Groups.Recovering()
	to := n.catchUp.to.Load()
	switch {
	case !known:
		return errors.New("this backend is looking through its write-ahead logs")
	case tables > 0:
		return fmt.Errorf("this backend is committing what is left in its write-ahead logs: %d tables to go", tables)
	case to == nil:
		return errors.New("this backend is waiting for the leader")
	}
	replicas := 0
	for _, r := range n.Engine.Replicas() {
		if r.Hole > 0 || r.Through < (*to)[r.PartitionID] {
			replicas++
		}
	}
	if replicas > 0 {
		return fmt.Errorf("this backend is copying what it missed: %d replicas to go", replicas)
	}
	return nil
}
