package txn

import (
	"cmp"
	"iter"
	"maps"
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
	return Records{slices.AppendSeq(make([]*Txn, 0, len(b.txns)), maps.Values(b.txns)), b.archive.copySegments()}
}

func (a *archive) copySegments() []segment {
	all := make([]segment, 0, len(a.segments))
	for _, s := range a.segments {
		all = append(all, *s)
	}
	return all
}

// Of yields the records of a database (0: of all) that clients can see, in id order: see Txn.Loads.
func (r Records) Of(dbID int64) iter.Seq[*Txn] {
	open := slices.DeleteFunc(slices.Clone(r.open), func(t *Txn) bool { return t.Forgotten || t.Unnamed() || !t.isOf(dbID) })
	return inOrder(open, r.segments, dbID)
}

func (t *Txn) isOf(dbID int64) bool { return dbID == 0 || t.DBID == dbID }

// Open is without the settled records, whose Status is always VISIBLE.
func (r Records) Open() Records { return Records{open: r.open} }

func byID(a, b *Txn) int { return cmp.Compare(a.ID, b.ID) }

// inOrder sorts open and merges it with those transactions of some segments that are of a database (0: of all).
func inOrder(open []*Txn, segments []segment, dbID int64) iter.Seq[*Txn] {
	slices.SortFunc(open, byID)
	segments = slices.SortedFunc(slices.Values(segments), func(a, b segment) int { return cmp.Compare(a.number, b.number) })
	return func(yield func(*Txn) bool) {
		rest := open
		for _, s := range segments {
			for _, t := range s.unpackOf(dbID) {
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

// unpackOf returns them by id.
func (s *segment) unpackOf(dbID int64) (found []*Txn) {
	var t Txn
	for i, slot := range s.slots {
		p := s.reader(i)
		p.head(&t)
		if !s.isRemoved(slot) && t.isOf(dbID) {
			found = append(found, s.unpack(i))
		}
	}
	slices.SortFunc(found, byID)
	return found
}
