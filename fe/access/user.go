package access

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
	"dorisgo/sql/expr"
	"dorisgo/sql/translate"
)

// User is a user's view of the catalog. Privileges are looked up at each call, so that a REVOKE
// counts at once. It belongs to one goroutine.
type User struct {
	Catalog *Catalog
	// Vars has the user's name, the current database and the session variables.
	Vars *session.Session
	// Warnings are those of the current statement, Earlier those of the one before.
	Warnings, Earlier []string

	// unconfirmed is the account as it was at a login whose catalog may have been outdated, or else nil.
	unconfirmed *meta.User
}

// NewUser returns the view of a user who has authenticated from a host.
func (c *Catalog) NewUser(name, remoteHost string) *User {
	vars := session.New(c.Globals())
	vars.User, vars.UserHost, vars.RemoteHost = name, "%", remoteHost
	return &User{Catalog: c, Vars: vars}
}

// ApplyLimits puts the account's present timeouts in force, and returns the account; nil if it was dropped.
func (u *User) ApplyLimits() *meta.User {
	account := u.Catalog.Snapshot().User(u.Vars.User)
	if account != nil {
		u.Vars.Limit(account.QueryTimeout, account.InsertTimeout)
	}
	return account
}

// NoteLogin follows a login to an account. A frontend without a leader lets users in, so that they can see what is wrong.
func (u *User) NoteLogin(account *meta.User) {
	u.unconfirmed = nil
	if u.Catalog.CatalogUnconfirmed() && !u.Catalog.HasLease() {
		u.unconfirmed = account
	}
}

// confirmLogin checks such a login again, once the catalog is current.
func (u *User) confirmLogin() error {
	if u.unconfirmed == nil {
		return nil
	}
	if now := u.Catalog.Snapshot().User(u.Vars.User); now == nil || now.Stamp() != u.unconfirmed.Stamp() || priv.CheckLock(now) != nil {
		return doriserr.New(doriserr.AccessDenied, "Access denied for user '%s': the account has changed while this frontend had no leader. Log in again", u.Vars.User)
	}
	u.unconfirmed = nil
	return nil
}

// NextStatement starts a new list of warnings.
func (u *User) NextStatement() { u.Earlier, u.Warnings = u.Warnings, nil }

// Warn keeps a warning about the current statement for SHOW WARNINGS.
func (u *User) Warn(text string) { u.Warnings = append(u.Warnings, text) }

// WarnOnce is Warn for a statement that may come across the same thing several times.
func (u *User) WarnOnce(text string) {
	if !slices.Contains(u.Warnings, text) {
		u.Warn(text)
	}
}

// CatchUp precedes a read of the catalog, privileges included, so that the user sees what was
// acknowledged before on any frontend.
func (u *User) CatchUp(ctx context.Context) error {
	if err := u.Catalog.CatchUp(ctx, u.Vars.Bool("enable_strong_consistency_read")); err != nil {
		return err
	}
	return u.confirmLogin()
}

// CatchUpToWrite precedes a statement that stores or changes something. With byLease, a catalog lease is enough.
func (u *User) CatchUpToWrite(ctx context.Context, byLease bool) error {
	if !byLease || !u.Catalog.HasLease() {
		if err := u.Catalog.ConfirmCatalog(ctx, u.Vars.InsertTimeout()); err != nil {
			return err
		}
	}
	return u.confirmLogin()
}

// ReadIndex is CatchUp that relies on no clock, for labels: a client that does not find its
// label loads again.
func (u *User) ReadIndex(ctx context.Context) error { return u.Catalog.CatchUp(ctx, true) }

// TryCatchUp is CatchUp for what has to work without a leader.
func (u *User) TryCatchUp(ctx context.Context) error { return u.Catalog.TryCatchUp(ctx) }

// DatabaseOf is the database that a name has, or else the current one.
func (u *User) DatabaseOf(n ddl.TableName) (string, error) {
	if db := cmp.Or(n.DB, u.Vars.DB); db != "" {
		return db, nil
	}
	return "", errNoDatabase
}

// TableOf finds the base table that a statement names. It checks no privilege.
func (u *User) TableOf(n ddl.TableName) (*meta.Table, error) {
	_, t, err := u.Catalog.BaseTable(cmp.Or(n.DB, u.Vars.DB), n.Table)
	return t, err
}

// FeatureLevel is the cluster's.
func (c *Catalog) FeatureLevel() uint32 {
	return meta.Read(c, (*meta.State).FeatureLevel)
}

// Env is what a statement depends on besides its text.
func (u *User) Env() *translate.Env {
	return &translate.Env{
		DB: u.Vars.DB, User: u.Vars.User + "@" + u.Vars.UserHost, ConnectionID: uint64(u.Vars.ConnID),
		LastInsertID: u.Vars.Int("last_insert_id"), RecursionDepth: u.Vars.Int("cte_max_recursion_depth"),
		AnyGrouped: !u.Vars.HasMode(session.OnlyFullGroupBy), Version: u.Vars.Text("version"), Now: time.Now().In(u.Vars.Location()),
		Variable: func(name string, global bool) (any, error) {
			get := u.Vars.Get
			if global {
				get = u.Catalog.Globals().Get
			}
			v, err := get(name)
			if err != nil {
				return nil, err
			}
			return plainValue(v), nil
		},
		UserVariable: u.userVariable,
		FeatureLevel: u.Catalog.FeatureLevel,
		ViewCatalog:  u.Catalog,
		Hides:        u.hides,
		ShowHidden:   u.Vars.Bool("show_hidden_columns"),
		NoIndexes:    !u.Vars.Bool("enable_inverted_index_query"),
		Shortcuts:    u.Vars.Bool("enable_scan_shortcuts"),
		MatchViews:   u.Vars.Bool("enable_materialized_view_rewrite"),
	}
}

func (u *User) hides(db, table string) bool {
	return !IsSchema(db) && u.Check("SELECT", meta.Scope{DB: db, Table: table}) != nil
}

func (u *User) userVariable(name string) any {
	v := u.Vars.UserVar(name)
	if zone := u.Vars.Moved(v); zone != "" {
		u.WarnOnce("@" + name + " keeps the local time that it got in time zone " + zone + ", which is another instant here: to keep the instant, set it to CAST(... AS TIMESTAMPTZ)")
	}
	return plainValue(v)
}

func plainValue(v session.Value) any {
	switch v.Kind {
	case session.IntValue, session.BoolValue:
		return v.Int
	case session.FloatValue:
		return v.Float
	case session.DecimalValue:
		return expr.Literal{Text: v.Str}
	case session.StringValue:
		if v.Instant != "" {
			return expr.Literal{Text: v.Str, String: true, Instant: v.Instant}
		}
		return v.Str
	}
	return nil
}
