package txn

import "maps"

// Tick adds the milliseconds that the leader of a term measured by its
// monotonic clock since its last tick. Only leases expire before the ticks of a
// term sum up to the grace period: a new leader has had no time to hear from
// owners. Ticks of an older term count for nothing.
func (b *Book) Tick(deltaMs int64, term uint64, wallMs int64, lim *Limits) {
	if term < b.term || deltaMs < 0 {
		return
	}
	if term > b.term {
		b.term, b.termMs = term, 0
	}
	b.clock += deltaMs
	b.termMs += deltaMs
	b.expireLeases(wallMs)
	maps.DeleteFunc(b.lacking, func(p *partition, _ struct{}) bool { return len(p.missing) == 0 })
	if !b.GraceOver(lim) {
		return
	}
	for _, t := range b.Undecided() {
		if t.DeadlineFSM <= b.clock && !t.HasWAL() {
			b.abort(t, ReasonTimeout, wallMs)
		}
	}
	for _, d := range b.dbs {
		b.expireLabels(d, lim)
	}
	for kind := range heldKinds {
		b.expireTokens(kind, lim)
	}
	b.held[usedLabels].trim(MaxUsedLabels)
}

// GraceOver reports whether the ticks of the present term have run for the
// grace period.
func (b *Book) GraceOver(lim *Limits) bool { return b.termMs >= lim.TickGraceMs }

// NextDeadline is the FSM time at which the next undecided transaction, label or token
// expires or group closes; ok is false if none may. It walks all undecided transactions and
// all databases.
func (b *Book) NextDeadline(lim *Limits) (ms int64, ok bool) {
	take := func(at int64) {
		if !ok || at < ms {
			ms, ok = at, true
		}
	}
	for id := range b.undecided {
		t := b.txns[id]
		if !t.HasWAL() {
			take(t.DeadlineFSM)
		}
		if t.Group != nil && t.Closes() > b.clock {
			take(t.Closes()) // a TRUNCATE may wait for it
		}
	}
	for _, d := range b.dbs {
		for _, q := range d.queues() {
			if len(q.entries) == 0 {
				continue
			}
			oldest := q.entries[0]
			take(oldest.since + lim.LabelKeepMs)
			if q.canSpare(b.find(oldest.txnID), lim) {
				take(oldest.since + lim.LabelGraceMs)
			}
		}
	}
	for kind := range heldKinds {
		for _, w := range b.held[kind].of {
			if n := w.committedBefore(b.clock - lim.reach(kind)); n < len(w.commits) {
				take(w.commits[n].CommitFSM + lim.reach(kind) + 1)
			}
		}
	}
	return ms, ok
}
