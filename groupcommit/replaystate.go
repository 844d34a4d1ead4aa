package groupcommit

import "fmt"

// replayState is how far the replay of a parked group has come.
type replayState string

const (
	// unclaimed: the next attempt begins with a take-over.
	unclaimed replayState = "unclaimed"
	// asking: the other holder has the group for now, or no leader has answered. That is not
	// a failure, and holds up no later group.
	asking replayState = "asking"
	// recycled: the table is in the recycle bin, and may come back.
	recycled replayState = "recycled"
	// owned: this backend has taken the group over, and has written nothing as that owner.
	owned replayState = "owned"
	// ended: the WAL is removed or quarantined.
	ended replayState = "ended"
)

// replayEvent is what happens to a parked group.
type replayEvent string

const (
	// The answers to a take-over. What comes of a decided one follows as a second event.
	deferred replayEvent = "deferred"
	failed   replayEvent = "failed"
	decided  replayEvent = "decided"

	granted      replayEvent = "granted"
	tableDropped replayEvent = "table dropped"
	// spent: something was tried as the owner. The next attempt needs a new one, which discards that.
	spent   replayEvent = "spent"
	walGone replayEvent = "WAL gone"
)

// replayTransitions has each event that can happen in a state, and the state that follows.
var replayTransitions = map[replayState]map[replayEvent]replayState{
	unclaimed: {deferred: asking, failed: unclaimed, decided: unclaimed, granted: owned, tableDropped: recycled, spent: unclaimed, walGone: ended},
	asking:    {deferred: asking, failed: unclaimed, decided: unclaimed, walGone: ended},
	recycled:  {deferred: asking, failed: recycled, decided: unclaimed, walGone: ended},
	owned:     {spent: unclaimed, walGone: ended},
	ended:     {},
}

// on moves the group to its next state. Only the goroutine that replays it calls this, and so
// that one reads the state without the lock.
func (p *parked) on(e replayEvent) {
	next, ok := replayTransitions[p.state][e]
	if !ok {
		panic(fmt.Sprintf("BUG: the replay of group %s is %s, and meets the event %q", p.label, p.state, e))
	}
	p.t.mu.Lock()
	defer p.t.mu.Unlock()
	p.state = next
}
