package pins

import (
	"context"
	"maps"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// Limits are a backend's settings for pins.
type Limits struct {
	// Keep is how long a pin lasts after a use, MaxKeep how long after a listing at most.
	Keep, MaxKeep time.Duration
	// Files bounds the pins of a user.
	Files int
	// RetiredBytes bounds the retired files of a user, given the size of all disks.
	RetiredBytes func(capacity int64) int64
}

const (
	// sweepEvery is how late a pin may end.
	sweepEvery = 5 * time.Second
	// idleAfter is how long a pin is safe from its user's limits after a use, and from a full
	// disk after a listing.
	idleAfter = 30 * time.Second
)

// Stats are a registry's metrics. Bytes are those of the last sweep, and count a file once.
type Stats struct {
	Pins                int
	Bytes, RetiredBytes int64
	// Refused counts the listings that were refused at a user's limit.
	Refused int64
	// EndedForLimit and EndedForDisk count the pins that ended before their time.
	EndedForLimit, EndedForDisk int64
}

// Stats returns the current figures.
func (r *Registry) Stats() Stats {
	r.mu.Lock()
	defer r.unlock()
	s := r.stats
	for _, a := range r.users {
		s.Pins += a.files
	}
	return s
}

// account is what one user has pinned of all tables.
type account struct {
	user         string
	holders      map[int64]*holder
	files        int
	retiredBytes int64
}

// all yields the user's pins, which may be ended meanwhile.
func (a *account) all(yield func(*pin) bool) {
	for _, h := range a.holders {
		for _, p := range h.pins {
			if !yield(p) {
				return
			}
		}
	}
}

func (p *pin) setRetired(retired bool) {
	switch {
	case retired && !p.retired:
		p.of.retiredBytes += p.bytes
	case !retired && p.retired:
		p.of.retiredBytes -= p.bytes
	}
	p.retired = retired
}

// quota is a user's limits at one time.
type quota struct {
	files        int
	retiredBytes int64
}

func (l Limits) quota(capacity int64) quota { return quota{l.Files, l.RetiredBytes(capacity)} }

// trim brings a user within the limits as far as idle pins allow. It frees a tenth more, so
// that it seldom has to sort. r.mu is held.
func (r *Registry) trim(a *account, q quota, now time.Time) {
	forFiles, forBytes := a.files > q.files, a.retiredBytes > q.retiredBytes
	if !forFiles && !forBytes {
		return
	}
	idle := slices.DeleteFunc(slices.Collect(a.all), func(p *pin) bool { return now.Sub(p.used) < idleAfter })
	slices.SortFunc(idle, func(p, o *pin) int { return p.used.Compare(o.used) })
	for _, p := range idle {
		if forFiles && a.files > q.files-q.files/10 || forBytes && p.retired && a.retiredBytes > q.retiredBytes-q.retiredBytes/10 {
			r.end(p)
			r.stats.EndedForLimit++
		}
	}
}

// admit makes room for more pins of a user, or says why there is none. r.mu is held.
func (r *Registry) admit(a *account, more int, q quota, now time.Time) error {
	r.trim(a, quota{q.files - more, q.retiredBytes}, now)
	switch {
	case a.files+more > q.files:
		r.stats.Refused++
		return doriserr.New(doriserr.ExceededLimit,
			"user %s needs more than %d pinned files on backend %d: wait for the user's other reads to end, or raise pinned_files_per_user",
			a.user, q.files, r.backendID)
	case a.retiredBytes > q.retiredBytes:
		r.stats.Refused++
		return doriserr.New(doriserr.ExceededLimit,
			"reads of user %s keep %d bytes of replaced files on backend %d, and the limit is %d: wait for them to end, or raise pinned_bytes_per_user",
			a.user, a.retiredBytes, r.backendID, q.retiredBytes)
	}
	return nil
}

// Run ends the pins that have expired, and those that have to make room, until ctx ends.
func (r *Registry) Run(ctx context.Context) {
	for range retry.NowAndEvery(ctx, sweepEvery) {
		r.sweep()
	}
}

func (r *Registry) sweep() {
	capacity, short := r.store.space()
	l, now := r.limits(), time.Now()
	r.mu.Lock()
	defer r.unlock()
	before := r.stats.EndedForDisk
	for _, a := range r.users {
		for p := range a.all {
			switch p.setRetired(p.handle.Retired()); {
			case !now.Before(p.until(l)):
				r.end(p)
			case short && p.retired && now.Sub(p.listed) >= idleAfter:
				r.end(p)
				r.stats.EndedForDisk++
			}
		}
		r.trim(a, l.quota(capacity), now)
		r.forget(a, now)
	}
	r.measure()
	if n := r.stats.EndedForDisk - before; n > 0 {
		r.log.Warn("a disk is nearly full, so outside readers lose replaced files", "pins", n)
	}
}

// EndRetired ends the pins of a table whose files only they keep.
func (r *Registry) EndRetired(tableID int64) {
	r.mu.Lock()
	defer r.unlock()
	for _, h := range r.tables[tableID] {
		for _, p := range h.pins {
			if p.handle.Retired() {
				r.end(p)
			}
		}
	}
}

// forget removes what is left of a user without pins. r.mu is held.
func (r *Registry) forget(a *account, now time.Time) {
	for id, h := range a.holders {
		maps.DeleteFunc(h.listings, func(_ int64, l *listing) bool { return now.Sub(l.made) >= reuseFor })
		if len(h.pins) > 0 {
			continue
		}
		delete(a.holders, id)
		if delete(r.tables[id], a.user); len(r.tables[id]) == 0 {
			delete(r.tables, id)
		}
	}
	if len(a.holders) == 0 {
		delete(r.users, a.user)
	}
}

// measure sums up the pinned files. r.mu is held.
func (r *Registry) measure() {
	r.stats.Bytes, r.stats.RetiredBytes = 0, 0
	for _, holders := range r.tables {
		var counted []*holder
		for _, h := range holders {
			for name, p := range h.pins {
				if slices.ContainsFunc(counted, func(o *holder) bool { return o.pins[name] != nil }) {
					continue
				}
				if r.stats.Bytes += p.bytes; p.retired {
					r.stats.RetiredBytes += p.bytes
				}
			}
			counted = append(counted, h)
		}
	}
}
