package txn

import (
	"iter"
	"maps"
	"slices"
)

// Book is every transaction, label, group record and partition version. All
// methods cost what they touch, not what the Book holds, unless said otherwise.
type Book struct{ BookReader }

// BookReader has a Book's data, and those of its methods that change nothing and whose answers hold without a look at
// the catalog. meta.State offers them as its own.
type BookReader struct {
	// clock is the FSM's: the sum of leaders' monotonic ticks, milliseconds.
	clock int64
	// term and termMs are the term of the last tick and the time ticked in it.
	term   uint64
	termMs int64
	nextID int64
	// forgottenBefore is 0 below the feature level of drafts.
	forgottenBefore int64

	// txns has the transactions that are not in the archive. requests, drafts and the labels of dbs name only those.
	txns    map[int64]*Txn
	archive *archive
	// settling are the ids that the next Archive looks at.
	settling []int64
	requests map[[16]byte]int64
	// drafts maps a DraftID to its transaction, for as long as txns has that.
	drafts map[int64]int64
	dbs    map[int64]*dbBook
	// undecided are PREPARE and PRECOMMITTED, committed are COMMITTED.
	undecided, committed map[int64]struct{}
	// leases are the undecided leases.
	leases map[int64]struct{}
	// groups are the unreleased group records with WAL, under each of their keepers.
	groups map[int64]map[int64]struct{}
	// inWAL are the undecided ones of those, by table.
	inWAL map[int64]map[int64]struct{}
	// pins counts for each transaction the partitions whose publish log names
	// it.
	pins map[int64]pin
	// logged is the sum of their bytes.
	logged int64
	parts  map[int64]*partition
	// lacking has those with missing versions, and until the next tick some that had them.
	lacking map[*partition]struct{}
	// unreconciled counts those that wait for Reconcile.
	unreconciled int
	held         [heldKinds]windows
	// Visits counts the work on partitions for tests.
	Visits Visits
}

// dbBook is what labels and quota need of one database.
type dbBook struct {
	// labels maps to the newest transaction with the label.
	labels map[string]int64
	// quota counts transactions that are named, not final and without a WAL.
	quota int
	// chosen and made are the transactions that may be forgotten, oldest first:
	// those whose label a client chose, and those whose label a server made.
	// Each has the limits for itself, so that the thousands of a busy group
	// commit push out no label that a client may come back with.
	chosen, made queue
}

// queue has finished transactions, oldest first.
type queue struct {
	// entries is only appended to, shortened or replaced, so an Image can share it.
	entries []finished
	// labels counts each member of a shared commit.
	labels int
}

func (q *queue) push(t *Txn, since int64) {
	q.entries = append(q.entries, finished{t.ID, since})
	q.labels += t.size()
}

// queues are both queues of finished transactions.
func (d *dbBook) queues() [2]*queue { return [2]*queue{&d.chosen, &d.made} }

// queue is the one that a transaction belongs in.
func (d *dbBook) queue(t *Txn) *queue {
	if t.labelMade() {
		return &d.made
	}
	return &d.chosen
}

// finished is an entry of the queue of labels that may be given up.
type finished struct {
	txnID int64
	// since is when the entry was queued, in FSM milliseconds.
	since int64
}

// Limits are the settings that the rules depend on. They are part of the
// replicated state.
type Limits struct {
	// MaxRunningPerDB is max_running_txn_num_per_db.
	MaxRunningPerDB int
	// LabelKeepMs is streaming_label_keep_max_second, in milliseconds.
	LabelKeepMs int64
	// LabelMax is label_num_threshold: a database with more finished
	// transactions whose labels clients chose forgets the oldest, but none
	// younger than LabelGraceMs, so that whoever asks for a lost answer still
	// finds it. The same holds for those whose labels servers made.
	LabelMax     int
	LabelGraceMs int64
	// TickGraceMs is how long a new leader's ticks must have run before
	// anything expires.
	TickGraceMs int64
	// PublishLogMax is how many versions a partition's publish log keeps for
	// backends that are not alive.
	PublishLogMax int
	// TokenKeepMs is how long after its first try a load may be repeated with its token.
	// TokenMax bounds the tokens of all tables, see TokensFull.
	TokenKeepMs int64
	TokenMax    int
	// Drafts says that the cluster's feature level allows drafts, and HoldLabels that a label outlives its transaction.
	Drafts, HoldLabels bool
}

// DefaultLimits are Doris' defaults.
func DefaultLimits() Limits {
	return Limits{
		MaxRunningPerDB: 10000, LabelKeepMs: 43200_000, LabelMax: 2000, LabelGraceMs: 180_000, TickGraceMs: 5000, PublishLogMax: 10000,
		TokenKeepMs: 600_000, TokenMax: 10_000_000,
	}
}

// NewBook is an empty Book whose first transaction id is 1.
func NewBook() *Book {
	b := &Book{BookReader{
		nextID: 1, archive: newArchive(), txns: map[int64]*Txn{}, requests: map[[16]byte]int64{}, dbs: map[int64]*dbBook{},
		undecided: map[int64]struct{}{}, committed: map[int64]struct{}{}, groups: map[int64]map[int64]struct{}{},
		pins: map[int64]pin{}, parts: map[int64]*partition{}, leases: map[int64]struct{}{},
		inWAL: map[int64]map[int64]struct{}{}, drafts: map[int64]int64{}, lacking: map[*partition]struct{}{},
	}}
	for kind := range b.held {
		b.held[kind].of = map[int64]*window{}
	}
	return b
}

// Clock is the FSM's time in milliseconds.
func (b *BookReader) Clock() int64 { return b.clock }

// NextTxnID is the id of the next transaction.
func (b *BookReader) NextTxnID() int64 { return b.nextID }

// Txn is a transaction by id, nil if it is unknown or forgotten. The id of a draft finds the record of its commit.
func (b *BookReader) Txn(id int64) *Txn {
	t := b.record(id)
	if !IsDraftID(id) && (t == nil || len(t.Members) > 0) {
		if t = b.recordOf(id); t != nil {
			t = t.member(int(id - t.ID))
		}
	}
	if t == nil || t.Forgotten {
		return nil
	}
	return t
}

// record is what the Book keeps under the id of a transaction or of a draft, or nil.
func (b *BookReader) record(id int64) *Txn {
	switch {
	case !IsDraftID(id):
		return b.find(id)
	case b.drafts[id] != 0:
		return b.txns[b.drafts[id]]
	}
	return b.archive.byDraft(id)
}

// find is the record under a transaction's id, or nil.
func (b *BookReader) find(id int64) *Txn {
	if t := b.txns[id]; t != nil {
		return t
	}
	return b.archive.get(id)
}

// Archive packs the transactions that have settled. It changes no answer of the Book, and is called between commands,
// so that a rule finds a transaction that it has just changed in txns.
func (b *Book) Archive() {
	for _, id := range b.settling {
		// One whose label a later transaction has taken stays, since the archive would find it by that label.
		if t := b.txns[id]; t != nil && t.settled() && (t.Label == "" || b.db(t.DBID).labels[t.Label] == id) {
			b.unname(t)
			b.remove(t)
			b.archive.add(t)
		}
	}
	b.settling = b.settling[:0]
}

// Gone reports whether a transaction was decided, is forgotten, and no replica
// needs anything of it any more: it was aborted, or it is durable on every one.
func (b *Book) Gone(id int64) bool {
	return id > 0 && id < b.nextID && b.txns[id] == nil && !b.archive.has(id)
}

// ByLabel is the newest transaction with a label, nil if there is none.
func (b *Book) ByLabel(dbID int64, label string) *Txn {
	if t := b.recordByLabel(dbID, label); t != nil {
		return t
	}
	if t := b.memberByLabel(dbID, label); t != nil {
		return t
	}
	return b.byUsedLabel(dbID, label)
}

func (b *Book) recordByLabel(dbID int64, label string) *Txn {
	if d := b.dbs[dbID]; d != nil && d.labels[label] != 0 {
		return b.txns[d.labels[label]]
	}
	if found := b.archive.byLabel(dbID, label); len(found) > 0 {
		return found[len(found)-1]
	}
	return nil
}

// TxnsByLabel are the records of a database that have a label, in id order. It walks those that are not settled.
func (b *BookReader) TxnsByLabel(dbID int64, label string) []*Txn {
	all := b.archive.byLabel(dbID, label)
	for _, t := range b.txns {
		if t.Label == label && t.DBID == dbID && !t.Forgotten && !t.Unnamed() {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, byID)
	return all
}

// TxnByRequest is the transaction that a request began, nil if there is none.
func (b *BookReader) TxnByRequest(id [16]byte) *Txn {
	if begun := b.begunBy(id); begun != 0 {
		return b.Txn(begun)
	}
	return nil
}

func (b *BookReader) begunBy(request [16]byte) int64 {
	if id := b.requests[request]; id != 0 {
		return id
	}
	return b.archive.byRequest(request)
}

// Txns are the records of a database (0: of all) in id order: see Txn.Loads. It unpacks all of them, unlike TxnRecords.
func (b *BookReader) Txns(dbID int64) []*Txn { return slices.Collect(b.TxnRecords().Of(dbID)) }

// Committed are the records that wait to become VISIBLE, in id order.
func (b *Book) Committed() []*Txn { return b.sorted(maps.Keys(b.committed)) }

// Undecided are the PREPARE and PRECOMMITTED transactions, in id order.
func (b *Book) Undecided() []*Txn { return b.sorted(maps.Keys(b.undecided)) }

// Groups are the groups whose WAL a backend has not released, in id order.
func (b *BookReader) Groups(backendID int64) []*Txn { return b.sorted(maps.Keys(b.groups[backendID])) }

// Held are the Groups of a backend, and the unreleased ones whose copy there is gone, in id
// order. It walks all unreleased groups.
func (b *Book) Held(backendID int64) []*Txn {
	return b.unreleased(func(t *Txn) bool { return t.Origin() == backendID || t.Witness() == backendID })
}

// GroupCount is the number of Groups.
func (b *Book) GroupCount(backendID int64) int { return len(b.groups[backendID]) }

// LostGroups are the groups whose loss no operator has acknowledged, those of dropped
// backends included, in id order. It walks all unreleased groups.
func (b *BookReader) LostGroups() []*Txn {
	return b.unreleased(func(t *Txn) bool { return t.Group.Lost })
}

// TableGroups are the unreleased groups with WAL of a table over all backends,
// in id order. It walks all unreleased groups.
func (b *BookReader) TableGroups(tableID int64) []*Txn {
	return b.unreleased(func(t *Txn) bool { return t.TableID == tableID })
}

func (b *BookReader) unreleased(which func(*Txn) bool) []*Txn {
	var ids []int64
	for _, set := range b.groups {
		for id := range set {
			if which(b.txns[id]) {
				ids = append(ids, id)
			}
		}
	}
	return slices.Compact(b.sorted(slices.Values(ids)))
}

// OpenGroups are the PREPARE groups of a table, sync ones included, in id order. It leaves out those that are
// lost: no one waits for them. It walks all undecided transactions.
func (b *BookReader) OpenGroups(tableID int64) []*Txn {
	return slices.DeleteFunc(b.sorted(maps.Keys(b.undecided)), func(t *Txn) bool { return t.TableID != tableID || t.Group == nil || t.Group.Lost })
}

// Running is how many transactions of a database count towards
// max_running_txn_num_per_db.
func (b *Book) Running(dbID int64) int {
	if d := b.dbs[dbID]; d != nil {
		return d.quota
	}
	return 0
}

func (b *BookReader) sorted(ids iter.Seq[int64]) []*Txn {
	keys := slices.Sorted(ids)
	out := make([]*Txn, len(keys))
	for i, id := range keys {
		out[i] = b.txns[id]
	}
	return out
}

func (b *Book) db(id int64) *dbBook {
	d := b.dbs[id]
	if d == nil {
		d = &dbBook{labels: map[string]int64{}}
		b.dbs[id] = d
	}
	return d
}

// insert adds a transaction to the maps. Its label must be free.
func (b *Book) insert(t *Txn) {
	b.txns[t.ID] = t
	if t.DraftID != 0 {
		b.drafts[t.DraftID] = t.ID
	}
	if t.Forgotten {
		return
	}
	for i, m := range t.Members.known() {
		b.requests[m.RequestID] = t.ID + int64(i)
	}
	if t.Label != "" {
		b.db(t.DBID).labels[t.Label] = t.ID
	}
	if t.RequestID != [16]byte{} {
		b.requests[t.RequestID] = t.ID
	}
	b.index(t, 1)
	if t.settled() {
		b.settling = append(b.settling, t.ID)
	}
}

// unname removes a transaction's labels and request ids from the maps.
func (b *Book) unname(t *Txn) {
	if labels := b.db(t.DBID).labels; labels[t.Label] == t.ID {
		delete(labels, t.Label)
	}
	delete(b.requests, t.RequestID)
	for _, m := range t.Members.known() {
		delete(b.requests, m.RequestID)
	}
}

// remove drops the record of a transaction that no index names any more.
func (b *Book) remove(t *Txn) {
	delete(b.txns, t.ID)
	delete(b.drafts, t.DraftID)
}

// replace puts a new object in a transaction's place and keeps the indexes.
func (b *Book) replace(old, t *Txn) {
	if b.txns[t.ID] == nil && b.archive.has(t.ID) {
		b.archive.remove(old)
		b.insert(old)
	}
	b.index(old, -1)
	b.txns[t.ID] = t
	b.index(t, 1)
	if t.settled() {
		b.settling = append(b.settling, t.ID)
	}
}

// index adds (sign 1) or removes (sign -1) a transaction in the indexes that
// depend on its state.
func (b *Book) index(t *Txn, sign int) {
	set(b.undecided, t.ID, sign > 0 && t.State.Undecided())
	set(b.leases, t.ID, sign > 0 && t.State.Undecided() && t.IsLease())
	set(b.committed, t.ID, sign > 0 && t.State == Committed)
	if !t.State.Final() && !t.HasWAL() && !t.Unnamed() {
		b.db(t.DBID).quota += sign * t.size()
	}
	if t.HasWAL() {
		for _, id := range t.keepers() {
			setIn(b.groups, id, t.ID, sign > 0)
		}
		setIn(b.inWAL, t.TableID, t.ID, sign > 0 && t.State.Undecided())
	}
}

func set(m map[int64]struct{}, id int64, in bool) {
	if in {
		m[id] = struct{}{}
	} else {
		delete(m, id)
	}
}

// setIn is set for one of several sets. None is kept empty.
func setIn(sets map[int64]map[int64]struct{}, key, id int64, in bool) {
	if in && sets[key] == nil {
		sets[key] = map[int64]struct{}{}
	}
	set(sets[key], id, in)
	if len(sets[key]) == 0 {
		delete(sets, key)
	}
}
