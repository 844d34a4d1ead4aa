package meta

import (
	"slices"

	"dorisgo/doriserr"
)

// NamedLocks are the locks of GET_LOCK. Changes replace the slices, so a copy stays as it is.
type NamedLocks struct {
	// Requests are in order of arrival. The first request with a name holds that lock, and the others wait.
	Requests []LockRequest
	Leases   []LockLease
}

// LockRequest is a connection's place in the queue of a named lock.
type LockRequest struct {
	Frontend string
	// ID counts the frontend's requests since its registration, from 1 on.
	ID         uint64
	Connection uint32
	Name       string
}

// LockLease records a frontend's latest SetLocks.
type LockLease struct {
	Frontend string
	// Last is the highest SetLocks.Last so far, and Renewed the index of the latest SetLocks.
	Last, Renewed uint64
}

// NamedLocks are the current requests and leases.
func (s *State) NamedLocks() NamedLocks { return s.locks }

// Holder is the connection that holds a lock.
func (l NamedLocks) Holder(name string) (connection uint32, held bool) {
	i := slices.IndexFunc(l.Requests, func(r LockRequest) bool { return r.Name == name })
	if i < 0 {
		return 0, false
	}
	return l.Requests[i].Connection, true
}

// Lease is that of a frontend; zero if the frontend has sent no SetLocks since its registration.
func (l NamedLocks) Lease(frontend string) LockLease {
	return firstWhere(l.Leases, func(lease LockLease) bool { return lease.Frontend == frontend })
}

func (l *NamedLocks) remove(gone func(LockRequest) bool) {
	l.Requests = slices.DeleteFunc(slices.Clone(l.Requests), gone)
}

// forget removes a frontend's requests and its lease.
func (l *NamedLocks) forget(frontend string) {
	l.remove(func(r LockRequest) bool { return r.Frontend == frontend })
	l.Leases = slices.DeleteFunc(slices.Clone(l.Leases), func(lease LockLease) bool { return lease.Frontend == frontend })
}

// SetLocks says which requests a frontend has, and renews its lease. A command that arrives late
// does no harm: it cannot remove a later request, nor bring back one that was released or has expired.
type SetLocks struct {
	Frontend string
	// Last is the highest id that the frontend has given out. Keep lists, in ascending order, the ids that are still wanted.
	Last uint64
	Keep []uint64
	// Add are those of Keep that the State may not know yet, in the same order.
	Add []LockRequest
}

func (c *SetLocks) apply(s *State) (Result, error) {
	known := s.locks.Lease(c.Frontend).Last
	s.locks.remove(func(r LockRequest) bool {
		_, kept := slices.BinarySearch(c.Keep, r.ID)
		return r.Frontend == c.Frontend && r.ID <= c.Last && !kept
	})
	for _, r := range c.Add {
		if r.ID > known {
			s.locks.Requests = append(s.locks.Requests, r)
		}
	}
	others := slices.DeleteFunc(slices.Clone(s.locks.Leases), func(lease LockLease) bool { return lease.Frontend == c.Frontend })
	s.locks.Leases = append(others, LockLease{Frontend: c.Frontend, Last: max(known, c.Last), Renewed: s.index})
	return Result{}, nil
}

// ExpireLocks removes the requests of a frontend, unless the frontend has renewed its lease since the index Renewed.
type ExpireLocks struct {
	Frontend string
	Renewed  uint64
}

func (c *ExpireLocks) apply(s *State) (Result, error) {
	if s.locks.Lease(c.Frontend).Renewed != c.Renewed {
		return Result{}, doriserr.New(doriserr.Conflict, "frontend %s has renewed its named locks", c.Frontend)
	}
	s.locks.remove(func(r LockRequest) bool { return r.Frontend == c.Frontend })
	return Result{}, nil
}
