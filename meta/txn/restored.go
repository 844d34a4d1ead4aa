package txn

// AddPartitionAt is AddPartition for replicas that already hold a version durably.
func (b *Book) AddPartitionAt(id int64, holders []int64, version int64) {
	b.AddPartition(id, holders)
	p := b.parts[id]
	p.visible, p.committed, p.base = version, version, version
	for _, h := range holders {
		p.durable[h] = version
	}
}
