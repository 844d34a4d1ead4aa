package page

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
)

// viewer looks at the cluster for a user, with the privileges that the user has at each call. It
// changes nothing, is not a connection and is not audited. It belongs to one goroutine.
type viewer struct {
	*Config
	user *access.User
	past *past
}

func (p *Page) viewer(r *http.Request, user string) viewer {
	return viewer{&p.cfg, p.cfg.Catalog.NewUser(user, (&url.URL{Host: r.RemoteAddr}).Hostname()), &p.past}
}

// Run runs a SHOW statement. It implements admin.Runner.
func (v viewer) Run(ctx context.Context, sql string) (*client.Result, error) {
	stmt, err := ddl.ParseMode(sql, false)
	if err != nil {
		return nil, err
	}
	st, ok := stmt.(*ddl.Show)
	if !ok {
		return nil, doriserr.New(doriserr.Internal, "a viewer runs only SHOW")
	}
	v.user.NextStatement()
	shown, err := v.Show.Run(ctx, v.user, st, sql)
	if err != nil {
		return nil, err
	}
	r := &client.Result{Columns: shown.Columns, Rows: make([][]*string, len(shown.Rows))}
	for i, row := range shown.Rows {
		for j := range row {
			r.Rows[i] = append(r.Rows[i], &row[j])
		}
	}
	return r, nil
}

// tables are the names of the tables that the user sees, by id.
func (v viewer) tables() map[int64]meta.Scope {
	mine, tables := v.user.Rights(), map[int64]meta.Scope{}
	v.Catalog.View(func(st *meta.State) {
		for _, d := range st.Databases() {
			for _, t := range st.Tables(d.ID) {
				if on := (meta.Scope{DB: d.Name, Table: t.Name}); mine.See(on) {
					tables[t.ID] = on
				}
			}
		}
	})
	return tables
}

// openTxn is a transaction that is neither visible nor aborted.
type openTxn struct {
	ID     int64  `json:"id"`
	Label  string `json:"label"`
	Table  string `json:"table"`
	Status string `json:"status"`
	AgeMs  int64  `json:"age_ms"`
}

// openTxns are those of the tables that the user may load. SHOW TRANSACTION has them too,
// but goes through all finished ones for each database.
func (v viewer) openTxns() (open []openTxn) {
	mine, now := v.user.Rights(), time.Now().UnixMilli()
	v.Catalog.View(func(st *meta.State) {
		for _, t := range slices.Concat(st.CommittedTxns(), st.UndecidedTxns()) {
			if on := st.TxnScope(t); mine.Allow(priv.Load, on) {
				open = append(open, openTxn{t.ID, t.Label, on.DB + "." + on.Table, t.Status(), max(now-t.PrepareMs, 0)})
			}
		}
	})
	return open
}
