package txn

import (
	"cmp"
	"maps"
	"slices"
)

// TokenDelayMs is how long after the arrival of a load with a token its transaction may
// begin, by the FSM's clock. It exceeds the minute by which an idle cluster's clock lags.
const TokenDelayMs = 120_000

// MaxDerivedTokens bounds the derived tokens of all tables, to about 90 MB.
const MaxDerivedTokens = 2_000_000

// HeldKind is what the tokens of a Held stand for. Snapshots store its values.
type HeldKind uint32

// The kinds.
const (
	givenTokens HeldKind = iota
	derivedTokens
	// usedLabels are those of a database's forgotten transactions: see holdLabels.
	usedLabels
	// removedRows has no tokens, but a Removal.
	removedRows
	heldKinds
)

// Held are the tokens of one committed transaction, which they outlive. It is immutable.
type Held struct {
	Kind HeldKind
	// DBID is set only for usedLabels.
	DBID, TableID, TxnID int64
	Label                string
	TableEpoch           uint64
	// BeginFSM and CommitFSM are times of the FSM's clock.
	BeginFSM, CommitFSM int64
	Tokens              Tokens
	// Stamp is that of the last removal before derived tokens.
	Stamp   int64
	Removal *Removal
	// SchemaVersion is the oldest with which rows of derived tokens were stored.
	SchemaVersion int32
}

// owner is the id of the table or database whose window has h.
func (h *Held) owner() int64 { return cmp.Or(h.DBID, h.TableID) }

// windows has all tokens of one kind.
type windows struct {
	// of finds the window of a table, or of a database's labels.
	of     map[int64]*window
	tokens int
}

// window has the tokens of one table.
type window struct {
	// commits are in commit order.
	commits []numbered
	// byNumber finds them. Numbers keep pointers out of the maps of millions of keys,
	// which the garbage collector would have to walk.
	byNumber map[uint32]*Held
	next     uint32
	// first is the oldest use of each key. later has the others, in order: there are
	// some only if a client reused a token and was acknowledged.
	first map[uint64]tokenUse
	later map[uint64][]tokenUse
}

type numbered struct {
	*Held
	number uint32
}

type tokenUse struct{ sum, commit uint32 }

// hold adds a commit's tokens and returns how many of their keys were in use.
func (b *Book) hold(h *Held) (reused int64) {
	all := &b.held[h.Kind]
	w := all.of[h.owner()]
	if w == nil {
		w = &window{byNumber: map[uint32]*Held{}, first: map[uint64]tokenUse{}, later: map[uint64][]tokenUse{}}
		all.of[h.owner()] = w
	}
	w.next++
	w.commits, w.byNumber[w.next] = append(w.commits, numbered{h, w.next}), h
	for t := range h.Tokens.All() {
		if _, used := w.first[t.Key]; used {
			w.later[t.Key] = append(w.later[t.Key], tokenUse{t.Sum, w.next})
			reused++
		} else {
			w.first[t.Key] = tokenUse{t.Sum, w.next}
		}
	}
	all.tokens += h.Tokens.Len()
	return reused
}

// forget drops the window of a table or database.
func (all *windows) forget(owner int64) {
	if w := all.of[owner]; w != nil {
		for _, c := range w.commits {
			all.tokens -= c.Tokens.Len()
		}
		delete(all.of, owner)
	}
}

// trim forgets tokens early until at most limit are left. It takes the oldest of the largest window, so that
// a busy table does not shorten the memory of the others.
func (all *windows) trim(limit int) {
	for all.tokens > limit {
		var owner int64
		var largest *window
		for id, w := range all.of {
			if largest == nil || cmp.Or(cmp.Compare(len(w.first), len(largest.first)), cmp.Compare(id, owner)) > 0 {
				owner, largest = id, w
			}
		}
		oldest := largest.commits[0]
		largest.drop(oldest)
		all.tokens -= oldest.Tokens.Len()
		largest.commits[0] = numbered{}
		if largest.commits = largest.commits[1:]; len(largest.commits) == 0 {
			delete(all.of, owner)
		}
	}
}

// all is w.commits, and takes nil.
func (w *window) all() []numbered {
	if w == nil {
		return nil
	}
	return w.commits
}

// drop forgets a commit's tokens. The caller takes it out of w.commits.
func (w *window) drop(c numbered) {
	delete(w.byNumber, c.number)
	for t := range c.Tokens.All() {
		later := w.later[t.Key]
		if later == nil {
			delete(w.first, t.Key)
			continue
		}
		uses := append([]tokenUse{w.first[t.Key]}, later...)
		i := slices.Index(uses, tokenUse{t.Sum, c.number})
		uses = slices.Delete(uses, i, i+1)
		if w.first[t.Key], w.later[t.Key] = uses[0], uses[1:]; len(uses) == 1 {
			delete(w.later, t.Key)
		}
	}
}

// uses are those of a key, oldest first.
func (w *window) uses(key uint64) []tokenUse {
	if w == nil {
		return nil
	}
	if first, ok := w.first[key]; ok {
		return append([]tokenUse{first}, w.later[key]...)
	}
	return nil
}

// Holder is the transaction that has a token's key in a table, nil if none does. Of
// several it is the one that matches best.
func (b *Book) Holder(tableID int64, t Token, place CommitPlacement) (best *Holder) {
	w := b.held[givenTokens].of[tableID]
	for _, use := range w.uses(t.Key) {
		c := w.byNumber[use.commit]
		h := &Holder{Key: t.Key, TxnID: c.TxnID, Label: c.Label}
		if use.sum != t.Sum {
			h.Match = OtherRows
		} else if c.TableEpoch < place.EmptiedEpoch(tableID) {
			h.Match = Truncated
		}
		if best == nil || h.Match < best.Match {
			best = h
		}
	}
	return best
}

// TokenHeldBy are the commits that have a key in a table, oldest first.
func (b *BookReader) TokenHeldBy(tableID int64, key uint64) (out []*Held) {
	w := b.held[givenTokens].of[tableID]
	for _, use := range w.uses(key) {
		out = append(out, w.byNumber[use.commit])
	}
	return out
}

// Taken lists the holders of those tokens that t cannot commit. A group with a WAL has
// acknowledged its loads, so it gives up only those whose rows are in the table.
func (b *Book) Taken(t *Txn, c *Claim, place CommitPlacement) (taken []Holder) {
	w := b.held[derivedTokens].of[t.TableID]
	for token := range c.Derived.All() {
		if held := w.newest(token); held != nil && (c.Stamp == 0 || !slices.Contains(c.Holders, held.TxnID)) {
			taken = append(taken, Holder{Key: token.Key, TxnID: held.TxnID, Label: held.Label, Stamp: held.Stamp, TableEpoch: held.TableEpoch, SchemaVersion: held.SchemaVersion})
		}
	}
	for token := range c.Tokens.All() {
		if h := b.Holder(t.TableID, token, place); h != nil && (h.Match == SameRows || !t.HasWAL()) {
			taken = append(taken, *h)
		}
	}
	return taken
}

// newest is the last commit that had all rows of a derived token, or nil.
func (w *window) newest(t Token) *Held {
	for _, use := range slices.Backward(w.uses(t.Key)) {
		if use.sum>>expiredBits == t.Sum>>expiredBits && use.sum <= t.Sum {
			return w.byNumber[use.commit]
		}
	}
	return nil
}

// oldestSchema is Held.SchemaVersion for the derived tokens of t. A commit that restores some rows leaves the others as they were stored.
func (b *Book) oldestSchema(t *Txn, c *Claim) int32 {
	version := t.SchemaVersion
	if c.Stamp == 0 {
		return version
	}
	for token := range c.Derived.All() {
		if held := b.held[derivedTokens].of[t.TableID].newest(token); held != nil {
			version = min(version, held.SchemaVersion)
		}
	}
	return version
}

// claim gives its tokens to t, which is being committed and not in the Book yet.
func (b *Book) claim(t *Txn, c *Claim) {
	hold := func(kind HeldKind, tokens Tokens, stamp int64, schemaVersion int32) int64 {
		if tokens.Len() == 0 {
			return 0
		}
		return b.hold(&Held{
			Kind: kind, TableID: t.TableID, TxnID: t.ID, Label: t.Label, TableEpoch: t.TableEpoch,
			BeginFSM: t.BeginFSM(), CommitFSM: b.clock, Tokens: slices.Clone(tokens), Stamp: stamp, SchemaVersion: schemaVersion,
		})
	}
	t.Reused = hold(givenTokens, c.Tokens, 0, 0)
	hold(derivedTokens, c.Derived, cmp.Or(c.Stamp, b.lastStamp(t.TableID)), b.oldestSchema(t, c))
	b.held[derivedTokens].trim(MaxDerivedTokens)
	t.Repeats = c.Repeats
	for _, id := range slices.Compact(slices.Sorted(slices.Values(c.Holders))) {
		if _, waits := b.committed[id]; waits {
			t.Awaits = append(t.Awaits, id)
		}
	}
}

// Unshown is the transaction that keeps readers from seeing all loads of t: t itself, or one to
// which it left rows. It is nil if there is none.
func (b *BookReader) Unshown(t *Txn) *Txn {
	if t.State != Visible {
		return t
	}
	for _, id := range t.Awaits {
		if _, waits := b.committed[id]; waits {
			return b.txns[id]
		}
	}
	return nil
}

// TokenCount is the number of tokens that clients have given, and of the keys with several uses.
func (b *BookReader) TokenCount() (all, reused int) {
	for _, w := range b.held[givenTokens].of {
		reused += len(w.later)
	}
	return b.held[givenTokens].tokens, reused
}

// TokensFull reports whether a table must wait before it gets more tokens: there are
// too many in all, and it has at least an equal share of them.
func (b *Book) TokensFull(tableID int64, lim *Limits) bool {
	all := &b.held[givenTokens]
	w := all.of[tableID]
	return all.tokens >= lim.TokenMax && w != nil && len(w.first) >= lim.TokenMax/len(all.of)
}

// reach is how far apart the transactions of two tries of a load can be.
func (l *Limits) reach(kind HeldKind) int64 {
	if kind == usedLabels {
		return l.LabelKeepMs
	}
	return l.TokenKeepMs + TokenDelayMs
}

// committedBefore is the number of commits, from the oldest, that precede a time.
func (w *window) committedBefore(clock int64) int {
	n, _ := slices.BinarySearchFunc(w.commits, clock, func(c numbered, before int64) int { return cmp.Compare(c.CommitFSM, before) })
	return n
}

// expireTokens forgets the tokens that no load can come with any more, and that no
// undecided transaction may hold a copy of.
func (b *Book) expireTokens(kind HeldKind, lim *Limits) {
	all, reach := &b.held[kind], lim.reach(kind)
	for owner, w := range all.of {
		n := w.committedBefore(b.clock - reach)
		if n == 0 {
			continue
		}
		open := b.MayHoldTokens(owner) // none for a database
		kept := n                      // those that stay move up to the unexpired ones
		for _, c := range slices.Backward(w.commits[:n]) {
			if slices.ContainsFunc(open, func(t *Txn) bool { return t.near(c.Held, reach) }) || kind == removedRows && b.needs(owner, c.Removal, open) {
				kept--
				w.commits[kept] = c
				continue
			}
			w.drop(c)
			all.tokens -= c.Tokens.Len()
		}
		clear(w.commits[:kept])
		if w.commits = w.commits[kept:]; len(w.commits) == 0 {
			delete(all.of, owner)
		}
	}
}

// MayHoldTokens are the transactions of a table whose tokens the Book does not know yet, by id.
func (b *BookReader) MayHoldTokens(tableID int64) []*Txn {
	return slices.DeleteFunc(b.sorted(maps.Keys(b.undecided)), func(t *Txn) bool { return t.TableID != tableID || t.State != Prepare || t.IsLease() })
}

// near reports whether t took its loads within reach milliseconds of those of h.
func (t *Txn) near(h *Held, reach int64) bool {
	last := t.BeginFSM()
	if t.Group != nil {
		last = t.Closes()
	}
	return t.BeginFSM() <= h.CommitFSM+reach && last >= h.BeginFSM-reach
}
