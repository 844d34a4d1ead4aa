package txn

import "slices"

// A derived token says that a table has got a request's rows. After a DELETE or the loss of a partition, it may have
// only some of them. To forget the table's tokens would double every retry, and to keep them would lose the rows of
// whoever sends them again on purpose. So the Book also keeps what was removed. Only a backend has the rows, so it finds
// the removed ones in a repeat, and commits just those (docs/internals/protocol/groups.md#derived-tokens).
//
// Invariant: the table has each row of a derived token, unless a removal that follows the token's newest commit matches the row.

// MaxRemovalBytes bounds the removals of a table.
const MaxRemovalBytes = 64 << 10

// Removal describes rows that a table has lost, and may match more than those. It is immutable.
type Removal struct {
	// Stamp rises with each removal of a table.
	Stamp int64
	// Epoch is 0 for a DELETE. Otherwise the transactions of earlier table epochs lose their rows even if they commit later.
	Epoch uint64
	// A row matches if its partition key is in one of Spans, and one of the encoded Predicates matches it. An empty list matches all.
	Spans      []Span
	Predicates [][]byte
}

// Span has the partition keys from From up to To.
type Span struct{ From, To []byte }

// Follows reports whether r concerns the rows of a commit, given its Stamp and TableEpoch.
func (r *Removal) Follows(stamp int64, tableEpoch uint64) bool {
	return r.Stamp > stamp || r.Epoch > tableEpoch
}

func (r *Removal) size() int {
	const fixed, perSpan = 64, 48
	n := fixed
	for _, s := range r.Spans {
		n += perSpan + len(s.From) + len(s.To)
	}
	for _, p := range r.Predicates {
		n += len(p)
	}
	return n
}

// Removals tell which rows of taken derived tokens a table may have lost, oldest first.
func (b *BookReader) Removals(tableID int64) (all []*Removal) {
	for _, c := range b.held[removedRows].of[tableID].all() {
		all = append(all, c.Removal)
	}
	return all
}

// lastStamp is that of a table's newest removal, or 0.
func (b *Book) lastStamp(tableID int64) int64 {
	if all := b.held[removedRows].of[tableID].all(); len(all) > 0 {
		return all[len(all)-1].Removal.Stamp
	}
	return 0
}

// NoteRemoval stamps and keeps a removal, if a derived token may need it. Beyond MaxRemovalBytes, the oldest become one that matches all rows.
func (b *Book) NoteRemoval(tableID int64, r *Removal) {
	r.Stamp = max(b.clock, b.lastStamp(tableID)+1) // the clock exceeds the stamps that have expired
	if !b.needs(tableID, r, b.MayHoldTokens(tableID)) {
		return
	}
	b.hold(&Held{Kind: removedRows, TableID: tableID, BeginFSM: b.clock, CommitFSM: b.clock, Removal: r})
	w := b.held[removedRows].of[tableID]
	size := 0
	for i, c := range slices.Backward(w.commits) {
		size += c.Removal.size()
		if size <= MaxRemovalBytes {
			continue
		}
		merged := *c.Held
		merged.Removal = &Removal{Stamp: c.Removal.Stamp}
		for _, old := range w.commits[:i+1] {
			merged.Removal.Epoch = max(merged.Removal.Epoch, old.Removal.Epoch)
			w.drop(old)
		}
		w.commits = slices.Replace(w.commits, 0, i+1, numbered{&merged, c.number})
		return
	}
}

// NoteRecovery takes spans out of the removal of the DROP PARTITION that began an epoch. The partition has all the rows
// that this removal was about, since the transactions of earlier epochs commit into it even in the recycle bin.
func (b *Book) NoteRecovery(tableID int64, epoch uint64, back []Span) {
	all := b.held[removedRows].of[tableID].all()
	i := slices.IndexFunc(all, func(c numbered) bool { return c.Removal.Epoch == epoch })
	if i < 0 || len(all[i].Removal.Spans) == 0 {
		return
	}
	r := *all[i].Removal
	for _, cut := range back {
		r.Spans = cut.outOf(r.Spans)
	}
	if len(r.Spans) == 0 {
		r.Spans = []Span{{}} // it matches nothing, but later stamps must still exceed its own
	}
	all[i].Held = new(*all[i].Held)
	all[i].Removal = &r
}

// outOf is what remains of some spans without cut.
func (cut Span) outOf(spans []Span) (rest []Span) {
	for _, s := range spans {
		from, to := string(s.From), string(s.To)
		if end := min(to, string(cut.From)); from < end {
			rest = append(rest, Span{s.From, []byte(end)})
		}
		if start := max(from, string(cut.To)); start < to {
			rest = append(rest, Span{[]byte(start), s.To})
		}
	}
	return rest
}

// needs reports whether a removal follows a commit that has derived tokens, or would follow one of some undecided transactions.
func (b *Book) needs(tableID int64, r *Removal, open []*Txn) bool {
	return slices.ContainsFunc(open, func(t *Txn) bool { return r.Epoch > t.TableEpoch }) ||
		slices.ContainsFunc(b.held[derivedTokens].of[tableID].all(), func(c numbered) bool { return r.Follows(c.Stamp, c.TableEpoch) })
}
