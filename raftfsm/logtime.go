package raftfsm

import (
	"time"

	"github.com/hashicorp/raft"
)

// LoggedBefore is what the leader's wall clock showed at the last command before a term. It is zero if the
// log has no such command.
func (n *Node) LoggedBefore(term uint64) time.Time {
	for i := n.raft.LastIndex(); i > 0; i-- {
		var l raft.Log
		if err := n.logs.GetLog(i, &l); err != nil {
			break
		}
		if l.Term < term && l.Type == raft.LogCommand {
			return l.AppendedAt
		}
	}
	return time.Time{}
}
