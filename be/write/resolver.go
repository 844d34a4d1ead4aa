package write

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"dorisgo/be/catalog"
	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/peer"
	"dorisgo/sql/insert"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// catalogWait is how long a load waits for the copy of the catalog to catch up.
const catalogWait = 5 * time.Second

// NewKeysVariable names the variable that says what a partial update does with a key that the table lacks.
const NewKeysVariable = "partial_update_new_key_behavior"

// Plan describes a table as it was when a load looked the table up. Nobody changes a Plan.
type Plan struct {
	Table *meta.Table
	// Rejected takes the rows that the load filters. It is nil if the table keeps no bad rows.
	Rejected *meta.Table
	// Histories are the history tables of the table's materialized views.
	Histories []*meta.Table
	// Awaited is partition.HeldBack. Rows within it that lack a partition are not bad, but fail their load.
	Awaited *meta.Bounds
	// Location is the cluster's time_zone. Nil means UTC.
	Location *time.Location
	// ClockLead is how far this backend's clock is ahead of the time that retention goes by.
	ClockLead time.Duration
	// PartialInserts and NewKeys are the global variables for partial updates, or "" if they are not set.
	PartialInserts, NewKeys string
}

// Resolver looks up users and tables in the backend's copy of the catalog, and lets the copy
// catch up with the leader where it may be stale. It is safe for concurrent use.
type Resolver struct {
	Catalog *catalog.Catalog
	// Sink asks the leader for its index.
	Sink *sink.Sink
	// Self knows the cluster token.
	Self  *peer.Self
	Guard *priv.Guard

	clockLead atomic.Int64
}

// NoteRetentionTime takes the leader's time, unless that is 0. A wrong clock must not make current rows look expired,
// since their senders would drop them.
func (r *Resolver) NoteRetentionTime(ms int64) {
	if ms != 0 {
		r.clockLead.Store(int64(max(time.Since(time.UnixMilli(ms)), 0)))
	}
}

// Authenticate checks the cluster token if that is not empty, or else the login, whose user it returns as priv.Guard.LogIn does.
func (r *Resolver) Authenticate(ctx context.Context, l priv.Login, token string) (user string, err error) {
	if token == "" {
		user, _, err = r.Guard.LogIn(ctx, l)
	} else if !r.Self.Accepts(token) {
		err = priv.ErrBadToken
	}
	return user, cmp.Or(r.Guard.CheckTransport(ctx), err)
}

// Authorize checks what an authenticated user may do with a database or table.
func (r *Resolver) Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error {
	return r.askCatalog(ctx, func() error { return rule.Check(r.Catalog, who, on) })
}

// Plan looks up a table for a load.
func (r *Resolver) Plan(ctx context.Context, db, table string) (p *Plan, err error) {
	err = r.askCatalog(ctx, func() error {
		p, err = r.plan(db, table)
		return err
	})
	return p, err
}

func (r *Resolver) plan(db, table string) (*Plan, error) {
	d, ok := r.Catalog.Database(db)
	if !ok {
		return nil, doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
	}
	t, ok := r.Catalog.Table(d.ID, table)
	if !ok {
		return nil, doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
	}
	if err := meta.CheckNotRejected(table); err != nil { // the cluster token has passed no rule
		return nil, err
	}
	if err := t.CheckNotHistory(); err != nil {
		return nil, err
	}
	p := &Plan{Table: t, Awaited: partition.HeldBack(d, t), ClockLead: time.Duration(r.clockLead.Load())}
	if t.Props.BadRows.Keep {
		p.Rejected, _ = r.Catalog.TableByID(t.RejectedID)
	}
	for _, h := range t.Histories {
		if history, ok := r.Catalog.TableByID(h.TableID); ok {
			p.Histories = append(p.Histories, history)
		}
	}
	if t.Keys == meta.UniqueKeys {
		p.PartialInserts, _ = r.Catalog.Global(insert.PartialVariable)
		p.NewKeys, _ = r.Catalog.Global(NewKeysVariable)
	}
	if zone, ok := r.Catalog.Global("time_zone"); ok {
		if loc, err := value.ParseZone(zone); err == nil {
			p.Location = loc
		}
	}
	return p, nil
}

// CatchUp waits until the copy of the catalog has all that the leader has now.
func (r *Resolver) CatchUp(ctx context.Context) error { return r.catchUp(ctx, catalogWait) }

// Refresh precedes the login and the plan of a load. A backend that may have counted as dead has to catch up,
// since statements do not wait for such a backend. The load waits as long as it would for the begin of its transaction,
// or for its timeout if that is shorter and not 0.
func (r *Resolver) Refresh(ctx context.Context, timeout time.Duration) error {
	if r.Catalog.Leased() {
		return nil
	}
	if err := r.catchUp(ctx, min(cmp.Or(timeout, beginWait), beginWait)); err != nil {
		return doriserr.New(doriserr.NotAdmitted, "the load was not stored: %s. This backend has lost contact with the leader, and may have missed changes of tables or users: "+
			"send the load again, or to another backend", err)
	}
	return nil
}

func (r *Resolver) catchUp(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	index, err := r.Sink.CatalogIndex(ctx)
	if err != nil {
		return err
	}
	return r.Catalog.Wait(ctx, index)
}

// askCatalog calls ask, and after an error calls it again once the copy of the catalog has caught up. The copy may lack
// a CREATE TABLE or GRANT that the client has just seen succeed.
func (r *Resolver) askCatalog(ctx context.Context, ask func() error) error {
	err := ask()
	if caughtUp := err != nil && r.CatchUp(ctx) == nil; !caughtUp {
		return err
	}
	return ask()
}

// table finds a table at the schema version that a frontend has planned a load on.
func (r *Resolver) table(ctx context.Context, id int64, schema int32) (*meta.Table, error) {
	t, ok := r.Catalog.TableByID(id)
	if caughtUp := !ok && r.CatchUp(ctx) == nil; caughtUp {
		if t, ok = r.Catalog.TableByID(id); !ok { // waiting would not bring the table back
			return nil, doriserr.New(doriserr.SchemaChanged, "table %d was dropped or replaced", id)
		}
	}
	if !ok || t.SchemaVersion < schema {
		wait, cancel := context.WithTimeout(ctx, catalogWait)
		defer cancel()
		err := r.Catalog.Until(wait, func() bool {
			t, ok = r.Catalog.TableByID(id)
			return ok && t.SchemaVersion >= schema
		})
		if err != nil {
			return nil, doriserr.New(doriserr.SchemaChanged, "table %d with schema version %d is not known to this backend: it was dropped, or the catalog is late", id, schema)
		}
	}
	if t.SchemaVersion != schema {
		return nil, doriserr.New(doriserr.SchemaChanged, "schema version not match, maybe a schema change is in process. Please retry this load manually.")
	}
	return t, nil
}

// replan returns the current version of t, if err has refused a load only because of a TRUNCATE or a schema change
// since the load was planned. Otherwise it returns nil.
func (r *Resolver) replan(ctx context.Context, t *meta.Table, err error) *meta.Table {
	if caughtUp := doriserr.Is(err, doriserr.SchemaChanged) && r.CatchUp(ctx) == nil; caughtUp {
		if now, ok := r.Catalog.TableByID(t.ID); ok && (now.Epoch > t.Epoch || now.SchemaVersion > t.SchemaVersion) {
			return now
		}
	}
	return nil
}

// Find looks a table up without waiting for the catalog. It returns nil if the table is not there.
func (r *Resolver) Find(db, name string) (t *meta.Table) {
	if d, ok := r.Catalog.Database(db); ok {
		t, _ = r.Catalog.Table(d.ID, name)
	}
	return t
}
