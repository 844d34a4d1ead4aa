package exec

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/badrows"
	"dorisgo/sql/insert"
)

// rejectedOf returns the table that keeps the bad rows of t, or nil.
func (s *Server) rejectedOf(t *meta.Table) (r *meta.Table) {
	if t.Props.BadRows.Keep {
		s.Catalog.View(func(st *meta.State) { r = st.Table(t.RejectedID) })
	}
	return r
}

// keepOnlyRow keeps the bad row of a one-row INSERT, which fails with refusal because of that row.
func (in *inserter) keepOnlyRow(ctx context.Context, p *insertPlan, st *statement, mode meta.CommitMode, res *insert.Result, refusal error) error {
	if res.Bad == nil || !res.Bad.IsOnlyRow(int64(res.Loaded)) {
		return refusal
	}
	_, err := in.checkToken(p, st, mode)
	if err == nil {
		err = in.keepBadRows(ctx, p, st, mode, res.Bad)
	}
	if err != nil {
		return doriserr.New(doriserr.KindOf(refusal), "%s. The row was not kept: %s", refusal, err)
	}
	return refusal
}

// keepBadRows stores the bad rows of an INSERT that has passed its checks.
func (in *inserter) keepBadRows(ctx context.Context, p *insertPlan, st *statement, mode meta.CommitMode, bad *badrows.List) error {
	if bad == nil {
		return nil
	}
	from := badrows.Origin{At: time.Now(), User: in.vars.User, Client: in.addr.String(), Label: p.header.Label}
	_, looks := in.onDuplicate(p, st)
	joined := !looks && !p.commitsAlone() && in.txns.join()
	if looks || joined {
		mode = meta.OffMode
	} else if mode == meta.OffMode {
		from.Label = cmp.Or(from.Label, txn.InsertLabel(st.id))
	}
	if in.txns.open != nil {
		from.Label = cmp.Or(from.Label, in.txns.open.label())
		if err := in.user.TryCatchUp(ctx); err != nil { // a catalog lease does not cover labels
			return err
		}
	}
	if err := in.checkLabelFree(p.database.ID, from.Label); err != nil {
		return err
	}
	// A statement that is planned again after a schema change has stored its bad rows already.
	if numbers := bad.Numbers(); st.kept == nil || !slices.Equal(st.kept, numbers) {
		of := st.token
		if st.log != nil { // the statements of a transaction may have the same token and rows
			of.Sum += uint32(len(st.log.writes))
		}
		err := bad.Keep(from, of, func(rows *block.Block, token txn.Token) error {
			item := newLoad(st.id, bad.Into(), rows, max(mode, meta.SyncMode)) // as durable as the statement's rows
			putToken(item, token, st.beginBy)
			reply, err := in.loader.send(in.withDeadline(ctx, st, mode), bad.Into(), item)
			in.loader.written.Add(reply)
			return err
		})
		if err != nil {
			return err
		}
		st.kept = numbers
		in.srv.BadRows.Add(bad)
		in.user.Warn(fmt.Sprintf("bad rows were left out: %d kept in %s, %d not kept", bad.Len(), bad.Into().Name, bad.Omitted()))
	}
	return nil
}

// checkLabelFree refuses the repeat of a load before it stores its bad rows again.
func (in *inserter) checkLabelFree(db int64, label string) (err error) {
	in.srv.Catalog.View(func(st *meta.State) {
		if t := st.TxnByLabel(db, label); t != nil && t.State != txn.Aborted {
			err = &txn.LabelUsed{Label: label, TxnID: t.ID, State: t.State}
		}
	})
	return err
}
