package exec

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/session"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
)

// loader sends loads to backends, and reports their outcomes to the client. INSERT, DELETE and COMMIT share it.
type loader struct {
	*caller
	// written has the session's writes that may not be visible yet. It outlives
	// a reset, since the next user of a pooled connection may be the same.
	written *dispatch.OwnWrites
}

// newLoad encodes rows as a load into t.
func newLoad(id [16]byte, t *meta.Table, rows *block.Block, mode meta.CommitMode) *bepb.LoadItem {
	return &bepb.LoadItem{
		RequestId: id[:], TableId: t.ID, SchemaVersion: t.SchemaVersion, Mode: int32(mode),
		Rows: int64(rows.Rows()), Bytes: int64(rows.Bytes()), Block: block.AppendEncoded(nil, rows),
	}
}

// send gives a load to a backend. If the load is a transaction of its own, the backend waits until it is visible.
func (ld *loader) send(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	item.VisibleMs = 0
	if meta.CommitMode(item.Mode) == meta.OffMode {
		item.VisibleMs = ld.vars.Int("insert_visible_timeout_ms")
	}
	if meta.CommitMode(item.Mode) != meta.SyncMode || ld.toldInterval {
		return ld.srv.Dispatch.Load(ctx, t, item)
	}
	start := time.Now()
	reply, err := ld.srv.Dispatch.Load(ctx, t, item)
	if text := load.IntervalWarning(t, time.Since(start)); text != "" && err == nil {
		ld.toldInterval = true
		ld.user.Warn(text + ". A connection gets this warning only once")
	}
	return reply, err
}

// receipt describes the statement whose load a backend has accepted.
type receipt struct {
	id        [16]byte
	db, table string
	rows      insert.Result
	// prepared marks the binary protocol, reused a plan of an earlier execution, and hasToken a group_commit_token.
	prepared, reused, hasToken bool
	// computed says that VALUES had expressions. Such a statement reports its real status, whether or not it joins a group.
	computed bool
}

// answer writes the OK packet with the label of a load, and keeps the load for SHOW LAST INSERT. It need not
// wait until this frontend shows the rows, since every read catches up first.
func (ld *loader) answer(r *receipt, reply *bepb.LoadReply, w *output) error {
	res := &r.rows
	ld.written.Add(reply)
	if !reply.Duplicate { // the ids that a repeat drew belong to no row
		if err := w.setFirstID(res.FirstID); err != nil {
			return err
		}
	}
	status := "PREPARE"
	if !reply.Group || r.computed {
		status = txn.State(reply.State).String()
	}
	if ld.vars.LastInsert == nil {
		ld.vars.LastInsert = &session.InsertInfo{}
	}
	*ld.vars.LastInsert = session.InsertInfo{
		TxnID: reply.TxnId, Label: reply.Label, Database: r.db, Table: r.table, Status: status,
		LoadedRows: int64(res.Loaded), FilteredRows: int64(res.Filtered),
	}
	b := appendField(w.ok.Info, "{'label':'", reply.Label)
	b = appendField(b, ", 'status':'", status)
	b = append(strconv.AppendInt(append(b, ", 'txnId':'"...), reply.TxnId, 10), '\'')
	if res.Filtered > 0 && res.FirstError != "" {
		b = appendField(b, ", 'first_error_msg':'", res.FirstError)
	}
	if reply.Group || r.prepared {
		b = append(appendQueryID(append(b, ", 'query_id':'"...), r.id), '\'')
	}
	if r.hasToken {
		b = append(b, ", 'token':'true'"...) // some clients drop comments
	}
	if reply.Duplicate {
		b = append(b, ", 'duplicate':'true'"...)
	}
	if r.reused {
		b = append(b, ", 'reuse_group_commit_plan':'true'"...)
	}
	w.ok.Info = append(b, '}')
	return w.OK(uint64(res.Loaded), uint64(max(res.Filtered, len(ld.user.Warnings))), "")
}

func appendField(b []byte, start, text string) []byte {
	return append(append(append(b, start...), text...), '\'')
}

// noteCommit records a commit of changed rows, and warns if the rows are not visible yet.
func (ld *loader) noteCommit(reply *bepb.LoadReply) {
	ld.written.Add(reply)
	if reply != nil && txn.State(reply.State) != txn.Visible {
		ld.user.Warn(fmt.Sprintf("transaction %d is committed, and its rows will be visible later", reply.TxnId))
	}
}

// alteredTable returns the current version of t if err refused rows because the columns of t have changed, and otherwise nil.
func (ld *loader) alteredTable(ctx context.Context, t *meta.Table, err error) *meta.Table {
	if t == nil || !doriserr.Is(err, doriserr.SchemaChanged) || ctx.Err() != nil {
		return nil
	}
	if err := ld.user.TryCatchUp(ctx); err != nil {
		return nil
	}
	if now, _ := ld.srv.Catalog.TableByID(t.ID); now != nil && now.SchemaVersion > t.SchemaVersion {
		return now
	}
	return nil
}
