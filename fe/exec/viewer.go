package exec

import (
	"context"
	"net"
	"slices"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// Viewer looks at the cluster for a user of the web page, with the privileges that the
// user has at each call. It changes nothing, is not a connection and is not audited. It
// belongs to one goroutine.
type Viewer struct{ s *Session }

// Viewer returns one for a user who has signed in.
func (s *Server) Viewer(user string, remote net.Addr) (Viewer, error) {
	session, err := newSession(s, &mysql.ConnInfo{RemoteAddr: remote})
	if err != nil {
		return Viewer{}, err
	}
	session.vars.User, session.vars.UserHost = user, "%"
	return Viewer{session}, nil
}

// Run runs a SHOW statement. It implements admin.Runner.
func (v Viewer) Run(ctx context.Context, sql string) (*client.Result, error) {
	stmt, err := ddl.ParseMode(sql, false)
	if err != nil {
		return nil, err
	}
	st, ok := stmt.(*ddl.Show)
	if !ok {
		return nil, doriserr.New(doriserr.Internal, "a viewer runs only SHOW")
	}
	if err := v.s.catchUpFor(ctx, st); err != nil {
		return nil, err
	}
	if err := v.s.mayRun(st); err != nil {
		return nil, err
	}
	v.s.warnings = nil
	shown, err := v.s.showAnywhere(ctx, st, []byte(sql))
	if err != nil {
		return nil, err
	}
	r := &client.Result{Columns: shown.columns, Rows: make([][]*string, len(shown.rows))}
	for i, row := range shown.rows {
		for j := range row {
			r.Rows[i] = append(r.Rows[i], &row[j])
		}
	}
	return r, nil
}

// Warnings say what the last Run has left out.
func (v Viewer) Warnings() []string { return v.s.warnings }

// Tables are the names of the tables that the user sees, by id.
func (v Viewer) Tables() map[int64]meta.Scope {
	mine, tables := v.s.rights(), map[int64]meta.Scope{}
	v.s.srv.Node.View(func(st *meta.State) {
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

// OpenTxn is a transaction that is neither visible nor aborted.
type OpenTxn struct {
	ID     int64  `json:"id"`
	Label  string `json:"label"`
	Table  string `json:"table"`
	Status string `json:"status"`
	AgeMs  int64  `json:"age_ms"`
}

// OpenTxns are those of the tables that the user may load. SHOW TRANSACTION has them too,
// but goes through all finished ones for each database.
func (v Viewer) OpenTxns() (open []OpenTxn) {
	mine, now := v.s.rights(), time.Now().UnixMilli()
	v.s.srv.Node.View(func(st *meta.State) {
		for _, t := range slices.Concat(st.CommittedTxns(), st.UndecidedTxns()) {
			if on := st.TxnScope(t); mine.Allow(priv.Load, on) {
				open = append(open, OpenTxn{t.ID, t.Label, on.DB + "." + on.Table, t.Status(), max(now-t.PrepareMs, 0)})
			}
		}
	})
	return open
}

// FlawedLoads are the last Stream Loads that failed or filtered rows, oldest first, of the
// tables that the user may load.
func (v Viewer) FlawedLoads(ctx context.Context) ([]*bepb.StreamLoadRecord, error) {
	return v.s.ownLoads(ctx, &bepb.StreamLoadsRequest{Flawed: true})
}
