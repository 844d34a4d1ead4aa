package priv

import (
	"net/netip"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/origin"
	"dorisgo/meta"
)

const (
	// After freeFailures failed logins, each further one adds delayStep to an address's delay, up to maxDelay.
	freeFailures = 10
	delayStep    = 20 * time.Millisecond
	maxDelay     = time.Second
	// turnWait bounds a login's wait for its turn.
	turnWait = 5 * time.Second
	// forgetAfter is how long an address must go without a failure to begin again.
	forgetAfter = 10 * time.Minute
	// maxAddresses bounds the memory.
	maxAddresses = 10_000
)

// throttle bounds how fast an address can guess a user's password. To delay the answers would not do, since a guesser
// can open more connections, and need not wait to learn that an answer is late. So after too many failures, the
// address's logins of each user take turns. No password is looked at before its turn, and a wrong one keeps the turn
// for the delay.
//
// Behind a load balancer, devices with an old password could so lock out the whole fleet. Therefore a user needs no
// turn at an address that has proved the present password.
type throttle struct {
	mu        sync.Mutex
	addresses map[address]*failures
}

// address keeps the node's own user apart from the machine's others, so that neither proves a password for the other.
type address struct {
	network netip.Prefix
	trusted bool
}

func addressOf(c *origin.Client) address {
	network, _ := c.Addr.Prefix(min(c.Addr.BitLen(), 64)) // one machine may have a whole /64
	return address{network, c.Trusted()}
}

type failures struct {
	count int
	last  time.Time
	// proved has the PasswordIndex with which each user has logged in since the first failure.
	proved map[string]uint64
	// queues has the users with a login that has the turn, or waits for it.
	queues map[string]*queue
}

func (f *failures) hasProved(u *meta.User) bool {
	if u == nil {
		return false
	}
	index, ok := f.proved[u.Name]
	return ok && index == u.PasswordIndex
}

type queue struct {
	turn   chan struct{}
	logins int
}

// awaitTurn returns once a login may be checked. u is nil if the name has no account. The caller calls end after the
// delay that note returns.
func (t *throttle) awaitTurn(from address, name string, u *meta.User) (end func(), _ error) {
	q, leave := t.enqueue(from, name, u)
	if q == nil {
		return func() {}, nil
	}
	select {
	case q.turn <- struct{}{}:
		return func() {
			<-q.turn
			leave()
		}, nil
	case <-time.After(turnWait):
		leave()
		return nil, &refusal{code: 3955, temporary: true, cause: doriserr.New(doriserr.AccessDenied,
			"Access denied for user '%.128s': too many of its logins from this address are failing. Stop the clients that have a wrong password, and try again", name)}
	}
}

// enqueue returns nil if a login needs no turn.
func (t *throttle) enqueue(from address, name string, u *meta.User) (_ *queue, leave func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.find(from)
	if f == nil || f.count <= freeFailures || f.hasProved(u) {
		return nil, nil
	}
	q := f.queues[name]
	if q == nil {
		q = &queue{turn: make(chan struct{}, 1)}
		f.queues[name] = q
	}
	q.logins++
	return q, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		q.logins--
		if q.logins == 0 {
			delete(f.queues, name)
		}
	}
}

// note counts a login, and returns how long its answer must wait. u may be nil unless ok is set.
func (t *throttle) note(from address, u *meta.User, ok bool) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.find(from)
	if ok {
		if f != nil {
			f.proved[u.Name] = u.PasswordIndex
		}
		return 0
	}
	if f == nil {
		f = t.add(from)
	}
	f.count++
	f.last = time.Now()
	return min(time.Duration(max(0, f.count-freeFailures))*delayStep, maxDelay)
}

// find returns nil unless the address has failed lately.
func (t *throttle) find(from address) *failures {
	if f := t.addresses[from]; f != nil && time.Since(f.last) > forgetAfter {
		delete(t.addresses, from)
	}
	return t.addresses[from]
}

func (t *throttle) add(from address) *failures {
	if t.addresses == nil {
		t.addresses = map[address]*failures{}
	}
	for other := range t.addresses {
		if len(t.addresses) < maxAddresses {
			break
		}
		delete(t.addresses, other)
	}
	t.addresses[from] = &failures{proved: map[string]uint64{}, queues: map[string]*queue{}}
	return t.addresses[from]
}
