package bepb

// Add adds the cost of other work for the same statement, which may be nil.
func (c *QueryCost) Add(other *QueryCost) {
	c.Rows += other.GetRows()
	c.Bytes += other.GetBytes()
	c.CpuNs += other.GetCpuNs()
	c.QueuedNs += other.GetQueuedNs()
	c.PeakBytes = max(c.PeakBytes, other.GetPeakBytes())
}
