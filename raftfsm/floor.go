package raftfsm

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Metadata below the floor (meta.MinLevel) is only replayed and replicated. A node that is elected on it starts
// no term of duties, answers no read and proposes nothing, until its owner calls RaiseToFloor
// (docs/internals/protocol/cluster.md#the-floor).

// MinLevel is this node's floor.
func (n *Node) MinLevel() uint32 { return n.cfg.MinLevel }

// BelowFloor reports whether the State is below the floor. So is a newer one until enough of its log is applied.
func (n *Node) BelowFloor() bool { return meta.Read(n, (*meta.State).FeatureLevel) < n.cfg.MinLevel }

// LeadsBelowFloor reports whether this node leads, has applied the whole log, and is still below the floor.
func (n *Node) LeadsBelowFloor() bool { return n.leadsBelowFloor.Load() }

// RaiseToFloor cannot be undone, and stops each member whose build has no floor. Errors are those of Propose.
func (n *Node) RaiseToFloor(ctx context.Context) error {
	if !n.LeadsBelowFloor() { // the rest of the log may raise the level, and must stay readable then
		return n.notLeader()
	}
	_, err := n.Propose(ctx, &meta.RaiseToFloor{Level: n.cfg.MinLevel})
	return err
}

// awaitFloor follows the barrier of a term, and ctx ends with that term.
func (n *Node) awaitFloor(ctx context.Context) error {
	defer n.leadsBelowFloor.Store(false)
	for {
		changed := n.CatalogChanged()
		if !n.BelowFloor() {
			return nil
		}
		n.leadsBelowFloor.Store(true)
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// checkFloor refuses all commands below the floor but those that lead to it. As with any NotLeader, callers ask again.
func (n *Node) checkFloor(level uint32, c meta.Command) error {
	switch c.(type) {
	case *meta.InitCluster, *meta.RaiseFeatureLevel, *meta.RaiseToFloor:
		return nil
	}
	if level < n.cfg.MinLevel {
		return doriserr.New(doriserr.NotLeader, "this frontend decides nothing below feature level %d", n.cfg.MinLevel)
	}
	return nil
}

// Migrated reports what SetMigrated has last recorded in this directory. It is false after the metadata went back.
func (n *Node) Migrated() bool {
	epoch := n.dir.identity().MigratedEpoch
	return epoch != 0 && epoch == n.who().MetaEpoch
}

// SetMigrated records whether all that early releases stored is in today's form.
func (n *Node) SetMigrated(done bool) error {
	var epoch uint64
	if done {
		epoch = n.who().MetaEpoch
	}
	return n.dir.change(func(id *identity) error {
		id.MigratedEpoch = epoch
		return nil
	})
}
