package write

import (
	"context"
	"slices"
	"time"

	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/load"
)

// Each row of a partial update says which columns it omits, so the rows of several loads can form one draft. What each
// load would do before its commit, the draft does once for all (docs/internals/protocol/changes.md#partial-updates).

const (
	// draftEarlierWait is how long a draft waits for earlier async rows, and draftCheckWait bounds that wait and the
	// checks together. After either, its loads begin transactions, which have their own timeouts and can be canceled.
	draftEarlierWait = time.Second
	draftCheckWait   = 2 * draftEarlierWait
	// leftOut is the place of a member that has failed a check.
	leftOut = -1
)

// commitDraft writes and commits a draft.
func (w *Writer) commitDraft(ctx context.Context, d *draft) (sink.Txn, sink.Outcome, error) {
	t := d.table
	if len(d.updates) > 0 {
		u := w.newPartialUpdate(w.Tables.Catalog.Placed(ctx, t, 0), &load.Partial{})
		u.txnID, u.epoch = w.underWay.drafts.Add(-1), t.Epoch
		defer w.underWay.end(u.txnID)
		if err := u.checkDraft(ctx, d); err != nil {
			w.Logger.Debug("a draft of partial updates has failed its checks, so its loads begin transactions", "table_id", t.ID, "err", err)
			return sink.Txn{}, sink.Outcome{}, err
		}
	}
	return w.Sink.CommitDraft(ctx, d.Draft, t, d.rows, nil, d.wait)
}

// checkDraft waits for earlier async rows, and leaves out the members that have a new key which they may not insert, or
// that would make a row too large. Those run alone, and get their errors or filter their rows there.
func (u *partialUpdate) checkDraft(ctx context.Context, d *draft) (err error) {
	ctx, cancel := context.WithTimeout(ctx, draftCheckWait)
	defer cancel()
	if u.versions, d.Barrier, err = u.w.Sink.AwaitBegun(ctx, u.table.ID, min(d.wait, draftEarlierWait)); err != nil {
		return err
	}
	var toCheck []int32
	var first int32
	for _, m := range d.updates {
		for _, row := range m.toCheck {
			toCheck = append(toCheck, first+row)
		}
		first += int32(m.rows.Rows())
	}
	isNew, err := u.newKeys(ctx, d.rows, toCheck)
	if err != nil {
		return err
	}
	var passed []*member
	for _, m := range d.updates {
		n := m.rows.Rows()
		if slices.Contains(isNew[:n], true) || u.checkGrowth(ctx, m.rows) != nil {
			m.place = leftOut
		} else {
			passed = append(passed, m)
		}
		isNew = isNew[n:]
	}
	if len(passed) == 0 {
		return doriserr.New(doriserr.DataQuality, "no member is left")
	}
	if len(passed) < len(d.updates) {
		d.keepOnly(passed)
	}
	return nil
}

// keepOnly rebuilds a draft from some of its updates.
func (d *draft) keepOnly(members []*member) {
	d.rows.Reset()
	d.Members = nil
	for i, m := range members {
		m.place = i
		d.rows.AppendBlock(m.rows)
		d.Members = d.Members.Append(m.Member)
	}
}
