package meta

import (
	"slices"

	"pgregory.net/rapid"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// modelDraft is a draft's command, which may arrive at any time and any number of times.
type modelDraft struct {
	c       *CommitTxn
	backend int
	// begins are those that its loads send if it fails: one for each member, or one for the sync group.
	begins []*BeginTxn
	// txn is nil until the draft is committed.
	txn *modelTxn
}

func (m *model) draft(t *rapid.T) {
	n, b := len(m.drafts), rapid.IntRange(0, modelOwners-1).Draw(t, "backend")
	table, owner := m.s.Table(m.tables[rapid.IntRange(0, 1).Draw(t, "table")].ID), txn.Owner{BackendID: m.backends[b].id, BootEpoch: m.backends[b].boot}
	draft := &txn.Draft{ID: 1<<62 + int64(n), MadeFSM: m.clock, TableID: table.ID, TableIndex: table.ModIndex, TimeoutMs: 60000}
	d := &modelDraft{backend: b, c: &CommitTxn{
		Draft: draft, Owner: owner, Partitions: m.someRowsets(t, table, draft.ID), Small: rapid.Bool().Draw(t, "small"), WallMs: 2,
	}}
	members := rapid.IntRange(0, 4).Draw(t, "members")
	for i := range max(members, 1) {
		begin := &BeginTxn{
			RequestID: [16]byte{253, byte(n), byte(n >> 8), byte(i), 1}, DBID: m.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion,
			Owner: owner, TimeoutMs: 60000, WallMs: 1,
		}
		if members == 0 {
			draft.GroupID, begin.Label, begin.Group = begin.RequestID, txn.GroupLabel(begin.RequestID), &txn.GroupRecord{}
		} else {
			draft.Members, begin.Label = draft.Members.Append(txn.Member{RequestID: begin.RequestID, TimeoutMs: 60000}), txn.InsertLabel(begin.RequestID)
		}
		d.begins = append(d.begins, begin)
	}
	m.drafts = append(m.drafts, d)
	if rapid.Bool().Draw(t, "arrives at once") {
		m.deliverDraft(t, d)
	}
}

func (m *model) someDraft(t *rapid.T) *modelDraft {
	if len(m.drafts) == 0 {
		t.Skip("no draft yet")
	}
	return m.drafts[len(m.drafts)-1-rapid.IntRange(0, min(len(m.drafts), 4)-1).Draw(t, "draft from the end")]
}

func (m *model) commitDraft(t *rapid.T) { m.deliverDraft(t, m.someDraft(t)) }

// txnOf is what a begin of one of the draft's loads opens.
func (m *model) txnOf(d *modelDraft, c *BeginTxn) *modelTxn {
	return &modelTxn{
		id: m.s.NextTxnID(), table: c.TableID, label: c.Label, req: c.RequestID, state: txn.Prepare, backend: d.backend, boot: c.Owner.BootEpoch, owner: 1,
		group: c.Group != nil, made: true, deadline: m.clock + c.TimeoutMs, published: map[int64]bool{}, since: -1, passed: map[int64]int64{},
	}
}

// begun reports whether a request has ever had a transaction of its own, forgotten or not.
func (m *model) begun(c *BeginTxn) bool {
	return slices.ContainsFunc(m.txns, func(x *modelTxn) bool { return x.req == c.RequestID })
}

// expired reports whether a draft is too old, or older than the end of a forgotten transaction.
func (m *model) expired(d *modelDraft) bool {
	made := d.c.Draft.MadeFSM
	return made < m.clock-txn.DraftLifeMs || slices.ContainsFunc(m.txns, func(x *modelTxn) bool { return x.forgotten && made < x.finishedAt })
}

// deliverDraft wants a draft committed once at most, and never after one of its loads has begun.
func (m *model) deliverDraft(t *rapid.T, d *modelDraft) {
	c, table, x := d.c, m.s.Table(d.c.Draft.TableID), m.txnOf(d, d.begins[0])
	x.members = c.Draft.Members.Len()
	switch {
	case c.Owner.BootEpoch != m.backends[d.backend].boot:
		m.applyWant(t, c, doriserr.StaleEpoch, false)
	case table.ModIndex != c.Draft.TableIndex:
		m.applyWant(t, c, doriserr.SchemaChanged, false)
	case d.txn != nil, m.expired(d):
		m.applyWant(t, c, doriserr.Conflict, false)
	case m.running()+x.size() > modelQuota:
		m.applyWant(t, c, doriserr.ExceededLimit, false)
	case slices.ContainsFunc(d.begins, m.begun):
		m.applyWant(t, c, doriserr.Conflict, false)
	case table.Keys == UniqueKeys && m.waits(x):
		m.applyWant(t, c, doriserr.Blocked, false)
	case !m.majority(c.Partitions):
		m.applyWant(t, c, doriserr.FewReplicas, false)
	default:
		d.txn, m.txns, m.begins = x, append(m.txns, x), append(m.begins, d.begins[0])
		m.backends[d.backend].used = c.Owner.BootEpoch
		m.commitWell(t, x, c)
	}
}

// giveUpDraft sends the begin of one of a draft's loads. It finds its member if the draft is committed.
func (m *model) giveUpDraft(t *rapid.T) {
	d := m.someDraft(t)
	i := rapid.IntRange(0, len(d.begins)-1).Draw(t, "load")
	c, be := d.begins[i], m.backends[d.backend]
	switch {
	case c.Owner.BootEpoch != be.boot:
		m.applyWant(t, c, doriserr.StaleEpoch, false)
	case d.txn != nil && !d.txn.forgotten:
		if res := m.applyWant(t, c, 0, true); res.Txn.ID != d.txn.id+int64(i) || res.Txn.DraftID != d.c.Draft.ID {
			t.Fatalf("load %d of transaction %d begins %+v", i, d.txn.id, res.Txn)
		}
	case d.txn != nil, m.begun(c):
		t.Skip("the load has had its transaction")
	case be.drained && c.Group != nil:
		m.applyWant(t, c, doriserr.NotAdmitted, false)
	case m.running() >= modelQuota:
		m.applyWant(t, c, doriserr.ExceededLimit, false)
	default:
		m.txns, m.begins, be.used = append(m.txns, m.txnOf(d, c)), append(m.begins, c), be.boot
		m.applyWant(t, c, 0, true)
	}
}

// checkDrafts looks each member up in all ways. Replicas may remove a draft's rows only if it can no longer be committed.
func (m *model) checkDrafts(t *rapid.T) {
	for _, d := range m.drafts {
		gone, known := m.s.DraftGone(d.c.Draft.ID, d.c.Draft.MadeFSM), d.txn != nil && !d.txn.forgotten
		if known && gone || d.txn == nil && gone != m.expired(d) {
			t.Fatalf("draft %d is gone: %t, and its transaction is %+v", d.c.Draft.ID, gone, d.txn)
		}
		if d.txn == nil {
			continue
		}
		for i, c := range d.begins {
			id := d.txn.id + int64(i)
			for _, got := range []*txn.Txn{m.s.Txn(id), m.s.TxnByRequest(c.RequestID), m.s.TxnByLabel(m.db, c.Label)} {
				if (got != nil) != known || known && (got.ID != id || got.Label != c.Label || got.State != d.txn.state) {
					t.Fatalf("a look-up of transaction %d gives %+v, and its record is %+v", id, got, d.txn)
				}
			}
		}
	}
}
