package priv

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// After freeFailures failed logins, each further one adds delayStep to an address's delay, up to maxDelay.
	freeFailures = 10
	delayStep    = 20 * time.Millisecond
	maxDelay     = time.Second
	// forgetAfter is how long an address must go without a failure to begin again.
	forgetAfter = 10 * time.Minute
	// maxAddresses bounds the memory.
	maxAddresses = 10_000
)

// throttle slows down whoever guesses passwords. To delay wrong ones alone would not do, since a guesser need not
// wait to learn that the answer is late. To refuse an address would not do either: behind a load balancer, one
// device with an old password would lock out the fleet. So after too many failures every login of the address is
// delayed, except the right ones of a user who has sat out that delay once.
type throttle struct {
	mu        sync.Mutex
	addresses map[netip.Prefix]*failures
}

type failures struct {
	count int
	last  time.Time
	// waited are the users who have logged in despite the delay.
	waited map[string]bool
}

// note counts a login, and returns how long its answer must wait.
func (t *throttle) note(from netip.Addr, user string, ok bool) time.Duration {
	address, _ := from.Prefix(min(from.BitLen(), 64)) // one machine may have a whole /64
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.addresses[address]
	if f != nil && time.Since(f.last) > forgetAfter {
		delete(t.addresses, address)
		f = nil
	}
	if ok && (f == nil || f.waited[user]) {
		return 0
	}
	if f == nil {
		f = t.add(address)
	}
	if !ok {
		f.count++
		f.last = time.Now()
	} else if f.count > freeFailures {
		f.waited[user] = true
	}
	return min(time.Duration(max(0, f.count-freeFailures))*delayStep, maxDelay)
}

func (t *throttle) add(address netip.Prefix) *failures {
	if t.addresses == nil {
		t.addresses = map[netip.Prefix]*failures{}
	}
	for other := range t.addresses {
		if len(t.addresses) < maxAddresses {
			break
		}
		delete(t.addresses, other)
	}
	t.addresses[address] = &failures{waited: map[string]bool{}}
	return t.addresses[address]
}
