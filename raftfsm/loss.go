package raftfsm

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// This file notices a log that has gone back by what the backends remember of it
// (docs/internals/protocol/cluster.md#noticing-older-metadata).

// RecoverCommand is the command line that lets a frontend continue with what is left in its directory.
func RecoverCommand(dir string, flags ...string) string {
	words := slices.Concat([]string{"dorisgo", "fe", "recover", "--accept-loss"}, flags, []string{"--set", "meta_dir=" + dir})
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// Lost returns the error that stops a frontend whose directory lacks metadata that it once had.
// flags are added to the command that the error names.
func (n *Node) Lost(reason string, flags ...string) error {
	if n.cfg.ConfFile != "" {
		flags = append(slices.Clip(flags), "--conf", n.cfg.ConfFile)
	}
	return fmt.Errorf("the metadata in %q is damaged or an older copy: %s. "+
		"If this cluster has other frontends and a majority of them works, move that directory away, and this frontend joins again. "+
		"Otherwise put back a newer copy of the directory, or continue with what is left: %s", n.cfg.Dir, reason, RecoverCommand(n.cfg.Dir, flags...))
}

// WentBack stops this node, because another one has seen metadata that this one lacks.
func (n *Node) WentBack(reason string, flags ...string) { n.fatal(n.Lost(reason, flags...)) }

// Mark names the last command that this node has applied. It is the zero Mark until there is one.
func (n *Node) Mark() logmark.Mark {
	n.fsm.mu.RLock()
	defer n.fsm.mu.RUnlock()
	return n.fsm.mark
}

// Lacks reports whether the log has lost a committed entry of its meta epoch. Only a leader that has passed
// its barrier knows. An entry that has been trimmed from the log is not lost.
func (n *Node) Lacks(m logmark.Mark) bool {
	epoch := meta.Read(n, (*meta.State).MetaEpoch)
	if m.MetaEpoch != epoch {
		return false
	}
	// Two recoveries from different copies may have begun epochs of the same number.
	if id := n.dir.identity(); m.Index > n.raft.LastIndex() || id.RecoveredEpoch == epoch && m.Index <= id.RecoveredIndex {
		return true
	}
	var e raft.Log
	if err := n.logs.GetLog(m.Index, &e); err != nil || e.AppendedAt.UnixNano() == m.WrittenNs {
		return false
	}
	// A follower that was sent a snapshot may keep uncommitted entries from before that snapshot.
	return m.Index > n.fsm.restored.Load() || len(n.Members()) == 1
}

// Confirm records that a backend has seen nothing that this node's metadata lacks.
func (n *Node) Confirm() { n.confirmedOnce.Do(func() { close(n.confirmed) }) }

// needsConfirmation is false for the commands that a leader needs before a backend can report.
func needsConfirmation(c meta.Command) bool {
	switch c.(type) {
	case *meta.InitCluster, *meta.RaiseFeatureLevel, *meta.RaiseToFloor, *meta.RegisterFrontend, *meta.SetBackendAlive, *meta.Tick:
		return false
	}
	return true
}

// isVouchedFor reports whether this node has founded its cluster, or has followed a confirmed leader since its start.
// Any other leader proves nothing: it may have stopped because all frontends are older copies.
func (n *Node) isVouchedFor() bool {
	if n.raft.LastContact().IsZero() {
		return n.BootEpoch() == 1
	}
	n.fsm.mu.RLock()
	defer n.fsm.mu.RUnlock()
	return n.fsm.confirmedAt.After(n.opened)
}

// awaitConfirmation waits until a command may be proposed. The wait ends at the latest when all backends count as
// dead: no tablet can be placed or written then, and each backend is compared before it counts as alive again.
func (n *Node) awaitConfirmation(ctx context.Context, c meta.Command) error {
	select {
	case <-n.confirmed:
		return nil
	default:
	}
	if !needsConfirmation(c) {
		return nil
	}
	if !n.cfg.AwaitBackend || n.isVouchedFor() {
		n.Confirm()
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, proposeBound)
	defer cancel()
	for {
		changed, alive := n.CatalogChanged(), false
		n.View(func(s *meta.State) { alive = len(s.LiveBackends()) > 0 })
		if !alive {
			return nil
		}
		select {
		case <-n.confirmed:
			return nil
		case <-changed:
		case <-n.ctx.Done():
			return n.leaderless()
		case <-ctx.Done():
			return doriserr.Wrap(doriserr.KindOf(ctx.Err()), errNoBackendYet, "%s was not proposed", meta.CommandName(c))
		}
	}
}

var errNoBackendYet = errors.New("this frontend has just started, and waits for the first heartbeat of a backend")
