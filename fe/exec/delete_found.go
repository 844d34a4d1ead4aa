package exec

import (
	"cmp"
	"context"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/series"
	"dorisgo/meta"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
)

// maxRewrittenRows bounds the rows that a DELETE stores again, since the table's writers wait meanwhile.
const maxRewrittenRows = 20_000_000

// deleteFound runs a DELETE whose condition is not a predicate, and returns the number of deleted rows. It stores a predicate
// that covers the matching rows, and in the same version the other rows under that predicate, which it spares
// (docs/internals/protocol/changes.md#other-conditions).
func (up *updater) deleteFound(ctx context.Context, u *boundUpdate) (deleted int64, err error) {
	t := u.table
	switch {
	case t.IsHistory || series.IsSeries(up.srv.Admin.Catalog.View, t):
		return 0, doriserr.New(doriserr.Unsupported, "a DELETE from %s can only compare its columns with up to %d KiB of constants, joined by AND: "+
			"SELECT the values first, and list them with IN", t.Name, maxPredicateBytes>>10)
	case variesByRow(u.stmt.Where):
		return 0, doriserr.New(doriserr.Unsupported, "a DELETE from %s evaluates its condition twice, so it cannot call any of %s: "+
			"to delete a sample, test a hash of the row's id", modelName(t), strings.Join(perRow, ", "))
	case up.srv.Catalog.FeatureLevel() < meta.TxnDeleteLevel:
		return 0, doriserr.New(doriserr.Unsupported, "until the cluster's upgrade is finished, a DELETE from %s can only compare its columns with constants, joined by AND", modelName(t))
	}
	cover := change.NewCover(t, u.stmt.Where)
	matching, err := up.translateFor(ctx, u, rowsOf(u, cover.Names(), u.stmt.Where))
	if err != nil {
		return 0, err
	}
	if up.txns.inTransaction() {
		return up.deleteFoundAtCommit(ctx, u, matching, cover)
	}
	if err := up.srv.Admin.Histories.Await(ctx, t); err != nil {
		return 0, err
	}
	err = up.withLease(ctx, u, matching, func(ctx context.Context, lease *dispatch.Lease) error {
		cover = change.NewCover(t, u.stmt.Where) // a lease may run its work again
		if err := up.reader.read(ctx, up.newID(), matching, dispatch.Sink{Block: cover.Add}); err != nil || cover.Rows == 0 {
			return err
		}
		return up.replaceCovered(ctx, u, lease, cover)
	})
	return cover.Rows, err
}

// replaceCovered has a backend write the predicate of a cover, and the rows under it that the DELETE does not match.
func (up *updater) replaceCovered(ctx context.Context, u *boundUpdate, lease *dispatch.Lease, cover *change.Cover) error {
	c, err := up.bindCover(ctx, u, cover)
	if err != nil {
		return err
	}
	covered, err := up.countRows(ctx, u, c.where)
	if err != nil {
		return err
	}
	others := covered - cover.Rows
	if others > maxRewrittenRows {
		return doriserr.New(doriserr.ExceededLimit, "nothing was deleted: the %d matching rows are spread among %d others, and a DELETE can store only %d again. "+
			"Delete from one partition or one period at a time", cover.Rows, others, maxRewrittenRows)
	}
	b := newBackendInsert(up.caller, u.db, u.table, columnNames(u.table), u.env.Now)
	b.lease = lease
	b.job.Load.Deletes = [][]byte{block.AppendPredicate(nil, c.predicate)}
	b.job.Load.Stored = true
	b.job.Load.Partitions = u.stmt.Target.Partitions
	if err := up.reader.withQuery(ctx, up.newID(), c.others, func(r *dispatch.Query) error { return b.write(ctx, r) }); err != nil {
		return err
	}
	if err := checkRewritten(b.result); err != nil {
		return err
	}
	if int64(b.result.Loaded) != others {
		return doriserr.New(doriserr.Deadlock, "nothing was deleted: a partition of the table or the result of a subquery has changed meanwhile. "+
			"Try again, and if the subquery keeps changing, copy its result into a table first")
	}
	lease.Removes(u.table, c.predicate, cover.Removed())
	return lease.Wrote(b.outcome, 0)
}

// deleteFoundAtCommit adds the predicate of a cover and the other rows under it to the transaction. The commit fails if
// those rows or the matching ones have changed meanwhile.
func (up *updater) deleteFoundAtCommit(ctx context.Context, u *boundUpdate, matching *translate.Translated, cover *change.Cover) (deleted int64, err error) {
	if err := up.joinWithDelete(u); err != nil {
		return 0, err
	}
	open := up.txns.open
	defer func(before change.Mark) {
		if err != nil {
			open.Rewind(before)
		}
	}(open.Mark())
	if err := up.holdRows(ctx, u, matching, dispatch.Sink{Block: cover.Add}); err != nil || cover.Rows == 0 {
		return 0, err
	}
	c, err := up.bindCover(ctx, u, cover)
	if err != nil {
		return 0, err
	}
	others := up.reader.newBuffer(change.MaxRows, foundBytes)
	defer others.Release()
	if err := up.holdRows(ctx, u, c.others, others.sink()); err != nil {
		return 0, err
	}
	target, err := insert.NewTarget(u.table, columnNames(u.table), u.env.Now, u.env.Now.Location(), true)
	if err != nil {
		return 0, err
	}
	if err := target.IntoAgain(nil); err != nil {
		return 0, err
	}
	conv, rows := insert.NewConverter(target), block.New(u.table.Types())
	if err := cmp.Or(conv.Append(rows, others.rows), checkRewritten(conv.Result())); err != nil {
		return 0, err
	}
	return cover.Rows, open.Delete(change.Delete{Table: u.table, Predicate: c.predicate, Removed: cover.Removed()}, rows)
}

// boundCover is a change.Cover in the forms that queries and tablets take.
type boundCover struct {
	where     syntax.Expr
	predicate block.Predicate
	// others selects the rows under the predicate that the DELETE does not match.
	others *translate.Translated
}

// bindCover reads the predicate back from the SQL, like that of any DELETE, so that both are sure to match the same rows.
func (up *updater) bindCover(ctx context.Context, u *boundUpdate, cover *change.Cover) (c boundCover, err error) {
	if terms := cover.Predicate(maxPredicateBytes); terms != nil {
		c.where, err = syntax.ParseExpr(translate.Condition(u.table, terms), false)
		if err != nil {
			return c, err
		}
	}
	c.predicate = up.predicateOf(ctx, u, c.where)
	if c.predicate == nil {
		return c, doriserr.New(doriserr.Internal, "nothing was deleted: the values of the matching rows make no predicate")
	}
	var unmatched syntax.Expr = &syntax.Unary{Op: syntax.IsNotTrue, X: u.stmt.Where}
	if c.where != nil {
		unmatched = &syntax.Logic{Op: syntax.And, Args: []syntax.Expr{c.where, unmatched}}
	}
	c.others, err = up.translateFor(ctx, u, rowsOf(u, columnNames(u.table), unmatched))
	return c, err
}

func (up *updater) countRows(ctx context.Context, u *boundUpdate, where syntax.Expr) (n int64, _ error) {
	query := selectOf(&syntax.Call{Name: "count", Star: true})
	query.From, query.Where = u.stmt.From, where
	tr, err := up.translateFor(ctx, u, query)
	if err != nil {
		return 0, err
	}
	err = up.reader.read(ctx, up.newID(), tr, dispatch.Sink{Block: func(b *block.Block) error {
		for row := range b.Rows() {
			n += b.Col(0).Int64(row)
		}
		return nil
	}})
	return n, err
}

// checkRewritten refuses a DELETE that would lose or change a row which it does not match.
func checkRewritten(res insert.Result) error {
	if res.Filtered+res.Unconverted == 0 {
		return nil
	}
	return doriserr.New(doriserr.DataQuality, "nothing was deleted: a row among the matching ones cannot be stored again, so compare only columns with constants, joined by AND: %s",
		cmp.Or(res.FirstError, res.FirstUnconverted))
}
