package raftfsm

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
)

// Replay returns a copy of the State with this node's log applied up to the entry last. It needs no leader, so
// the newest entries may never be committed: nothing may be decided by the copy.
func (n *Node) Replay(last uint64) (*meta.State, error) {
	n.fsm.mu.Lock()
	snapshot := n.fsm.state.Snapshot()
	n.fsm.mu.Unlock()
	var image bytes.Buffer
	if err := snapshot.Write(&image); err != nil {
		return nil, err
	}
	state, err := meta.Restore(&image)
	if err != nil {
		return nil, err
	}
	f := newFSM(0, func(halted error) { err = halted })
	f.state = state
	applied := state.Index()
	for i := applied + 1; i <= last; i++ {
		var entry raft.Log
		if err := n.logs.GetLog(i, &entry); err == nil {
			f.Apply(&entry)
		} else if !errors.Is(err, raft.ErrLogNotFound) || state.Index() != applied { // a snapshot may end after its last command
			return nil, fmt.Errorf("cannot read log entry %d: %w", i, err)
		}
	}
	return state, err
}
