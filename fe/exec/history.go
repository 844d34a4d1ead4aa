package exec

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/history"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// addHistory gives a history to v, a materialized view that the caller may change.
func (ve *viewEditor) addHistory(ctx context.Context, db string, v *meta.Table, ttl string) error {
	h, partial, err := translate.NewHistory(v, ttl, ve.srv.Catalog.FeatureLevel)
	if err := cmp.Or(prop.CheckDated(v.Base), err); err != nil {
		return err
	}
	h.Columns, err = ve.columnsOf(ctx, partial)
	if err != nil {
		return err
	}
	for i, c := range h.Columns {
		if c.Type.Kind == value.Char || c.Type.Kind == value.VarChar { // an ALTER may lengthen the table's texts
			h.Columns[i].Type = value.Type{Kind: value.String}
		}
	}
	v.View = new(*v.View)
	v.View.Materialized = new(*v.View.Materialized)
	v.View.Materialized.History = h
	_, _, err = translate.BindView(db, v, ve.translator.env())
	return err
}

// setTTL runs ALTER MATERIALIZED VIEW.
func (ve *viewEditor) setTTL(ctx context.Context, st *ddl.SetViewTTL) error {
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	db, err := ve.user.DatabaseOf(st.Name)
	if err := cmp.Or(err, ve.user.CatchUp(ctx)); err != nil {
		return err
	}
	v, _ := ve.srv.Catalog.Table(db, st.Name.Table)
	if err := ddl.CheckMaterialized(v, st.Name.Table, ""); err != nil {
		return err
	}
	if v.Base == nil {
		return doriserr.New(doriserr.WrongObject, "'%s' is not a materialized view, and so keeps no history", v.Name)
	}
	// A history keeps what the table's owner has told retention to remove.
	if err := ve.user.Check("ALTER TABLE", meta.Scope{DB: db, Table: v.Base.Name}); err != nil {
		return err
	}
	c := &meta.SetHistory{TableID: v.Base.ID, ViewID: v.ID, History: meta.History{TTL: st.TTL}, SchemaVersion: v.Base.SchemaVersion}
	if v.History() == nil {
		if err := ve.addHistory(ctx, db, v, st.TTL); err != nil {
			return err
		}
		c.History = *v.History()
	}
	ve.srv.Admin.WarnOfExpiringHistory(ve.user, v, st.TTL)
	return ve.srv.Admin.ChangeForLoads(ctx, ve.user, c)
}

// LoadHistory is a history.Loader: it copies an expired partition into the history of a view. ctx must have a deadline.
func (s *Server) LoadHistory(ctx context.Context, j *history.Job) error {
	tr, err := translate.HistoryCopy(j.View, j.History, j.Number, j.From, s.Catalog.FeatureLevel)
	if err != nil {
		return err
	}
	b := newBackendInsert(s.newCaller("", ""), "", j.History, nil, time.Now())
	b.job.Load.Partitions, b.job.Load.Temporary = []string{j.Temporary}, true
	ctx, cancel := context.WithCancel(ctx) // ends the stream, which aborts a load that is not committed
	defer cancel()
	query := b.newQuery(ctx, b.newID(), tr)
	query.Background = true
	if err := b.write(ctx, query); err != nil {
		return err
	}
	if b.result.Filtered+b.result.Unconverted > 0 {
		return doriserr.New(doriserr.DataQuality, "a row cannot be stored: %s", cmp.Or(b.result.FirstError, b.result.FirstUnconverted))
	}
	_, err = b.exchange(&bepb.InsertRequest{Commit: true})
	return err
}

// warnOfReloadedHistory warns an INSERT into a period that has expired into a history. Not even an overwrite replaces the rows there.
func (ld *loader) warnOfReloadedHistory(h *insert.Header, t *meta.Table) {
	if len(t.Views) == 0 {
		return
	}
	if h.Overwrite && !h.Detect {
		ld.srv.Admin.WarnOfKeptHistory(ld.user, t, admin.Named(t, h.Partitions))
		return
	}
	if h.Overwrite || h.Select { // a plain INSERT is too frequent to wait for the sake of a warning
		ctx, cancel := context.WithTimeout(context.Background(), catchUpForWarning)
		defer cancel()
		_ = ld.user.TryCatchUp(ctx) // an older catalog only costs the warning
	}
	// The rows of an expired period are in a partition that the table has gained, which may have expired by now.
	if now, _ := ld.srv.Catalog.TableByID(t.ID); now != nil && now != t {
		gained := now.GainedSince(t)
		ld.srv.Admin.WarnOfKeptHistory(ld.user, now, func(held []*meta.Partition) []*meta.Partition {
			return admin.Overlapping(gained)(slices.DeleteFunc(held, func(p *meta.Partition) bool { return slices.Contains(gained, p) }))
		})
	}
}

// catchUpForWarning bounds the wait for the catalog that has a statement's new partitions.
const catchUpForWarning = 5 * time.Second

// warnOfUndeletedHistory warns a DELETE whose condition may hold for rows that have expired into a history.
func (up *updater) warnOfUndeletedHistory(ctx context.Context, u *boundUpdate) {
	if !u.stmt.Delete || len(u.stmt.Target.Partitions) > 0 {
		return
	}
	up.srv.Admin.WarnOfKeptHistory(up.user, u.table, func(held []*meta.Partition) []*meta.Partition {
		if held == nil || u.stmt.Where == nil || !change.OneTable(u.stmt) {
			return held
		}
		return partition.Matching(u.table, held, up.predicateOf(ctx, u, u.stmt.Where))
	})
}

// deleteFromHistory sends a DELETE only to the partitions of a history table that have matching rows, since
// RECOVER PARTITION trusts only a copy that no DELETE has touched.
func (up *updater) deleteFromHistory(ctx context.Context, u *boundUpdate, matching *syntax.Select, item *bepb.LoadItem, w *output) (err error) {
	item.Partitions, err = up.copiesWith(ctx, u, matching)
	if err != nil || len(item.Partitions) == 0 {
		return w.acknowledge(err)
	}
	err = up.sendDelete(ctx, u, item, w)
	if err == nil || !doriserr.Decided(err) {
		return err
	}
	_ = up.user.TryCatchUp(ctx) // with an older catalog, err stands
	now, _ := up.srv.Catalog.TableByID(u.table.ID)
	if now != nil && slices.ContainsFunc(item.Partitions, func(name string) bool { return now.PartitionByName(name) == nil }) {
		return errHistoryMerged
	}
	return err
}

// copiesWith names the partitions of a history table in which a query finds rows.
func (up *updater) copiesWith(ctx context.Context, u *boundUpdate, matching *syntax.Select) (names []string, _ error) {
	query := selectOf(&syntax.Column{Name: u.table.Columns[0].Name})
	query.Distinct, query.From, query.Where = true, matching.From, matching.Where
	tr, err := up.translateFor(ctx, u, query)
	if err != nil {
		return nil, err
	}
	err = up.reader.read(ctx, up.newID(), tr, dispatch.Sink{Block: func(numbers *block.Block) error {
		now, err := up.srv.Catalog.TableByID(u.table.ID)
		if err != nil {
			return err
		}
		l := partition.NewLocator(now, now.Epoch)
		for row := range numbers.Rows() {
			p := l.Find(numbers, row)
			if p == nil {
				return errHistoryMerged
			}
			names = append(names, p.Name)
		}
		return nil
	}})
	return names, err
}

var errHistoryMerged = doriserr.New(doriserr.SchemaChanged, "nothing was removed: the partitions of the history have changed during the statement, try again")
