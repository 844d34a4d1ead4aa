package txn

// AddPartitionAt is AddPartition for replicas that already hold a version durably, which became visible at wallMs.
func (b *Book) AddPartitionAt(id int64, holders []int64, version, wallMs int64) {
	b.AddPartition(id, holders)
	p := b.part(id)
	p.visible, p.committed, p.base, p.visibleMs = version, version, version, wallMs
	for _, h := range holders {
		p.durable[h] = version
	}
}
