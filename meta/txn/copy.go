package txn

import "maps"

// CopyOpen returns a Book for reading that has the partitions' versions, the transactions that are not finished, and
// the unreleased groups. It shares nothing that changes.
func (b *Book) CopyOpen() *Book {
	c := &Book{
		clock: b.clock, term: b.term, termMs: b.termMs, nextID: b.nextID, unreconciled: b.unreconciled,
		undecided: maps.Clone(b.undecided), committed: maps.Clone(b.committed), leases: maps.Clone(b.leases),
		txns: map[int64]*Txn{}, groups: map[int64]map[int64]struct{}{}, parts: make(map[int64]*partition, len(b.parts)),
	}
	keep := func(ids map[int64]struct{}) {
		for id := range ids {
			c.txns[id] = b.txns[id]
		}
	}
	keep(b.undecided)
	keep(b.committed)
	for backend, ids := range b.groups {
		c.groups[backend] = maps.Clone(ids)
		keep(ids)
	}
	all := make([]partition, 0, len(b.parts))
	for id, p := range b.parts {
		all = append(all, *p)
		q := &all[len(all)-1]
		q.log, q.durable = nil, nil
		if q.missing = nil; len(p.missing) > 0 {
			q.missing = maps.Clone(p.missing) // a list only grows at its end, or is replaced
		}
		c.parts[id] = q
	}
	return c
}
