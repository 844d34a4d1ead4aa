package exec

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
)

// insertPlan binds the header of an INSERT to the catalog: it has the table, and the columns that get the values.
type insertPlan struct {
	header *insert.Header
	// at is the index of the catalog in which table and the privilege of user were looked up.
	at       uint64
	user     string
	db       string
	table    *meta.Table
	database *meta.Database
	target   *insert.Target
	// partial is the value that enable_unique_key_partial_update had when target was made.
	partial bool
}

// plan finds the table of a header and maps its columns. For the header of the last statement, plan makes only a few
// comparisons, unless the table has changed. It works during an election.
func (in *inserter) plan(ctx context.Context, h *insert.Header, hasToken bool) (*insertPlan, error) {
	if err := in.catchUp(ctx, h, hasToken); err != nil {
		return nil, err
	}
	dbName := cmp.Or(h.DB, in.vars.DB)
	p := &in.cached
	partial := in.vars.Bool("enable_unique_key_partial_update")
	if p.partial != partial || h.Overwrite {
		p.header = nil
	}
	at := in.srv.Catalog.Snapshot().Index
	if p.header == h && p.at == at && p.db == dbName && p.user == in.vars.User {
		return p, p.target.Begin(time.Now(), in.vars.Location(), in.vars.InsertStrict())
	}
	if err := in.user.Check("INSERT", meta.Scope{DB: dbName, Table: h.Table}); err != nil {
		return nil, err
	}
	db, t, err := in.srv.Catalog.BaseTable(dbName, h.Table)
	if err != nil {
		return nil, err
	}
	now, loc, strict := time.Now(), in.vars.Location(), in.vars.InsertStrict()
	if p.header == h && p.table == t {
		p.at, p.user, p.db, p.database = at, in.vars.User, dbName, db
		return p, p.target.Begin(now, loc, strict)
	}
	newTarget := insert.NewTarget
	if partial {
		newTarget = insert.NewPartialTarget
	}
	into := t
	if h.Temporary {
		into = t.Temporaries()
	}
	target, err := newTarget(into, h.Columns, now, loc, strict)
	if o := in.overwriteOf(h, t); err == nil && o != nil && !o.NewPartitions {
		err = target.IntoPresent(h.Partitions)
	} else if err == nil {
		err = target.Into(h.Partitions)
	}
	if err != nil {
		return nil, err
	}
	*p = insertPlan{header: h, at: at, user: in.vars.User, db: dbName, table: t, database: db, target: target, partial: partial}
	return p, nil
}

// catchUp relies on a catalog lease only for plain INSERTs, since commits change tokens, labels and overwritten partitions in spite of leases.
func (in *inserter) catchUp(ctx context.Context, h *insert.Header, hasToken bool) error {
	needsLeader := hasToken || h.Label != "" || h.Select || h.Overwrite || len(h.Partitions) > 0 || in.vars.Bool("enable_strong_consistency_read")
	return in.user.CatchUpToWrite(ctx, !needsLeader)
}

// checkOmitted checks the columns that an INSERT into a UNIQUE KEY table leaves out.
func (in *inserter) checkOmitted(p *insertPlan) error {
	t := p.table
	if t.Keys != meta.UniqueKeys || len(p.target.Kept()) > 0 {
		return nil
	}
	if in.hints != nil && !p.partial && slices.ContainsFunc(p.target.Omitted(), func(i int) bool { return i < len(t.Visible()) }) {
		if err := insert.RefuseMisnamedPartial(in.hints); err != nil {
			return err
		}
	}
	for _, i := range p.target.Omitted() {
		if err := t.CheckOmitted(i); err != nil && in.vars.Bool("require_sequence_in_insert") {
			return err
		}
	}
	return nil
}

// partialUpdate returns the options of an INSERT that updates rows in part, or nil if the INSERT writes whole rows.
func (in *inserter) partialUpdate(p *insertPlan) *bepb.PartialUpdate {
	if len(p.target.Kept()) == 0 {
		return nil
	}
	u := &bepb.PartialUpdate{RefuseNewKeys: in.vars.Text("partial_update_new_key_behavior") == "ERROR"}
	for _, i := range p.target.Kept() {
		u.Omitted = append(u.Omitted, int32(i))
	}
	return u
}

// standsAlone reports whether an INSERT writes beside the table's own partitions: an overwrite, or an INSERT
// into a temporary partition. Such an INSERT is always a transaction of its own, and looks for no keys.
func standsAlone(h *insert.Header) bool { return h.Overwrite || h.Temporary }

// commitsAlone reports whether an INSERT cannot be part of a transaction.
func (p *insertPlan) commitsAlone() bool { return standsAlone(p.header) || len(p.target.Kept()) > 0 }

// prepareAlone checks an INSERT that cannot be part of a transaction, and takes the INSERT out of the transaction.
func (in *inserter) prepareAlone(p *insertPlan, st *statement) error {
	if !p.commitsAlone() {
		return nil
	}
	h, what := p.header, "INSERT into TEMPORARY PARTITION"
	if h.Overwrite {
		what = "INSERT OVERWRITE"
	}
	looks := h.Replace || h.Ignore || st.assign != nil
	switch {
	case !standsAlone(h) && looks:
		return doriserr.New(doriserr.Unsupported, "REPLACE, IGNORE and ON DUPLICATE KEY UPDATE are not supported in a partial update: turn enable_unique_key_partial_update off")
	case !standsAlone(h):
		return in.txns.leave("an INSERT of some columns with enable_unique_key_partial_update")
	case looks:
		return doriserr.New(doriserr.Unsupported, "%s takes no REPLACE, IGNORE or ON DUPLICATE KEY UPDATE", what)
	case !h.Overwrite && p.table.EnforcesKey():
		return doriserr.New(doriserr.Unsupported, "%s cannot check the PRIMARY KEY of table %s: "+
			`use INSERT OVERWRITE, or give the table the property "on_duplicate_key" = "replace"`, what, p.table.Name)
	case h.Overwrite && st.token.Key != 0:
		return noToken(what)
	case h.Overwrite && len(p.target.Kept()) > 0:
		return doriserr.New(doriserr.Unsupported, "%s cannot be a partial update: turn enable_unique_key_partial_update off", what)
	}
	return in.txns.leave(what)
}

// overwriteOf returns what an INSERT replaces, or nil if it is not an INSERT OVERWRITE.
func (in *inserter) overwriteOf(h *insert.Header, t *meta.Table) *bepb.Overwrite {
	if !h.Overwrite {
		return nil
	}
	return &bepb.Overwrite{
		Whole:         !t.Partitioned() || len(h.Partitions) == 0 && !h.Detect,
		NewPartitions: in.vars.Bool("enable_auto_create_when_overwrite"),
	}
}

// explain shows the table of an INSERT, and the plan of its query.
func (in *inserter) explain(ctx context.Context, id [16]byte, sql []byte) ([]string, error) {
	h, err := in.headers.Parse(sql, in.vars.NoBackslashEscapes())
	if err != nil {
		return nil, err
	}
	p, err := in.plan(ctx, h, false)
	if err != nil {
		return nil, err
	}
	sink := []string{"OLAP TABLE SINK " + p.db + "." + p.table.Name}
	if !h.Select {
		return sink, nil
	}
	q, _, err := h.Query(sql, in.vars.NoBackslashEscapes())
	if err != nil {
		return nil, err
	}
	lines, err := in.reader.explain(ctx, id, sql, q, false)
	return append(sink, lines...), err
}
