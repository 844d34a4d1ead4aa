package exec

import (
	"context"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
)

// handOver sends rows to a backend as one load. If a load with riders is refused, handOver sends the statement's own rows alone.
func (in *inserter) handOver(ctx context.Context, p *insertPlan, st *statement, mode meta.CommitMode, rows *block.Block, res *insert.Result, w *output) (*bepb.LoadReply, error) {
	item := in.encodeItem(st.id, rows)
	in.describeLoad(item, p, st)
	item.Mode, item.Rows, item.Filtered = int32(mode), int64(rows.Rows()), int64(res.Filtered)
	item.FirstAutoId = res.FirstID
	if item.Partial != nil { // a partial update waits for earlier async rows
		var end context.CancelFunc
		ctx, end = w.UntilGone(ctx)
		defer end()
	}
	if mode == meta.OffMode && item.Label == "" {
		item.Label = txn.InsertLabel(st.id)
	}
	reply, err := in.loader.send(ctx, p.table, item)
	if err == nil {
		in.riders.reply = reply
		return reply, nil
	}
	in.spare = nil // the item may still be on its way
	refused := in.riders.dismiss(err)
	if refused && ctx.Err() == nil {
		rows.Truncate(res.Loaded)
		st.id = in.newID()
		return in.handOver(ctx, p, st, mode, rows, res, w)
	}
	return nil, insertError(err, p, st)
}

// describeLoad tells a load where and how a statement writes its rows.
func (in *inserter) describeLoad(item *bepb.LoadItem, p *insertPlan, st *statement) {
	h := p.header
	item.TableId, item.SchemaVersion, item.Label, item.Partial = p.table.ID, p.table.SchemaVersion, h.Label, in.partialUpdate(p)
	item.Partitions, item.Temporary, item.Overwrite = h.Partitions, h.Temporary, in.overwriteOf(h, p.table)
	putToken(item, st.token, st.beginBy)
}

// encodeItem encodes rows as a load. Nobody reads a load once it is answered, so the next call uses the same memory.
func (in *inserter) encodeItem(id [16]byte, rows *block.Block) *bepb.LoadItem {
	if in.spare == nil || cap(in.spare.Block) > keptBytes {
		in.spare = &bepb.LoadItem{}
	}
	item := in.spare
	item.RequestId, item.Block, item.Bytes = append(item.RequestId[:0], id[:]...), block.AppendEncoded(item.Block[:0], rows), int64(rows.Bytes())
	return item
}

// endGroups closes the groups of a table before an INSERT OVERWRITE commits, so that their rows are replaced too.
func (in *inserter) endGroups(ctx context.Context, p *insertPlan) error {
	if !p.header.Overwrite {
		return nil
	}
	if err := in.srv.Admin.PrepareRefill(ctx, p.table); err != nil {
		return dispatch.NotStored(err)
	}
	return dispatch.NotStored(in.srv.Admin.EndGroups(ctx, p.table))
}

// insertError gives the failed load of a prepared INSERT the error that Doris has for it.
func insertError(err error, p *insertPlan, st *statement) error {
	if st.prepared == nil {
		return err
	}
	switch doriserr.KindOf(err) {
	case doriserr.Internal, doriserr.DataQuality, doriserr.NoBackend, doriserr.FewReplicas:
		return doriserr.New(doriserr.GroupCommitInsert, "group commit insert failed. db: %s, table: %s, query: %s, status: %s",
			p.db, p.table.Name, queryID(st.id), err)
	}
	return err
}

// answer ends an INSERT whose load a backend has accepted.
func (in *inserter) answer(p *insertPlan, st *statement, res *insert.Result, reply *bepb.LoadReply, w *output) error {
	in.loader.warnOfReloadedHistory(p.header, p.table)
	in.warnOfNoGroup(st.noGroup)
	r := receipt{id: st.id, db: p.db, table: p.table.Name, rows: *res, prepared: st.prepared != nil, reused: st.reused, hasToken: st.token.Key != 0, computed: st.computed}
	return in.loader.answer(&r, reply, w)
}
