package txn

import "maps"

// NewCopy returns an empty Book for reading, which CopyPartition and CopyOpen fill. It then shares nothing that changes.
func NewCopy(partitions int) *Book {
	return &Book{BookReader{
		archive: newArchive(), txns: map[int64]*Txn{}, groups: map[int64]map[int64]struct{}{},
		parts: make(map[int64]*partition, partitions), lacking: map[*partition]struct{}{},
	}}
}

// CopyOpen takes the transactions that are not finished, and the unreleased groups.
func (b *Book) CopyOpen(from *Book) {
	b.clock, b.nextID = from.clock, from.nextID
	b.term, b.termMs = from.term, from.termMs
	b.undecided, b.committed = maps.Clone(from.undecided), maps.Clone(from.committed)
	b.leases, b.unreconciled = maps.Clone(from.leases), from.unreconciled
	keep := func(ids map[int64]struct{}) {
		for id := range ids {
			b.txns[id] = from.txns[id]
		}
	}
	keep(b.undecided)
	keep(b.committed)
	for backend, ids := range from.groups {
		b.groups[backend] = maps.Clone(ids)
		keep(ids)
	}
}

// CopyPartition takes the versions of a partition, or forgets it if it is gone.
func (b *Book) CopyPartition(from *Book, id int64) {
	delete(b.lacking, b.parts[id])
	p := from.part(id)
	if p == nil {
		delete(b.parts, id)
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
