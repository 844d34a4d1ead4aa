// Package autotable creates the databases, tables and columns that direct writes need. It does so
// with ordinary statements in the sender's name, so privileges and the audit log apply as to any other.
package autotable

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sync/semaphore"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// Limits bound what direct writes may create.
type Limits struct{ MaxDatabases, MaxTables, MaxColumns int }

// Maker runs on the leader. It is safe for concurrent use.
type Maker struct {
	view     func(func(*meta.State))
	change   func(context.Context, meta.Command) (meta.Result, error)
	sessions *mysql.Server
	limits   func() Limits
	// turn lets one request work at a time. Of a hundred that bring the same column, only the
	// first finds it missing, and no two pass a limit together.
	turn *semaphore.Weighted
	// users lets one request of each of two users wait for the turn, so that no user waits behind all requests of another.
	users *share.Queue
}

// New returns a maker that reads the metadata through view, and records claims through change.
func New(view func(func(*meta.State)), change func(context.Context, meta.Command) (meta.Result, error), sessions *mysql.Server, limits func() Limits) *Maker {
	return &Maker{view, change, sessions, limits, semaphore.NewWeighted(1), share.NewQueue(1)}
}

// Ensure gives a table all the columns of a request, or none, and claims those that it has. After
// an error, the same request may succeed later.
func (m *Maker) Ensure(ctx context.Context, r *fepb.EnsureTableRequest) (*fepb.EnsureTableReply, error) {
	ctx = share.WithUser(ctx, r.User)
	leave, err := m.users.Enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := m.turn.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer m.turn.Release(1)
	var p plan
	m.view(func(st *meta.State) { p = planFor(st, r, m.limits()) })
	if p.busy {
		return nil, doriserr.New(doriserr.NotAdmitted, "cannot add a column to %s.%s while a schema change rewrites it: try again later", r.Db, r.Table)
	}
	err = m.run(ctx, r, p.statements)
	denied := doriserr.Is(err, doriserr.NoPrivilege) || doriserr.Is(err, doriserr.NoDatabasePrivilege)
	switch {
	case err == nil:
	case denied, p.alters && (doriserr.Is(err, doriserr.Analysis) || doriserr.Is(err, doriserr.Unsupported)):
		p.refusal = err.Error() // the rows that fit the table are still stored
	case doriserr.Is(err, doriserr.OverQuota):
		return nil, doriserr.Wrap(doriserr.OverQuota, err, "cannot create or alter table %s.%s", r.Db, r.Table)
	default:
		return nil, doriserr.New(doriserr.NotAdmitted, "cannot create or alter table %s.%s: %s", r.Db, r.Table, err)
	}
	if err := m.claim(ctx, r); err != nil {
		return nil, doriserr.New(doriserr.NotAdmitted, "cannot record the sender's names for table %s.%s: %s", r.Db, r.Table, err)
	}
	reply := &fepb.EnsureTableReply{Refusal: p.refusal, MaxColumns: int32(p.maxColumns)}
	m.view(func(st *meta.State) { reply.Index = st.CatalogIndex() })
	return reply, nil
}

// claim needs no privilege but that to load, since it changes nothing that a statement can see.
func (m *Maker) claim(ctx context.Context, r *fepb.EnsureTableRequest) error {
	c := &meta.ClaimNames{Sent: r.Sent}
	for _, column := range r.Columns {
		if column.Sent != "" {
			c.Columns = append(c.Columns, meta.Claim{Sent: column.Sent, Tag: column.Tag, Name: column.Name})
		}
	}
	var t *meta.Table
	m.view(func(st *meta.State) {
		if db := st.DatabaseByName(r.Db); db != nil {
			t = st.Relation(db.ID, r.Table)
		}
	})
	if t == nil || t.View != nil || c.Applied(t) == t {
		return nil
	}
	c.TableID = t.ID
	_, err := m.change(ctx, c)
	return err
}

// plan is what has to be done for a request, or why it is not done.
type plan struct {
	statements []string
	alters     bool
	refusal    string
	// maxColumns is set with a refusal that fewer new columns would not get.
	maxColumns int
	// busy says that the request has to wait for the end of a schema change.
	busy bool
}

func refuse(format string, args ...any) plan { return plan{refusal: fmt.Sprintf(format, args...)} }

func tooWide(table string, has, wanted int, l Limits) plan {
	p := refuse("table %s would have %d columns, and max_auto_column_num is %d", table, wanted, l.MaxColumns)
	if has < l.MaxColumns {
		p.maxColumns = l.MaxColumns
	}
	return p
}

func planFor(st *meta.State, r *fepb.EnsureTableRequest, l Limits) (p plan) {
	db := st.DatabaseByName(r.Db)
	tables := 0
	if db == nil {
		if len(st.Databases()) >= l.MaxDatabases {
			return refuse("there is no database %s, and max_auto_database_num (%d) allows no more", r.Db, l.MaxDatabases)
		}
		p.statements = []string{"CREATE DATABASE IF NOT EXISTS " + quoted(r.Db)}
	} else if t := st.Relation(db.ID, r.Table); t != nil {
		return planColumns(t, r, l)
	} else {
		tables = len(slices.DeleteFunc(st.Tables(db.ID), (*meta.Table).Hidden))
	}
	switch {
	case tables >= l.MaxTables:
		return refuse("there is no table %s, and max_auto_table_num (%d) allows no more in database %s", r.Table, l.MaxTables, r.Db)
	case len(r.Columns) > l.MaxColumns:
		return tooWide(r.Table, 0, len(r.Columns), l)
	}
	p.statements = append(p.statements, createTable(r, db, st.FeatureLevel()))
	return p
}

func planColumns(t *meta.Table, r *fepb.EnsureTableRequest, l Limits) plan {
	missing := slices.DeleteFunc(slices.Clone(r.Columns), func(c *fepb.WantedColumn) bool { return t.ColumnByName(c.Name) >= 0 })
	switch total := len(t.Visible()) + len(missing); {
	case t.View != nil:
		return refuse("%s is a view", t.Name)
	case len(missing) == 0, t.ClaimedBy() != "" && t.ClaimedBy() != r.Sent:
		return plan{}
	case t.Keys == meta.AggregateKeys && slices.ContainsFunc(t.Visible(), func(c meta.Column) bool { return !c.Key && c.Aggregation != value.ReplaceIfNotNull }):
		return refuse("a new column of table %s needs an aggregation: add it with ALTER TABLE", t.Name)
	case !t.Props.LightSchemaChange:
		return refuse("adding a column would rewrite table %s: add it with ALTER TABLE", t.Name)
	case total > l.MaxColumns:
		return tooWide(t.Name, len(t.Visible()), total, l)
	case t.Rewrite != nil:
		return plan{busy: true}
	}
	alter := addColumns(r, t.Keys, missing)
	if key, tags := prop.SplitNames(t.Props.SeriesKey), tagsOf(missing); key != nil && tags != nil {
		alter += " PROPERTIES (" + seriesKey(slices.Insert(key, len(key)-1, tags...)) + ")"
	}
	return plan{statements: []string{alter}, alters: true}
}

func (m *Maker) run(ctx context.Context, r *fepb.EnsureTableRequest, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	remote, _ := netip.ParseAddrPort(r.Client) // package http made it
	session, err := m.sessions.Open(ctx, mysql.Login{User: r.User, Remote: net.TCPAddrFromAddrPort(remote), Unlimited: true})
	if err != nil {
		return err
	}
	defer session.Close()
	for _, statement := range statements {
		if err := session.RunAlone(statement, noRows{}); err != nil {
			return err
		}
	}
	return nil
}

// noRows takes the outcome of a statement that has no rows.
type noRows struct{ result.Writer }

// OK implements result.Writer.
func (noRows) OK(result.OK) error { return nil }
