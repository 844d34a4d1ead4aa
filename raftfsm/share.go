package raftfsm

import (
	"context"
	"time"

	"dorisgo/meta"
)

// maxSharedBytes is the size at which an entry takes no further command.
const maxSharedBytes = 256 << 10

// enoughCommands make the share of each in an entry's cost small.
const enoughCommands = 16

// sharedEntry has the proposals that came while the entry before it was under way. So
// entries grow with the load, and their number follows the speed of the log.
type sharedEntry struct {
	proposals []*proposal
	bytes     int
}

// share queues p for a shared entry, followed by next unless that is nil. The channel is closed when p has its answer.
func (n *Node) share(p *proposal, next *meta.BeginTxn, level uint32) <-chan struct{} {
	var follower *proposal
	if next != nil {
		meta.Stamp(next, time.Now().UnixMilli())
		if data, err := meta.EncodeCommand(next, level); err == nil { // else its own proposal gets the error
			follower = &proposal{command: next, data: data, gaveUp: p.gaveUp}
		}
	}
	b, first := n.shared.Join(struct{}{}, func(e *sharedEntry) bool {
		if e.bytes >= maxSharedBytes {
			return false
		}
		e.add(p)
		if follower != nil {
			e.add(follower)
		}
		return true
	})
	if first {
		n.shared.Go(b)
	}
	return b.Done()
}

func (e *sharedEntry) add(p *proposal) {
	e.proposals = append(e.proposals, p)
	e.bytes += len(p.data)
}

// submitShared submits the proposals that somebody still waits for.
func (n *Node) submitShared(e *sharedEntry) {
	wanted := e.proposals[:0]
	for _, p := range e.proposals {
		select {
		case <-p.gaveUp:
			p.answer.err = n.raftError(context.Canceled, meta.CommandName(p.command))
		default:
			wanted = append(wanted, p)
		}
	}
	for i, a := range n.submit(wanted, maxEnqueue) {
		wanted[i].answer = a
	}
}
