package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/badrows"
	"dorisgo/sql/function"
	"dorisgo/sql/insert"
	"dorisgo/sql/partition"
)

// rejectedOf is the table that keeps the bad rows of t, or nil.
func (s *Server) rejectedOf(t *meta.Table) (r *meta.Table) {
	if t.Props.BadRows.Keep {
		s.Catalog.View(func(st *meta.State) { r = st.Table(t.RejectedID) })
	}
	return r
}

// checkKept fails a strict INSERT that would lose a row, or has no good one.
func (s *Session) checkKept(res *insert.Result) error {
	if !s.vars.InsertStrict() {
		return nil
	}
	if err := res.Bad.Check(int64(res.Loaded)); errors.Is(err, badrows.ErrNoGoodRow) {
		return res.Refusal
	} else if err != nil {
		return doriserr.New(doriserr.DataQuality, "%s. first_error_msg: %s", err, res.FirstError)
	}
	return nil
}

// keepOnlyRow stores the row of a one-row INSERT that fails for it with refusal.
func (s *Session) keepOnlyRow(ctx context.Context, c *cachedTarget, st *statement, mode meta.CommitMode, res *insert.Result, refusal error) error {
	if res.Bad == nil || !res.Bad.IsOnlyRow(int64(res.Loaded)) {
		return refusal
	}
	_, err := s.checkToken(c, st, mode)
	if err == nil {
		err = s.keepBadRows(ctx, c, st, mode, res.Bad)
	}
	if err != nil {
		return doriserr.New(doriserr.KindOf(refusal), "%s. The row was not kept: %s", refusal, err)
	}
	return refusal
}

// warnShortYear tells how a date such as 03/09/24 was read, unless it is empty.
func (s *Session) warnShortYear(date string) {
	if date != "" {
		s.user.WarnOnce(function.ShortYearWarning(date))
	}
}

// warnOfLosses tells of the values and rows that an INSERT which is not strict does not store.
func (s *Session) warnOfLosses(res *insert.Result) {
	const cure = "With enable_insert_strict the statement would fail instead"
	s.warnShortYear(res.ShortYear)
	for _, m := range res.Mended {
		s.user.WarnOnce(m.String())
	}
	if res.SkippedDeletes > 0 {
		s.user.WarnOnce(partition.SkipWarning(int64(res.SkippedDeletes)))
	}
	if res.Unconverted > 0 {
		s.srv.Unconverted.Add(int64(res.Unconverted))
		s.user.WarnOnce(fmt.Sprintf("values that could not be converted became NULL or were cut: %d, the first: %s. %s", res.Unconverted, strings.ToValidUTF8(res.FirstUnconverted, "?"), cure))
	}
	if res.Filtered > 0 && res.Bad == nil {
		s.user.WarnOnce(fmt.Sprintf("rows were filtered: %d. first_error_msg: %s. %s", res.Filtered, strings.ToValidUTF8(res.FirstError, "?"), cure))
	}
}

// keepBadRows stores the bad rows of an INSERT that has passed its checks.
func (s *Session) keepBadRows(ctx context.Context, c *cachedTarget, st *statement, mode meta.CommitMode, bad *badrows.List) error {
	if bad == nil {
		return nil
	}
	from := badrows.Origin{At: time.Now(), User: s.vars.User, Client: s.info.RemoteAddr.String(), Label: c.header.Label}
	if _, looks := s.onDuplicate(c, st); looks || !c.commitsAlone() && s.joinTransaction() {
		mode = meta.OffMode
	} else if mode == meta.OffMode {
		from.Label = cmp.Or(from.Label, txn.InsertLabel(st.id))
	}
	if s.txn != nil {
		from.Label = cmp.Or(from.Label, s.txn.label())
	}
	if err := s.checkLabelFree(c.dbObj.ID, from.Label); err != nil {
		return err
	}
	// A statement that is planned again after a schema change has stored them already.
	if numbers := bad.Numbers(); st.kept == nil || !slices.Equal(st.kept, numbers) {
		err := bad.Keep(from, st.token, func(rows *block.Block, token txn.Token) error {
			item := badRowsItem(st.id, bad, rows, mode)
			putToken(item, token, st.beginBy)
			reply, err := s.send(s.insertContext(ctx, st, mode), bad.Into(), item)
			s.written.Add(reply)
			return err
		})
		if err != nil {
			return err
		}
		st.kept = numbers
		s.srv.BadRows.Add(bad)
		s.user.Warn(fmt.Sprintf("bad rows were left out: %d kept in %s, %d not kept", bad.Len(), bad.Into().Name, bad.Omitted()))
	}
	return nil
}

// badRowsItem is a load that is as durable as one in the given mode when it is answered.
func badRowsItem(id [16]byte, bad *badrows.List, rows *block.Block, mode meta.CommitMode) *bepb.LoadItem {
	return &bepb.LoadItem{
		RequestId: id[:], TableId: bad.Into().ID, SchemaVersion: bad.Into().SchemaVersion, Mode: int32(max(mode, meta.SyncMode)),
		Rows: int64(rows.Rows()), Bytes: int64(rows.Bytes()), Block: block.AppendEncoded(nil, rows),
	}
}

// checkLabelFree refuses the repeat of a load before it stores its bad rows again.
func (s *Session) checkLabelFree(db int64, label string) (err error) {
	s.srv.Catalog.View(func(st *meta.State) {
		if t := st.TxnByLabel(db, label); t != nil && t.State != txn.Aborted {
			err = &txn.LabelUsed{Label: label, TxnID: t.ID, State: t.State}
		}
	})
	return err
}
