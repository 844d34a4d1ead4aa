package raftfsm

import (
	"context"
	"time"

	"golang.org/x/sys/unix"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// minFree is the space in bytes that stays free on the log's disk, and no more
// than a twentieth of a small one: what raft itself writes has to fit, a
// snapshot too, which frees more than it takes.
const minFree = 256 << 20

// handOverInterval is the pause before a leader without space hands over again: the others
// may have none either.
const handOverInterval = time.Minute

// diskUsage is a file system's free and whole size in bytes.
func diskUsage(dir string) (free, total uint64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, err
	}
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize), nil
}

// watchSpace refuses proposals while the disk has too little space, so that the
// log store does not meet a full one, and hands leadership to a member that may have
// more.
func (n *Node) watchSpace() {
	if n.cfg.InMemory {
		return
	}
	for range retry.NowAndEvery(n.ctx, time.Second) {
		n.checkSpace()
	}
}

// LowOnSpace is the error with which proposals are refused for lack of space, nil while they are not.
func (n *Node) LowOnSpace() error {
	if low := n.lowOn.Load(); low != nil {
		return *low
	}
	return nil
}

func (n *Node) checkSpace() {
	free, total, err := n.cfg.diskUsage(n.cfg.Dir)
	if err != nil {
		return // a disk that cannot tell is watched by its writes alone
	}
	floor := min(minFree, total/20)
	if free >= floor {
		if n.lowOn.Swap(nil) != nil {
			n.cfg.Logger.Info("the disk of meta_dir has space again", "free_mb", free>>20)
		}
		return
	}
	// Surely not in the log, and no answer to a question of the log: callers ask again.
	low := error(doriserr.New(doriserr.NotAdmitted,
		"the disk of this frontend's meta_dir %s has %d MB free, and %d MB must stay free: free disk space, then try again", n.cfg.Dir, free>>20, floor>>20))
	if n.IsLeader() && time.Since(n.gaveUp) > handOverInterval {
		n.gaveUp = time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), handOverTime)
		defer cancel()
		if err := n.HandOver(ctx); err != nil {
			n.cfg.Logger.Warn("cannot hand leadership to another frontend", "err", err)
		}
	}
	if n.lowOn.Swap(&low) == nil {
		n.cfg.Logger.Error("metadata changes are refused until disk space is freed", "err", low)
	}
}
