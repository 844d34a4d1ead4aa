package raftfsm

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestWhichEmptyMessagesAreSent(t *testing.T) {
	type message = raft.AppendEntriesRequest
	same := message{Term: 2, PrevLogEntry: 9, LeaderCommitIndex: 8}
	for name, c := range map[string]struct {
		after      time.Duration
		failed     bool
		m          message
		known, due bool
	}{
		"no news":             {m: same, known: true},
		"a commit":            {m: message{Term: 2, PrevLogEntry: 9, LeaderCommitIndex: 9}, known: true, due: true},
		"no news for a while": {after: repeatEvery, m: same, known: true, due: true},
		"a silent follower":   {after: trustFor, m: same},
		"after a failure":     {failed: true, m: same},
		"a heartbeat":         {m: message{Term: 2}},
		"an entry":            {m: message{Term: 2, PrevLogEntry: 9, Entries: []*raft.Log{{}}}},
		"a new term":          {m: message{Term: 3, PrevLogEntry: 9}},
		"another position":    {m: message{Term: 2, PrevLogEntry: 10}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var a agreements
			a.note("f", &message{Term: 2, PrevLogEntry: 8, LeaderCommitIndex: 8, Entries: []*raft.Log{{}}}, true)
			time.Sleep(c.after)
			a.note("f", &message{Term: 2}, !c.failed)
			if known, due := a.vouch("f", &c.m); known != c.known || due != c.due {
				t.Errorf("%s: known %v and due %v, want %v and %v", name, known, due, c.known, c.due)
			}
		})
	}
}
