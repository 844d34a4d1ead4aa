package txn

import "slices"

// expireLabels gives up finished transactions that are too old or too many.
// The order in which databases are looked at does not matter: they share
// nothing.
func (b *Book) expireLabels(d *dbBook, lim *Limits) {
	for _, q := range d.queues() {
		n := 0
		var early []*Txn
		for _, f := range q.entries {
			t, age := b.find(f.txnID), b.clock-f.since
			tooMany := q.canSpare(t, lim) && age >= lim.LabelGraceMs
			if age < lim.LabelKeepMs && !tooMany {
				break
			}
			if lim.HoldLabels && q == &d.chosen && age < lim.LabelKeepMs && t.State == Visible {
				early = append(early, t)
			}
			b.forget(q, t, lim)
			n++
		}
		b.holdLabels(early)
		q.entries = q.entries[n:]
		if n > len(q.entries) { // otherwise a later append frees their room
			q.entries = slices.Clone(q.entries)
		}
	}
}

// canSpare reports whether the queue keeps Limits.LabelMax labels without those of t.
func (q *queue) canSpare(t *Txn, lim *Limits) bool { return q.labels-t.size() >= lim.LabelMax }

// CleanLabel gives up the finished transactions of a database with a label, or
// all if the label is empty, and returns their number. Undecided and committed
// transactions and groups whose WAL is not released keep theirs.
func (b *Book) CleanLabel(dbID int64, label string, lim *Limits) int {
	d := b.dbs[dbID]
	if d == nil {
		return b.cleanUsedLabel(dbID, label)
	}
	n, named := 0, b.TxnsByLabel(dbID, label)
	for _, q := range d.queues() {
		q.entries = slices.DeleteFunc(slices.Clone(q.entries), func(f finished) bool {
			if label != "" && !slices.ContainsFunc(named, func(t *Txn) bool { return t.ID == f.txnID }) {
				return false
			}
			t := b.find(f.txnID)
			n += t.labelCount()
			b.forget(q, t, lim)
			return true
		})
	}
	if member := b.memberByLabel(dbID, label); member != nil && member.State.Final() {
		b.cleanMember(member, lim)
		n++
	}
	return n + b.cleanUsedLabel(dbID, label)
}

// labelCount is how many labels find a record.
func (t *Txn) labelCount() (n int) {
	if len(t.Members) == 0 {
		return 1
	}
	for range t.Members.known() {
		n++
	}
	return n
}

// forget drops a finished transaction, which the caller takes out of its queue. While a replica may
// need its publish list, the object stays, found by no label, id or request.
func (b *Book) forget(q *queue, t *Txn, lim *Limits) {
	q.labels -= t.size()
	b.noteForgotten(t, lim)
	if b.txns[t.ID] == nil {
		b.archive.remove(t)
		return
	}
	b.unname(t)
	if b.pins[t.ID].partitions == 0 {
		b.remove(t)
		return
	}
	next := *t
	next.Forgotten, next.Members = true, nil
	b.txns[t.ID] = &next
}
