package fe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	fehttp "dorisgo/fe/http"
	"dorisgo/fe/reload"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// frontend is what HTTP needs of the node.
type frontend struct{ n *Node }

// HTTPFrontend is the node as the HTTP interface sees it.
func (n *Node) HTTPFrontend() fehttp.Frontend { return frontend{n} }

// Authenticate implements fehttp.Frontend. It first catches up with the leader, if there is one.
// For a load, it refreshes only accounts and table definitions.
func (f frontend) Authenticate(ctx context.Context, c fehttp.Credentials) (user string, err error) {
	if err := f.n.prepareLogin(ctx, c.ForLoad); err != nil {
		return "", err
	}
	if c.Token == "" {
		user, _, err = f.n.guard.LogIn(ctx, priv.Login{User: c.User, Password: c.Password, Qualified: true})
	} else if !f.n.cfg.Pool.Self().Accepts(c.Token) {
		err = priv.ErrBadToken
	}
	return user, cmp.Or(f.n.guard.CheckTransport(ctx), err)
}

// logIn returns the user whose password it is. Its caller may write at once, and no backend checks the password again.
func (n *Node) logIn(ctx context.Context, name, password string) (*meta.User, error) {
	err := n.readiness.open()
	if err == nil && !n.catalog.HasLease() {
		err = n.Raft.ConfirmCatalog(ctx, closedAfter)
	}
	if err != nil {
		return nil, err
	}
	_, u, err := n.guard.LogIn(ctx, priv.Login{User: name, Password: password})
	return u, err
}

// prepareLogin fails if the node takes no clients, and otherwise lets the catalog catch up.
func (n *Node) prepareLogin(ctx context.Context, onlyDefinitions bool) error {
	if err := n.readiness.open(); err != nil {
		return err
	}
	if onlyDefinitions {
		return n.catalog.RefreshDefinitions(ctx)
	}
	return n.Raft.TryCatchUp(ctx)
}

// reportLogin is priv.Guard.Report.
func (n *Node) reportLogin(ctx context.Context, user string, failed bool) error {
	r := &fepb.ReportLoginRequest{User: user, Failed: failed}
	reply, err := n.rpc.ReportLogin(ctx, r)
	if err != nil {
		reply, err = peer.Ask(ctx, n.changer.toLeader(), fepb.FrontendClient.ReportLogin, r)
	}
	if err != nil {
		return err
	}
	return n.Raft.WaitApplied(ctx, reply.CatalogIndex)
}

// currentUser sees what another frontend has just done to the user. It is nil if there is none.
func (n *Node) currentUser(ctx context.Context, name string) (*meta.User, error) {
	if err := n.Raft.ConfirmCatalog(ctx, closedAfter); err != nil {
		return nil, err
	}
	return n.guard.User(name), nil
}

// Ticket implements fehttp.Frontend.
func (f frontend) Ticket(c fehttp.Credentials, p priv.Purpose) string {
	var u *meta.User
	f.n.Raft.View(func(st *meta.State) { u = st.User(c.User) })
	// The password may have changed since the login, which must get no ticket for the new one.
	if !priv.CheckPassword(u, c.Password) {
		return ""
	}
	return priv.NewTicket(f.n.cfg.Pool.Self().TicketKeys()[0], u, p, time.Now())
}

// Authorize implements fehttp.Frontend.
func (f frontend) Authorize(_ context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) (err error) {
	f.n.Raft.View(func(st *meta.State) { err = rule.Check(st, who, on) })
	return err
}

// Table implements fehttp.Frontend.
func (f frontend) Table(_ context.Context, db, table string) (fehttp.TableState, error) {
	d, t := f.n.catalog.Relation(db, table)
	if t != nil && t.View != nil {
		return fehttp.TableState{}, meta.NotTable(db, t)
	}
	s := fehttp.TableState{DatabaseExists: d != nil, TableExists: t != nil}
	if t != nil {
		s.Props = t.Props
	}
	return s, nil
}

// Tablets implements fehttp.Frontend.
func (f frontend) Tablets(ctx context.Context, who priv.Who, table meta.Scope, sql string) (map[int64]fehttp.TabletRoute, error) {
	if f.n.Flight == nil {
		// All that the connector will say is that it cannot connect to a backend.
		f.n.log.Warn("a connector is about to read a table, and there is no Thrift scanner: set arrow_flight_sql_port, and the connector's Flight mode", "db", table.DB, "table", table.Table)
	}
	tablets, err := f.n.Exec.Tablets(ctx, who.User, who.Host, table, []byte(sql))
	routes := make(map[int64]fehttp.TabletRoute, len(tablets))
	for _, t := range tablets {
		route := fehttp.TabletRoute{Version: t.Version}
		for _, b := range t.Backends {
			route.Routings = append(route.Routings, fehttp.Endpoint{Host: b.Host, Port: b.RPCPort}.String())
		}
		routes[t.ID] = route
	}
	return routes, err
}

// RouteLoad implements fehttp.Frontend.
func (f frontend) RouteLoad(ctx context.Context, r fehttp.RouteRequest) (fehttp.Route, error) {
	_, t := f.n.catalog.Relation(r.DB, r.Table)
	b, err := f.n.dispatch.Redirect(ctx, t, r.Mode)
	if err != nil {
		return fehttp.Route{}, err
	}
	return routeTo(b), nil
}

func routeTo(b *meta.Backend) fehttp.Route {
	return fehttp.Route{
		Endpoint: fehttp.Endpoint{Host: b.Host, Port: b.HTTPPort},
		Public:   taggedEndpoint(b, meta.TagPublicEndpoint), Private: taggedEndpoint(b, meta.TagPrivateEndpoint),
	}
}

// redirectTime bounds a follower's answer to a Stream Load that it is handed.
const redirectTime = 3 * time.Second

// Redirect implements fehttp.Frontend. Followers take turns, this one included.
func (f frontend) Redirect(ctx context.Context, r *fepb.RedirectRequest) (*fepb.RedirectReply, bool) {
	leader := f.n.Raft.Leader()
	followers := meta.Read(f.n.Raft, (*meta.State).Frontends)
	members := f.n.members.Load()
	followers = slices.DeleteFunc(followers, func(x *meta.Frontend) bool {
		seen, alive := members.Seen(x.ID)
		return !alive || seen.GetHealth().GetUnready() != "" || x.ID == leader || x.Observer || x.Number == 0
	})
	if len(followers) == 0 {
		return nil, false
	}
	to := followers[f.n.nextFollower.Add(1)%uint64(len(followers))]
	if to.ID == f.n.Raft.ID() {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, redirectTime)
	defer cancel()
	reply, err := f.n.clientOf(to).Redirect(ctx, r)
	if err != nil {
		f.n.log.Warn("a follower does not answer a Stream Load, which this frontend does instead", "frontend", to.ID, "err", err)
	}
	return reply, err == nil
}

// taggedEndpoint is an address that an operator gave a BE, empty without one.
func taggedEndpoint(b *meta.Backend, key string) fehttp.Endpoint {
	host, port, _ := net.SplitHostPort(b.Tag(key)) // after an error, port is empty
	n, err := strconv.Atoi(port)
	if err != nil {
		return fehttp.Endpoint{}
	}
	return fehttp.Endpoint{Host: host, Port: n}
}

// LoadState implements fehttp.Frontend.
func (f frontend) LoadState(ctx context.Context, db, label string) (string, error) {
	return f.n.catalog.LoadState(ctx, db, label)
}

// LoadLabel implements fehttp.Frontend.
func (f frontend) LoadLabel(ctx context.Context, db, table, label string) (reload.Advice, error) {
	loads, err := f.loads(ctx, db, table, label)
	if err != nil {
		return reload.Advice{}, err
	}
	zone, err := f.n.catalog.Zone()
	if err != nil {
		return reload.Advice{}, err
	}
	return reload.AdviseAt(time.Now(), zone, loads.Table, label, loads.Txns)
}

// LoadedChunks implements fehttp.Frontend.
func (f frontend) LoadedChunks(ctx context.Context, db, table, prefix string) (*reload.History, error) {
	loads, err := f.loads(ctx, db, table, prefix)
	if err != nil {
		return nil, err
	}
	return reload.Recall(loads), nil
}

// loads finds those whose labels begin with label.
func (f frontend) loads(ctx context.Context, db, table, label string) (loads meta.Loads, err error) {
	if err := f.n.Raft.CatchUp(ctx, true); err != nil {
		return loads, doriserr.Wrap(doriserr.NotCurrent, err, "cannot look up label %s", label)
	}
	f.n.Raft.View(func(st *meta.State) {
		d := st.DatabaseByName(db)
		if d == nil {
			err = doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
			return
		}
		t := st.Relation(d.ID, table)
		if t == nil || t.View != nil {
			err = doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
			return
		}
		loads, err = st.LoadsByPrefix(t, label), st.CheckChunk(t, label)
	})
	return loads, err
}

// backends are those that operators name, all if they name none.
func (f frontend) backends(ctx context.Context, want []fehttp.Endpoint) (chosen []*meta.Backend, err error) {
	if err := f.n.Raft.CatchUp(ctx, false); err != nil {
		return nil, err
	}
	f.n.Raft.View(func(st *meta.State) {
		if len(want) == 0 {
			chosen = st.Backends()
		}
		for _, hp := range want {
			b := st.BackendAt(hp.Host, hp.Port)
			if b == nil {
				err = doriserr.New(doriserr.NoBackend, "Backend does not exist[%s]", hp)
				return
			}
			chosen = append(chosen, b)
		}
	})
	return chosen, err
}

// CheckDecommission implements fehttp.Frontend.
func (f frontend) CheckDecommission(ctx context.Context, want []fehttp.Endpoint) error {
	chosen, err := f.backends(ctx, want)
	if err != nil {
		return err
	}
	return f.n.partitions.CheckDecommission(chosen...)
}

// WalSizes implements fehttp.Frontend.
func (f frontend) WalSizes(ctx context.Context, want []fehttp.Endpoint) ([]fehttp.WalSize, error) {
	chosen, err := f.backends(ctx, want)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	out := make([]fehttp.WalSize, len(chosen))
	for i, b := range chosen {
		r, err := f.n.Backends.Status(ctx, b)
		if err != nil {
			return nil, fmt.Errorf("backend %s:%d did not report its WALs: %w", b.Host, b.HeartbeatPort, err)
		}
		out[i] = fehttp.WalSize{Endpoint: fehttp.Endpoint{Host: b.Host, Port: b.HeartbeatPort}}
		for _, n := range r.Wals {
			out[i].Files += int(n)
		}
	}
	return out, nil
}

// Health implements fehttp.Frontend.
func (f frontend) Health(context.Context) (h fehttp.Health, err error) {
	f.n.Raft.View(func(st *meta.State) { h.Total, h.Online = len(st.Backends()), len(st.LiveBackends()) })
	return h, f.n.readiness.ready()
}

// Bootstrap implements fehttp.Frontend.
func (f frontend) Bootstrap() fehttp.Bootstrap {
	return fehttp.Bootstrap{
		Accepts: f.n.cfg.Pool.Self().Accepts, Ready: f.n.readiness.open() == nil, ReplayedJournalID: f.n.Raft.AppliedIndex(), QueryPort: tcp.Port(f.n.cfg.MySQL), RPCPort: f.n.cfg.RPCPort, Version: f.n.cfg.Version,
		FlightPort: tcp.Port(f.n.cfg.Flight), ClusterID: meta.Read(f.n.Raft, (*meta.State).ClusterID),
	}
}

// Backends implements fehttp.Frontend. Connectors load into those that are alive, so a broken one is not.
func (f frontend) Backends() (all []fehttp.BackendInfo) {
	for _, b := range meta.Read(f.n.Raft, (*meta.State).Backends) {
		all = append(all, fehttp.BackendInfo{Host: b.Host, HTTPPort: b.HTTPPort, Alive: f.n.router.Health().MayRunJob(b)})
	}
	return all
}

// SetConfig implements fehttp.Frontend.
func (f frontend) SetConfig(ctx context.Context, key, value string, persist bool) error {
	if persist {
		return doriserr.New(doriserr.Unsupported, "persist=true is not supported: write the key to fe.conf as well")
	}
	return f.n.Admin.SetConfig(ctx, key, value)
}

// Schema implements fehttp.Frontend.
func (f frontend) Schema(ctx context.Context, db, table string) (*meta.Table, error) {
	if err := f.n.Raft.CatchUp(ctx, false); err != nil {
		return nil, err
	}
	d, t := f.n.catalog.Relation(db, table)
	if t != nil && t.View != nil {
		return nil, meta.NotTable(db, t)
	}
	if d == nil {
		return nil, doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
	}
	if t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
	}
	return t, nil
}

// RowCount implements fehttp.Frontend.
func (f frontend) RowCount(ctx context.Context, db, table string) (int64, error) {
	return f.n.dispatch.RowCount(ctx, db, table)
}
