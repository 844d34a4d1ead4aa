package txn

import "maps"

// CopyOpen returns a Book for reading that has the transactions that are not finished, and
// the unreleased groups. It shares nothing that changes, and has no partitions until CopyPartition adds them.
func (b *Book) CopyOpen() *Book {
	c := &Book{
		clock: b.clock, term: b.term, termMs: b.termMs, nextID: b.nextID, unreconciled: b.unreconciled,
		undecided: maps.Clone(b.undecided), committed: maps.Clone(b.committed), leases: maps.Clone(b.leases),
		archive: newArchive(), txns: map[int64]*Txn{}, groups: map[int64]map[int64]struct{}{}, parts: map[int64]*partition{}, lacking: map[*partition]struct{}{},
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
	return c
}

// CopyPartition adds the versions of one of from's partitions to a result of CopyOpen.
func (b *Book) CopyPartition(from *Book, id int64) {
	p := from.parts[id]
	if p == nil {
		return
	}
	q := new(*p)
	q.log, q.durable = nil, nil
	q.missing, q.lacking = nil, nil
	if len(p.missing) > 0 {
		q.missing = maps.Clone(p.missing) // a list only grows at its end, or is replaced
		b.lacking[q] = struct{}{}
	}
	b.parts[id] = q
}
