package write

import (
	"context"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/internal/batch"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// The small loads that wait for a table at the same time become the members of one draft, and so share
// a commit and a version (docs/internals/protocol/commit.md#members).

const (
	// maxDraftBytes bounds the rows of the members of a draft.
	maxDraftBytes = 4 * txn.MaxMemberBytes
	// maxReturnWait bounds the wait for the clients of the last draft, who come back through a frontend.
	maxReturnWait = 5 * time.Millisecond
	// draftPatience is how long a draft may hold up the next one, whose rows may be for other tablets.
	draftPatience = 100 * time.Millisecond
	// quietSpareBytes is the largest block that is kept for a lone client, since thousands of tables may have one.
	quietSpareBytes = 8 << 10
)

// draftKey is what the members of a draft were planned on.
type draftKey struct {
	tableID int64
	epoch   uint64
	schema  int32
	// partial keeps partial updates apart: their rows have one more column, and their publish is slower.
	partial bool
}

// draft has the rows of its members in their order. So of two rows with one key, that of the later transaction wins.
type draft struct {
	txn.Draft
	// table is what the first member was planned on.
	table  *meta.Table
	rows   *block.Block
	opened time.Time
	// wait is the shortest time that a member would wait for VISIBLE.
	wait time.Duration
	// joined counts the members, with those that are left out later.
	joined int
	// updates are the members, if they are partial updates.
	updates []*member

	// These are the outcome of the commit.
	tx  sink.Txn
	out sink.Outcome
	err error
}

// member is a load that asks for a place in a draft.
type member struct {
	txn.Member
	table *meta.Table
	// The rows are in rows, or else in encoded.
	rows    *block.Block
	encoded []byte
	// partial is nil unless the load is a partial update. Its rows then end with rowset.GivenColumn when it joins,
	// and toCheck are those whose keys must be in the table.
	partial *load.Partial
	toCheck []int32
	// place is the member's among those of its draft, or leftOut. It is final once the draft is done.
	place int
	// madeFSM is a time of the FSM's clock before the load's request existed.
	madeFSM int64
	// firstAutoID is the first automatic id in the rows, or 0.
	firstAutoID int64
	// wait is how long the load would wait for VISIBLE.
	wait time.Duration
}

// newDrafts returns the batcher of drafts, which fail at once after ctx has ended.
func (w *Writer) newDrafts(ctx context.Context) *batch.Batcher[draftKey, draft] {
	return batch.New[draftKey](batch.Options[draft]{
		Run: func(d *draft) {
			d.tx, d.out, d.err = w.commitDraft(ctx, d)
			if d.err == nil {
				w.Pulse.AddCommit(d.table.ID, d.opened)
			}
		},
		Reuse: (*draft).emptied, Enough: txn.MaxMembers, MaxWait: maxReturnWait, MaxTurn: draftPatience,
	})
}

// joinDraft adds a load to a draft, and waits for the outcome or the end of ctx. Unless the transaction is
// Committed, the load must begin one of its own.
func (w *Writer) joinDraft(ctx context.Context, m *member) (sink.Txn, sink.Outcome, groupcommit.FailedDraft) {
	t := m.table
	b, first := w.drafts.Join(draftKey{t.ID, t.Epoch, t.SchemaVersion, m.partial != nil}, m.addTo)
	if b == nil {
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{}
	}
	if first {
		w.drafts.Go(b) // a member that ran the draft itself could not leave a disk that hangs
	}
	select {
	case <-b.Done():
	case <-ctx.Done():
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{Unanswered: true, MadeFSM: m.madeFSM}
	}
	d := &b.Value
	if m.place == leftOut {
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{}
	}
	if d.err != nil {
		return sink.Txn{}, sink.Outcome{}, groupcommit.DraftFailure(d.err, m.madeFSM)
	}
	tx := d.tx
	tx.ID += int64(m.place)
	return tx, d.out, groupcommit.FailedDraft{}
}

// addTo copies the member's rows into a draft. It reports false if the draft is full, or the rows cannot be read.
func (m *member) addTo(d *draft) bool {
	if d.rows == nil {
		d.rows = block.New(m.types())
	}
	if d.joined == 0 {
		*d = draft{Draft: txn.Draft{MadeFSM: m.madeFSM}, table: m.table, rows: d.rows, opened: time.Now(), wait: m.wait}
	} else if d.joined >= txn.MaxMembers || d.rows.Bytes() >= maxDraftBytes {
		return false
	}
	if ok := m.appendTo(d.rows); !ok {
		return false
	}
	d.Members = d.Members.Append(m.Member)
	d.MadeFSM = min(d.MadeFSM, m.madeFSM)
	d.wait = min(d.wait, m.wait)
	d.AddAutoID(m.firstAutoID)
	if m.partial != nil {
		d.updates = append(d.updates, m)
	}
	m.place = d.joined
	d.joined++
	return true
}

func (m *member) types() []value.Type {
	if m.rows != nil {
		return m.rows.Types()
	}
	return m.table.Types()
}

// appendTo adds all rows of the member to a block, or none.
func (m *member) appendTo(b *block.Block) bool {
	if m.rows != nil {
		b.AppendBlock(m.rows)
		return true
	}
	before := b.Rows()
	rest, err := block.DecodeAppend(b, m.encoded)
	ok := err == nil && len(rest) == 0 && b.Rows()-before == int(m.LoadedRows)
	if !ok {
		b.Truncate(before)
	}
	return ok
}

// emptied returns a draft without members, which has the block of d if that is worth keeping.
func (d *draft) emptied() draft {
	if d.joined == 1 && d.rows.MemSize() > quietSpareBytes {
		return draft{}
	}
	d.rows.Reset()
	return draft{rows: d.rows}
}
