package meta

// Exemption says which bytes of a partition do not count against partition.retention_bytes
// (docs/internals/protocol/tables.md#exempt-bytes).
//
// The bound erases for good, so only loads may push a table over it. But a RESTORE, a RECOVER, an overwrite
// and a rewrite also put bytes into a table. The invariant is that a partition which one of them has filled
// counts no more than the one in its place did before, plus what is loaded later. Leaving such partitions
// out altogether would be simpler, but then one ALTER TABLE would double what the table may take.
type Exemption struct {
	// Refilled says that such a statement has filled the partition, and Pending that Bytes is not known yet.
	Refilled, Pending bool
	// Counted is what the partition counted just before the last such statement, and the most that it counts while Pending.
	Counted int64
	// Bytes is what the statement has added.
	Bytes int64
}

// Refill is the Exemption of a partition that takes the place of one that has counted so many bytes.
func Refill(counted int64) Exemption {
	return Exemption{Refilled: true, Pending: true, Counted: counted}
}

// hasExemptions reports whether statements mark the partitions of t that they fill.
func (s *State) hasExemptions(t *Table) bool {
	return s.has(ruleExemptions) && t.Props.Dynamic.RetentionBytes != 0
}

// refill gives p, which is not in the State yet, the Exemption that t calls for.
func (s *State) refill(t *Table, p *Partition, counted int64) {
	p.Exemption = Exemption{}
	if s.hasExemptions(t) {
		p.Exemption = Refill(counted)
	}
}

// unexempt is p with all its bytes counted.
func unexempt(p *Partition) *Partition {
	p = new(*p)
	p.Exemption = Exemption{}
	return p
}

// RecordSizes stores what backends have measured, by partition id. It ignores partitions that the table has lost.
type RecordSizes struct {
	TableID int64
	// Counted sets Exemption.Counted, before a statement that may refill the partitions.
	Counted map[int64]int64
	// Refilled has upper bounds on the sizes of partitions that are Pending, and ends that state.
	Refilled map[int64]int64
}

func (c *RecordSizes) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil || !s.hasExemptions(t) {
		return Result{}, err
	}
	next := *t
	next.ModIndex = s.index
	next.Partitions = each(t.Partitions, func(p *Partition) *Partition {
		p = new(*p)
		e := &p.Exemption
		if bytes, ok := c.Refilled[p.ID]; ok && e.Pending {
			e.Pending, e.Bytes = false, max(bytes-e.Counted, 0)
		}
		if bytes, ok := c.Counted[p.ID]; ok {
			e.Counted = bytes
		}
		return p
	})
	s.putTable(&next)
	return Result{ID: t.ID}, nil
}
