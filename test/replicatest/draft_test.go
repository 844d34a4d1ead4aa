package replicatest

import (
	"encoding/binary"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// makeDraft has a backend write a load without a transaction, for a few members.
func (c *cluster) makeDraft(l *load, t *meta.Table, owner *backend) {
	l.id, l.owner = 1<<62+c.rng.Int64N(1<<61), txn.Owner{BackendID: owner.id, BootEpoch: owner.boot, OwnerEpoch: 1}
	l.draft = &txn.Draft{ID: l.id, MadeFSM: c.st.Clock(), TableID: t.ID, TableIndex: t.ModIndex}
	for range 1 + c.rng.IntN(3) {
		l.draft.Members = l.draft.Members.Append(txn.Member{RequestID: requestOf(l.id, l.draft.Members.Len()), TimeoutMs: 1 << 40})
	}
	c.count("draft")
}

func requestOf(draftID int64, member int) (id [16]byte) {
	binary.LittleEndian.PutUint64(id[:], uint64(draftID))
	id[8] = byte(member)
	return id
}

func (c *cluster) commandOf(l *load) *meta.CommitTxn {
	return &meta.CommitTxn{Draft: l.draft, Owner: l.owner, Partitions: c.named(l), Small: l.id%3 != 0}
}

// commitDraft reports whether the draft was committed. Without a majority its command may come again.
func (c *cluster) commitDraft(l *load) bool {
	cmd := c.commandOf(l)
	res, err := c.apply(cmd)
	c.note("draft %d: %v", l.id, err)
	switch doriserr.KindOf(err) {
	case doriserr.FewReplicas:
		c.count("commit without a majority")
		return false
	case doriserr.Conflict, doriserr.SchemaChanged, doriserr.StaleEpoch:
		c.count("draft that is refused: " + doriserr.KindOf(err).String())
		c.giveUpDraft(l)
		return false
	}
	c.must(err, "commit a draft")
	l.over, c.spent = true, append(c.spent, cmd)
	c.count("draft that is committed")
	c.noteCommit(l, res.Txn, false)
	return true
}

// giveUpDraft has one member begin a transaction of its own, which keeps the draft from being committed.
func (c *cluster) giveUpDraft(l *load) {
	if l.over {
		return
	}
	request := requestOf(l.id, c.rng.IntN(l.draft.Members.Len()))
	begin := c.beginOf(c.st.Table(l.draft.TableID), txn.InsertLabel(request))
	begin.RequestID = request
	c.do(&meta.AbortTxn{TxnID: c.do(begin).ID, Reason: "test"})
	l.over, c.spent = true, append(c.spent, c.commandOf(l))
}

// deliverSpent applies a delayed copy of a draft's command, perhaps after the log has forgotten all labels.
func (c *cluster) deliverSpent() {
	if len(c.spent) == 0 {
		return
	}
	if c.one(8) {
		c.do(&meta.CleanLabel{DBID: c.db})
	}
	cmd := pick(c, c.spent[max(0, len(c.spent)-4):])
	if _, err := c.apply(cmd); err == nil {
		c.fail("a delayed copy of draft %d was committed", cmd.Draft.ID)
	}
	c.count("delayed copy of a draft")
}

// draftGone asks the log about a draft of which the backend has rowsets.
func (b *backend) draftGone(id int64) bool {
	existed, asked := b.existed[id]
	if !asked && txn.IsDraftID(id) {
		b.existed[id] = b.c.st.Clock()
	}
	gone := asked && b.c.st.DraftGone(id, existed)
	if gone {
		b.c.count("draft that is gone")
	}
	return gone
}
