package feiceberg

import (
	"slices"
	"sync"
	"time"

	"dorisgo/internal/iceberg"
)

// userPlanBytes bounds the plans of each user. The least recently used are evicted.
const userPlanBytes = 16 << 20

// plan is the outcome of planning a scan.
type plan struct {
	id     string
	table  int64
	moment uint64
	// stem names its snapshot, which only the shelf may keep.
	stem   string
	filter *iceberg.Filter
	files  []place
	// pageFiles is how many of them a reply has.
	pageFiles int
	// stats are the ids of the fields whose metrics are wanted.
	stats        map[int32]bool
	requestBytes int
	// used belongs to plans.mu.
	used time.Time
}

// place is where a snapshot has a file.
type place struct{ part, file int32 }

// size is about what the plan takes in memory.
func (p *plan) size() int { return 2048 + 8*p.requestBytes + 8*cap(p.files) + 16*len(p.stats) }

// plans keeps plans until they are cancelled, or have not been used for readTime.
type plans struct {
	mu sync.Mutex
	// users have their plans in the order of their last use.
	users map[string][]*plan
}

func (ps *plans) add(user string, p *plan) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.users == nil {
		ps.users = map[string][]*plan{}
	}
	p.used = time.Now()
	list := ps.users[user]
	first := len(list)
	for bytes := p.size(); first > 0; first-- {
		if bytes += list[first-1].size(); bytes > userPlanBytes {
			break
		}
	}
	ps.users[user] = append(slices.Delete(list, 0, first), p)
}

func (ps *plans) find(user, id string) *plan {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	list := ps.users[user]
	i := slices.IndexFunc(list, func(p *plan) bool { return p.id == id })
	if i < 0 {
		return nil
	}
	p := list[i]
	p.used = time.Now()
	ps.users[user] = append(slices.Delete(list, i, i+1), p)
	return p
}

func (ps *plans) remove(user string, p *plan) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.drop(user, func(other *plan) bool { return other == p })
}

func (ps *plans) sweep() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for user := range ps.users {
		ps.drop(user, func(p *plan) bool { return time.Since(p.used) >= readTime })
	}
}

// drop needs ps.mu.
func (ps *plans) drop(user string, gone func(*plan) bool) {
	if ps.users[user] = slices.DeleteFunc(ps.users[user], gone); len(ps.users[user]) == 0 {
		delete(ps.users, user)
	}
}
