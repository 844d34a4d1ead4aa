package exec

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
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

// addHistory gives a materialized view, which is not in the catalog, a history.
func (s *Session) addHistory(ctx context.Context, db string, v *meta.Table, ttl string) error {
	h, partial, err := translate.NewHistory(v, ttl)
	if err := cmp.Or(prop.CheckDated(v.Base), err); err != nil {
		return err
	}
	if h.Columns, err = s.viewColumns(ctx, partial); err != nil {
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
	_, _, err = translate.BindView(db, v, s.env())
	return err
}

// setViewTTL runs ALTER MATERIALIZED VIEW.
func (s *Session) setViewTTL(ctx context.Context, st *ddl.SetViewTTL) error {
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	db, err := s.user.DatabaseOf(st.Name)
	if err := cmp.Or(err, s.user.CatchUp(ctx)); err != nil {
		return err
	}
	v, _ := s.srv.Catalog.Table(db, st.Name.Table)
	if err := ddl.CheckMaterialized(v, st.Name.Table, ""); err != nil {
		return err
	}
	// A history keeps what the table's owner has told retention to remove.
	if err := s.user.Check("ALTER TABLE", meta.Scope{DB: db, Table: v.Base.Name}); err != nil {
		return err
	}
	c := &meta.SetHistory{TableID: v.Base.ID, ViewID: v.ID, History: meta.History{TTL: st.TTL}, SchemaVersion: v.Base.SchemaVersion}
	if v.History() == nil {
		if err := s.addHistory(ctx, db, v, st.TTL); err != nil {
			return err
		}
		c.History = *v.History()
	}
	s.srv.Admin.WarnOfExpiringHistory(s.user, v, st.TTL)
	_, err = s.srv.Admin.Change(ctx, c)
	return err
}

// LoadHistory is an admin.HistoryLoader. ctx must have a deadline.
func (s *Server) LoadHistory(ctx context.Context, j *admin.HistoryJob) error {
	tr, errQuery := translate.HistoryCopy(j.View, j.History, j.Number, j.From)
	target, errTarget := insert.NewTarget(j.History, nil, time.Now(), time.UTC, true)
	if err := cmp.Or(errQuery, errTarget); err != nil {
		return err
	}
	session := s.newSession(&mysql.ConnInfo{RemoteAddr: &net.TCPAddr{}, Budget: new(mysql.Budget)})
	defer session.Close()
	in := &backendInsert{session: session, now: time.Now(), target: &cachedTarget{
		header: &insert.Header{Partitions: []string{j.Temporary}, Temporary: true}, table: j.History, target: target,
	}}
	ctx, cancel := context.WithCancel(ctx) // ends the stream, which aborts a load that is not committed
	defer cancel()
	if err := in.write(ctx, session.newID(), tr); err != nil {
		return err
	}
	if in.result.Filtered+in.result.Unconverted > 0 {
		return doriserr.New(doriserr.DataQuality, "a row cannot be stored: %s", cmp.Or(in.result.FirstError, in.result.FirstUnconverted))
	}
	_, err := in.exchange(&bepb.InsertRequest{Commit: true})
	return err
}

// warnOfReloadedHistory follows an INSERT. Not even an overwrite replaces the rows that have expired into a history.
func (s *Session) warnOfReloadedHistory(c *cachedTarget) {
	h := c.header
	if h == nil || len(c.table.Views) == 0 {
		return
	}
	if h.Overwrite && !h.Detect {
		s.srv.Admin.WarnOfKeptHistory(s.user, c.table, admin.Named(c.table, h.Partitions))
		return
	}
	if h.Overwrite || h.Select { // a plain INSERT is too frequent to wait for the sake of a warning
		ctx, cancel := context.WithTimeout(context.Background(), catchUpForWarning)
		defer cancel()
		_ = s.user.TryCatchUp(ctx) // an older catalog only costs the warning
	}
	// The rows of an expired period are in a partition that the table has gained, which may have expired by now.
	if now, _ := s.srv.Catalog.TableByID(c.table.ID); now != nil && now != c.table {
		gained := now.GainedSince(c.table)
		s.srv.Admin.WarnOfKeptHistory(s.user, now, func(held []*meta.Partition) []*meta.Partition {
			return admin.Overlapping(gained)(slices.DeleteFunc(held, func(p *meta.Partition) bool { return slices.Contains(gained, p) }))
		})
	}
}

// catchUpForWarning bounds the wait for the catalog that has a statement's new partitions.
const catchUpForWarning = 5 * time.Second

// warnOfUndeletedHistory follows a DELETE whose condition may hold for rows that have expired into a history.
func (s *Session) warnOfUndeletedHistory(ctx context.Context, u *boundUpdate) {
	if !u.stmt.Delete || len(u.stmt.Target.Partitions) > 0 {
		return
	}
	s.srv.Admin.WarnOfKeptHistory(s.user, u.table, func(held []*meta.Partition) []*meta.Partition {
		if held == nil || u.stmt.Where == nil || !change.OneTable(u.stmt) {
			return held
		}
		return partition.Matching(u.table, held, s.predicateOf(ctx, u))
	})
}

// deleteFromHistory sends a DELETE only to the partitions of a history table that have matching rows, since
// RECOVER PARTITION trusts only a copy that no DELETE has touched.
func (s *Session) deleteFromHistory(ctx context.Context, u *boundUpdate, matching *syntax.Select, item *bepb.LoadItem, w *output) (err error) {
	item.Partitions, err = s.copiesWith(ctx, u, matching)
	if err != nil || len(item.Partitions) == 0 {
		return s.acknowledge(w, err)
	}
	err = s.sendDelete(ctx, u, item, w)
	if err == nil || !doriserr.Decided(err) {
		return err
	}
	_ = s.user.TryCatchUp(ctx) // with an older catalog, err stands
	now, _ := s.srv.Catalog.TableByID(u.table.ID)
	if now != nil && slices.ContainsFunc(item.Partitions, func(name string) bool { return now.PartitionByName(name) == nil }) {
		return errHistoryMerged
	}
	return err
}

// copiesWith names the partitions of a history table in which a query finds rows.
func (s *Session) copiesWith(ctx context.Context, u *boundUpdate, matching *syntax.Select) (names []string, _ error) {
	query := selectOf(&syntax.Column{Name: u.table.Columns[0].Name})
	query.Distinct, query.From, query.Where = true, matching.From, matching.Where
	tr, err := s.translateFor(ctx, u, query)
	if err != nil {
		return nil, err
	}
	err = s.withQuery(ctx, s.newID(), tr, func(r *dispatch.Query) error {
		return s.srv.Dispatch.Read(ctx, r, dispatch.Sink{Block: func(numbers *block.Block) error {
			now, err := s.srv.Catalog.TableByID(u.table.ID)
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
	})
	return names, err
}

var errHistoryMerged = doriserr.New(doriserr.SchemaChanged, "nothing was removed: the partitions of the history have changed during the statement, try again")
