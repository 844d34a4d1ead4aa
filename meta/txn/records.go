package txn

import (
	"cmp"
	"iter"
	"slices"
)

// Records are the transactions of a Book at one moment. There may be millions. So TxnRecords copies only
// pointers and the heads of the archive's segments, and the walk through them needs no lock.
type Records struct {
	open     []*Txn
	segments []segment
}

// TxnRecords can be searched after the lock is released.
func (b *BookReader) TxnRecords() Records {
	r := Records{open: make([]*Txn, 0, len(b.txns)), segments: b.archive.copySegments()}
	for _, t := range b.txns {
		r.open = append(r.open, t)
	}
	return r
}

func (a *archive) copySegments() []segment {
	all := make([]segment, 0, len(a.segments))
	for _, s := range a.segments {
		all = append(all, *s)
	}
	return all
}

// Head is the part of a transaction that can be read without unpacking it.
type Head struct{ DBID int64 }

// Where yields the records that clients can see and whose heads are wanted, in id order: see Txn.Loads.
func (r Records) Where(wanted func(Head) bool) iter.Seq[*Txn] {
	open := slices.DeleteFunc(slices.Clone(r.open), func(t *Txn) bool {
		return t.Forgotten || t.Unnamed() || !wanted(Head{t.DBID})
	})
	return inOrder(open, r.segments, wanted)
}

// Open is without the settled records, whose Status is always VISIBLE.
func (r Records) Open() Records { return Records{open: r.open} }

func byID(a, b *Txn) int { return cmp.Compare(a.ID, b.ID) }

// inOrder sorts open and merges it with the wanted transactions of some segments.
func inOrder(open []*Txn, segments []segment, wanted func(Head) bool) iter.Seq[*Txn] {
	slices.SortFunc(open, byID)
	segments = slices.SortedFunc(slices.Values(segments), func(a, b segment) int { return cmp.Compare(a.number, b.number) })
	return func(yield func(*Txn) bool) {
		rest := open
		for _, s := range segments {
			for _, t := range s.unpackWhere(wanted) {
				for ; len(rest) > 0 && rest[0].ID < t.ID; rest = rest[1:] {
					if !yield(rest[0]) {
						return
					}
				}
				if !yield(t) {
					return
				}
			}
		}
		slices.Values(rest)(yield)
	}
}

// unpackWhere returns them by id.
func (s *segment) unpackWhere(wanted func(Head) bool) (found []*Txn) {
	var t Txn
	for i, slot := range s.slots {
		p := s.reader(i)
		p.head(&t)
		if !s.isRemoved(slot) && wanted(Head{t.DBID}) {
			found = append(found, s.unpack(i))
		}
	}
	slices.SortFunc(found, byID)
	return found
}
