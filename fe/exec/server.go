package exec

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/change"
	"dorisgo/fe/cluster"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/locks"
	"dorisgo/fe/mysql"
	"dorisgo/fe/show"
	"dorisgo/internal/audit"
	"dorisgo/internal/autoid"
	"dorisgo/internal/origin"
	slots "dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/query/program"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/badrows"
	"dorisgo/sql/ddl"
)

// Programs that set standalone.Config.Audit know the audit log's types by these names.
type (
	Auditor    = audit.Recorder
	AuditEntry = audit.Entry
)

// Config has the parts of a Server.
type Config struct {
	Catalog  *access.Catalog
	Cluster  *cluster.Facts
	Dispatch *dispatch.Dispatcher
	Admin    *admin.Server
	Show     *show.Server
	IDs      *autoid.Filler
	Locks    *locks.Table
	Guard    *priv.Guard
	// Limits reads the configuration, which may change at any time.
	Limits func() admin.Limits
	// Audit hears of each finished statement and Queried of each finished query; both may be nil.
	Audit   Auditor
	Queried func(took time.Duration, err error)
	Logger  *slog.Logger
}

// Server makes the sessions. It is safe for concurrent use.
type Server struct {
	Config
	// BadRows counts the bad rows of INSERTs.
	BadRows badrows.Counters
	// Unconverted counts the values that INSERTs made NULL or cut.
	Unconverted atomic.Int64
	// shortCircuits counts the SELECTs that were answered by key.
	shortCircuits atomic.Uint64
	// long bounds how many long queries are translated at the same time.
	long    *slots.Queue
	schema  localEngine
	changes *change.Batcher
	// formulas computes changes by key. Such a change holds up its table, so it must not queue behind queries.
	formulas localEngine
	// constants folds the constants of queries, which must neither delay changes nor queue behind information_schema.
	constants folder
	// programs computes VALUES and the select lists of reads by key. assignments is apart from it for the reason that formulas is.
	programs, assignments *program.Cache
}

// New returns a Server.
func New(cfg Config) *Server {
	s := &Server{Config: cfg, long: slots.NewQueue(maxLongQueries), programs: program.NewCache(cfg.Logger), assignments: program.NewCache(cfg.Logger)}
	s.changes = change.NewBatcher(changeStore{s})
	return s
}

// Close ends the changes and queries that run on this frontend.
func (s *Server) Close() error {
	s.changes.Close()
	s.Dispatch.Close()
	return errors.Join(s.schema.close(), s.formulas.close(), s.constants.close(), s.programs.Close(), s.assignments.Close())
}

var errNotProved = errors.New("the client has not proved its password")

// Credential implements mysql.Handler. It also works without a leader, so that users can log in to see what is wrong.
func (s *Server) Credential(ctx context.Context, user string, remote net.Addr) (c mysql.Credential, found bool, err error) {
	if err := s.Catalog.RefreshDefinitions(ctx); err != nil {
		return c, false, err
	}
	s.Catalog.View(func(st *meta.State) {
		if u := st.User(user); u != nil {
			c, found = mysql.Credential{Native: u.NativeHash, SHA2: u.SHA2Hash}, true
		}
	})
	if found && user == priv.Root && s.Limits().SkipLocalAuth && origin.From(ctx).Trusted() {
		s.Logger.Warn("root logs in without a password check, because skip_localhost_auth_check is set", "client", remote.String())
		return mysql.Credential{Unchecked: true}, true, nil
	}
	c.Decide = func(ctx context.Context, right, handlesExpired bool) error {
		if right && user == priv.Root && s.Limits().SkipRootLock {
			return s.Guard.CheckOrigin(ctx, s.Guard.User(user))
		}
		_, _, err := s.Guard.LogIn(ctx, priv.Login{User: user, Proved: &right, Denied: errNotProved})
		if errors.Is(err, errNotProved) {
			return nil // package mysql refuses the client, in words that name its host
		}
		if handlesExpired && errors.Is(err, priv.ErrExpired) {
			return nil // see Session.checkExpired
		}
		return err
	}
	return c, found, nil
}

// Allowance is mysql.Options.Allowance.
func (s *Server) Allowance(user string) (a mysql.Allowance) {
	all := s.Catalog.Snapshot()
	if u := all.User(user); u != nil {
		a = mysql.Allowance{Most: int(u.MaxConnections), Admin: priv.Of(all, user).Allow(priv.Admin, meta.Scope{})}
	}
	return a
}

// RunForwarded runs, on the leader, a statement of another frontend's client. Unless that is a SHOW, the reply's cells are its warnings.
func (s *Server) RunForwarded(ctx context.Context, r *fepb.ShowRequest) (*fepb.ShowReply, error) {
	user, reply := s.Catalog.NewUser(r.User, r.RemoteHost), &fepb.ShowReply{}
	user.Vars.DB = r.Db
	// The client's own frontend has warned of the hints.
	if _, err := applyHints(user.Vars, hintsOf([]byte(r.Statement), r.NoBackslashEscapes)); err != nil {
		return nil, err
	}
	stmt, err := ddl.ParseMode(r.Statement, r.NoBackslashEscapes)
	if err != nil {
		return nil, err
	}
	st, ok := stmt.(*ddl.Show)
	if !ok {
		if err := authorize(ctx, user, stmt); err != nil {
			return nil, err
		}
		err := s.Admin.RunForwarded(ctx, user, stmt)
		reply.Rows = []*fepb.Row{{Cells: user.Warnings}}
		return reply, err
	}
	shown, err := s.Show.Run(ctx, user, st, "")
	if err != nil {
		return nil, err
	}
	reply.Columns = shown.Columns
	for _, row := range shown.Rows {
		reply.Rows = append(reply.Rows, &fepb.Row{Cells: row})
	}
	return reply, nil
}
