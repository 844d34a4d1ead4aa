package groupcommit

import (
	"encoding/binary"
	"iter"
	"slices"
	"time"

	"dorisgo/meta/txn"
)

// requests are the request ids of the loads of some groups. Every load is looked for
// in those of all groups that are not yet released, and nearly none is there: bits
// tell that without a lookup in maps of many megabytes.
type requests struct {
	// loads holds no pointers, so that the garbage collector does not go through it.
	loads map[[16]byte]entry
	// groups are those that entries name; nil are those that were released.
	groups []*group
	left   int
	begun  time.Time
	// bits has a bit for each value of an id's first bits; one that is not set
	// says that no such id is there. Its length is a power of two, and it has
	// bitsForID bits for each id at least.
	bits []uint64
}

// entry says which group took a load, and how many rows it has; 0 if it has all of the group's.
// A token is kept by its key, so that other rows under the same one are found too, and has its sum here.
type entry struct {
	group, rows int32
	sum         uint32
}

// split takes a token's sum out of a request id.
func split(id [16]byte) ([16]byte, uint32) {
	if t := txn.TokenOf(id[:]); t.Key != 0 {
		return txn.Token{Key: t.Key}.RequestID(), t.Sum
	}
	return id, 0
}

const bitsForID = 16

// sharedFor is for how long new groups share their requests with earlier ones: with
// short intervals hundreds of groups are not yet released.
const sharedFor = time.Second

func newRequests() *requests {
	return &requests{loads: map[[16]byte]entry{}, bits: make([]uint64, 16), begun: time.Now()}
}

// forget drops a group from memory, its request ids with it.
func (t *table) forget(g *group) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := g.seen
	r.groups[g.number] = nil
	if r.left--; r.left == 0 {
		t.seen = slices.DeleteFunc(t.seen, func(o *requests) bool { return o == r })
	}
}

// groups is the number of groups that are not yet released.
func (t *table) groups() (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.seen {
		n += r.left
	}
	return n
}

// find yields the groups that took the request. t.mu is held.
func (t *table) find(id [16]byte) iter.Seq2[*group, entry] {
	return func(yield func(*group, entry) bool) {
		id, _ := split(id)
		for _, r := range t.seen {
			if g, e := r.find(id); g != nil && !yield(g, e) {
				return
			}
		}
	}
}

func (r *requests) find(id [16]byte) (*group, entry) {
	if word, bit := r.place(id); r.bits[word]&bit == 0 {
		return nil, entry{}
	}
	if e, ok := r.loads[id]; ok {
		return r.groups[e.group], e
	}
	return nil, entry{}
}

// put notes a load of the group; one without an id is nobody's repeat.
func (r *requests) put(id [16]byte, group, rows int) {
	if id == [16]byte{} {
		return
	}
	id, sum := split(id)
	r.loads[id] = entry{int32(group), int32(rows), sum}
	if len(r.loads)*bitsForID > len(r.bits)*64 {
		// A bit that was set is set in every part of the new length, so no id has
		// to be looked at; that some bits tell too little then costs a lookup in
		// the map.
		r.bits = slices.Repeat(r.bits, 4)
	}
	word, bit := r.place(id)
	r.bits[word] |= bit
}

// place is an id's bit. Ids are random.
func (r *requests) place(id [16]byte) (word int, bit uint64) {
	h := binary.LittleEndian.Uint64(id[:])
	return int(h>>6) & (len(r.bits) - 1), 1 << (h & 63)
}
