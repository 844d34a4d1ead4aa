package txn

import (
	"bytes"
	"hash/maphash"
	"iter"
	"slices"
	"unique"
)

// archive keeps the settled transactions: those that are VISIBLE, and that no replica and no WAL needs any more.
//
// Clients may ask for a commit for minutes after its end, so nearly all of a busy Book's transactions are settled, and
// their size bounds the rate of commits. As a Txn with its label, group and entries in maps, each takes about 700 bytes.
// Here it is packed into a fifth of that, without pointers for the garbage collector to follow, and is unpacked for
// each look-up. The rules see no difference: a transaction is either in Book.txns or here, and Book.find looks in both.
type archive struct {
	segments map[int64]*segment
	// first has, by the hash of a name, the low half of the id of a transaction with that name, and more those of further
	// ones. A name is a request id, a draft's id, or a label that does not spell the request id. Hashes collide,
	// so a look-up compares the name. highs are the high halves of the ids, which differ only after metadata went back.
	first map[uint32]uint32
	more  map[uint32][]uint32
	highs []int64
	// drafts counts the transactions that were drafts.
	drafts int
	buf    []byte
}

const (
	// A segment has the transactions of 1<<slotBits consecutive ids.
	slotBits = 8
	slotMask = 1<<slotBits - 1
)

// segment only appends to its slices, or replaces them. So a copy of it stays valid without a lock.
type segment struct {
	number int64
	origin
	data []byte
	// slots are the low bits of the ids, in the order of their arrival, and ends say where their data end.
	slots []byte
	ends  []uint32
	texts []unique.Handle[string]
	// removed has a bit for each of the slots whose transaction is gone, and live counts the others.
	removed [1 << slotBits / 64]uint64
	live    int
}

// settled reports whether t belongs in the archive.
func (t *Txn) settled() bool {
	return t.State == Visible && len(t.Partitions)+len(t.Published) == 0 && !t.Forgotten && !t.HasWAL() && !t.Unnamed() &&
		(t.Group == nil || !t.Group.Lost)
}

func newArchive() *archive {
	return &archive{segments: map[int64]*segment{}, first: map[uint32]uint32{}, more: map[uint32][]uint32{}}
}

func (s *segment) isRemoved(slot byte) bool { return s.removed[slot/64]&(1<<(slot%64)) != 0 }

// place is the position of an id in slots, or -1. s may be nil.
func (s *segment) place(id int64) int {
	if s == nil || s.isRemoved(byte(id)) {
		return -1
	}
	return bytes.IndexByte(s.slots, byte(id))
}

func (s *segment) packed(i int) []byte {
	if i == 0 {
		return s.data[:s.ends[0]]
	}
	return s.data[s.ends[i-1]:s.ends[i]]
}

func (s *segment) reader(i int) packer {
	return packer{reading: true, data: s.packed(i), origin: s.origin, texts: s.texts}
}

func (s *segment) id(i int) int64 { return s.number<<slotBits | int64(s.slots[i]) }

func (s *segment) unpack(i int) *Txn {
	t, p := &Txn{ID: s.id(i)}, s.reader(i)
	p.txn(t)
	return t
}

func (s *segment) append(slot byte, packed []byte) {
	if len(s.data)+len(packed) > cap(s.data) { // append would leave up to half of it unused
		s.data = append(make([]byte, 0, len(s.data)+len(s.data)/8+4*len(packed)), s.data...)
	}
	s.data = append(s.data, packed...)
	s.slots, s.ends = append(s.slots, slot), append(s.ends, uint32(len(s.data)))
	s.live++
}

// compact frees the room of removed transactions, and any that is unused.
func (s *segment) compact() {
	old, size := *s, 0
	for i, slot := range old.slots {
		if !old.isRemoved(slot) {
			size += len(old.packed(i))
		}
	}
	*s = segment{number: old.number, origin: old.origin, texts: old.texts}
	s.data, s.slots, s.ends = make([]byte, 0, size), make([]byte, 0, old.live), make([]uint32, 0, old.live)
	for i, slot := range old.slots {
		if !old.isRemoved(slot) {
			s.append(slot, old.packed(i))
		}
	}
}

func (a *archive) has(id int64) bool { return a.segments[id>>slotBits].place(id) >= 0 }

// get returns a new object, or nil.
func (a *archive) get(id int64) *Txn {
	s := a.segments[id>>slotBits]
	if i := s.place(id); i >= 0 {
		return s.unpack(i)
	}
	return nil
}

// add takes a settled transaction that is not here yet.
func (a *archive) add(t *Txn) {
	s := a.segments[t.ID>>slotBits]
	if s == nil {
		s = &segment{number: t.ID >> slotBits, origin: origin{t.DBID, t.TableID, t.FinishMs, t.FinishFSM}}
		a.segments[s.number] = s
	}
	if s.isRemoved(byte(t.ID)) {
		s.compact()
	}
	p := packer{data: a.buf[:0], origin: s.origin, texts: s.texts}
	p.txn(t)
	a.buf, s.texts = p.data, p.texts
	s.append(byte(t.ID), p.data)
	if s.live > slotMask {
		s.compact()
	}
	if !slices.Contains(a.highs, t.ID>>32) {
		a.highs = append(a.highs, t.ID>>32)
	}
	if t.DraftID != 0 {
		a.drafts++
	}
	for hash := range nameHashes(t, p.data[0]) {
		if _, taken := a.first[hash]; taken {
			a.more[hash] = append(a.more[hash], uint32(t.ID))
		} else {
			a.first[hash] = uint32(t.ID)
		}
	}
}

// remove takes a transaction as get has returned it.
func (a *archive) remove(t *Txn) {
	s := a.segments[t.ID>>slotBits]
	for hash := range nameHashes(t, s.packed(s.place(t.ID))[0]) {
		a.unname(hash, uint32(t.ID))
	}
	if t.DraftID != 0 {
		a.drafts--
	}
	s.removed[byte(t.ID)/64] |= 1 << (byte(t.ID) % 64)
	s.live--
	switch {
	case s.live == 0:
		delete(a.segments, s.number)
	case s.live <= len(s.slots)/2: // a quiet database keeps its labels for hours, between those of a busy one
		s.compact()
	}
}

func (a *archive) unname(hash, low uint32) {
	more := a.more[hash]
	if len(more) == 0 {
		delete(a.first, hash)
		return
	}
	last := len(more) - 1
	if i := slices.Index(more, low); i >= 0 {
		more[i] = more[last]
	} else {
		a.first[hash] = more[last]
	}
	a.more[hash] = more[:last]
	if last == 0 {
		delete(a.more, hash)
	}
}

// nameSeed keeps clients from choosing labels that collide. No result depends on it.
var nameSeed = maphash.MakeSeed()

func hashOfRequest(id [16]byte) uint32 { return uint32(maphash.Bytes(nameSeed, id[:])) }

func hashOfLabel(dbID int64, label string) uint32 {
	return uint32(maphash.String(nameSeed, label)) + uint32(dbID)
}

func hashOfDraft(id int64) uint32 { return uint32(maphash.Comparable(nameSeed, id)) }

func nameHashes(t *Txn, flags byte) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		more := flags&hasRequest == 0 || yield(hashOfRequest(t.RequestID))
		if t.Label != "" && flags&(labelOfGroup|labelOfInsert|labelOfStream) == 0 {
			more = more && yield(hashOfLabel(t.DBID, t.Label))
		}
		if t.DraftID != 0 {
			more = more && yield(hashOfDraft(t.DraftID))
		}
		for _, m := range t.Members.known() {
			more = more && yield(hashOfRequest(m.RequestID))
		}
	}
}

// named returns the transactions that have a name with a hash, and maybe others.
func (a *archive) named(hash uint32) (found []*Txn) {
	first, ok := a.first[hash]
	if !ok {
		return nil
	}
	for _, low := range append([]uint32{first}, a.more[hash]...) {
		for _, high := range a.highs {
			id := high<<32 | int64(low)
			if a.has(id) && !slices.ContainsFunc(found, func(t *Txn) bool { return t.ID == id }) {
				found = append(found, a.get(id))
			}
		}
	}
	return found
}

func (a *archive) byDraft(id int64) *Txn {
	for _, t := range a.named(hashOfDraft(id)) {
		if t.DraftID == id {
			return t
		}
	}
	return nil
}

// byRequest returns the id of the transaction or member that a request began, or 0.
func (a *archive) byRequest(request [16]byte) int64 {
	for _, t := range a.named(hashOfRequest(request)) {
		if t.RequestID == request && request != [16]byte{} {
			return t.ID
		}
		for i, m := range t.Members.known() {
			if m.RequestID == request {
				return t.ID + int64(i)
			}
		}
	}
	return 0
}

// byLabel returns the records with a label, by id. It does not find members.
func (a *archive) byLabel(dbID int64, label string) []*Txn {
	if label == "" {
		return nil
	}
	found := a.named(hashOfLabel(dbID, label))
	if request, ok := requestSpelledBy(label); ok {
		found = append(found, a.named(hashOfRequest(request))...)
	}
	found = slices.DeleteFunc(found, func(t *Txn) bool { return t.DBID != dbID || t.Label != label })
	slices.SortFunc(found, byID)
	return slices.CompactFunc(found, func(a, b *Txn) bool { return a.ID == b.ID })
}

// hasChosen reports whether a record has a label that does not spell its own request id.
func (a *archive) hasChosen(dbID int64, label string) bool {
	return slices.ContainsFunc(a.named(hashOfLabel(dbID, label)), func(t *Txn) bool { return t.DBID == dbID && t.Label == label })
}

// lastID is the highest id here from one id through another, or 0.
func (a *archive) lastID(from, through int64) (last int64) {
	for number := through >> slotBits; number >= from>>slotBits && last == 0; number-- {
		s := a.segments[number]
		for i := 0; s != nil && i < len(s.slots); i++ {
			if id := s.id(i); id >= from && id <= through && !s.isRemoved(s.slots[i]) {
				last = max(last, id)
			}
		}
	}
	return last
}
