package fe

import (
	"context"
	"encoding/json"
	"net"
	"sync"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/fe/mysql"
	"dorisgo/internal/parallel"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// outage lists the nodes for operators while this frontend serves no clients. Its accounts may be out of date, so a
// password that it accepts opens no session and shows nothing but that list. Everybody else gets the plain refusal,
// whatever was wrong with their login. It is safe for concurrent use.
type outage struct {
	n     *Node
	guard priv.Guard

	mu sync.Mutex
	// replayed is the metadata as of the log entry replayedTo. After a restart, only a leader can have the log applied.
	replayed   *meta.State
	replayedTo uint64
}

func newOutage(n *Node) *outage {
	o := &outage{n: n}
	o.guard.Rules = n.cfg.Origins
	o.guard.Report = func(context.Context, string, bool) error { return cluster.ErrNoLeader }
	o.guard.User = func(name string) *meta.User {
		u, _ := o.Operator(name)
		return u
	}
	return o
}

// view calls read with the newest metadata that this frontend has, unless it is about to get them from a leader.
func (o *outage) view(read func(*meta.State)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.n.readiness.joined.Load() {
		o.n.Raft.View(read)
		return
	}
	if last := o.n.Raft.LastIndex(); last != o.replayedTo && o.n.Raft.Leader() == "" {
		var err error
		if o.replayed, err = o.n.Raft.Replay(last); err != nil {
			o.n.log.Warn("cannot list the nodes without a leader", "err", err)
		}
		o.replayedTo = last
	}
	if o.replayed != nil {
		read(o.replayed)
	}
}

// forget frees the second copy of the metadata, once the frontend has joined.
func (o *outage) forget() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.replayed = nil
}

// Operator returns an account that may see the nodes, or nil.
func (o *outage) Operator(name string) (u *meta.User, clusterID string) {
	o.view(func(st *meta.State) {
		if rights := priv.Of(st, name); rights.Allow(priv.Admin, meta.Scope{}) || rights.Allow(priv.Node, meta.Scope{}) {
			u, clusterID = st.User(name), st.ClusterID()
		}
	})
	return u, clusterID
}

// LogIn checks and counts the login of an operator.
func (o *outage) LogIn(ctx context.Context, l priv.Login) bool {
	_, _, err := o.guard.LogIn(ctx, l)
	return err == nil
}

// refusal is what everybody may know of why this frontend serves no clients.
func (o *outage) refusal(why error) client.Refusal {
	r := client.Refusal{Frontend: cluster.HostPort(o.n.cfg.Host, o.n.self().MySQL), Message: why.Error()}
	if up, silent := o.n.members.Load().Minority(); silent != nil {
		r.Minority = &client.Minority{Up: up, Silent: silent}
	}
	return r
}

// Refuse is the refusal for an operator, which has the nodes too.
func (o *outage) Refuse(ctx context.Context, why error) client.Refusal {
	r := o.refusal(why)
	var backends []*meta.Backend
	o.view(func(st *meta.State) {
		backends = st.Backends()
		for _, f := range st.Frontends() {
			_, alive := o.n.members.Load().Seen(f.ID)
			node := client.Node{ID: f.ID, Address: f.RaftAddr, Alive: alive, Role: "follower", Version: f.Version, Zone: f.Site.Zone}
			if f.Observer {
				node.Role = "observer"
			}
			if f.RaftAddr != "" { // or else another frontend has replaced it
				r.Frontends = append(r.Frontends, node)
			}
		}
	})
	r.Backends = parallel.Map(backends, func(b *meta.Backend) client.Node {
		return client.Node{ID: b.ID, Address: cluster.HostPort(b.Host, b.HeartbeatPort), Alive: o.reaches(ctx, b), Version: b.Version, Zone: b.Site.Zone}
	})
	return r
}

// reaches only connects to the backend's port until this frontend has joined, because backends may refuse its handshake.
func (o *outage) reaches(ctx context.Context, b *meta.Backend) bool {
	if o.n.readiness.joined.Load() {
		return o.n.Backends.Reach(ctx, b) == nil
	}
	conn, err := (&net.Dialer{Timeout: cluster.PeerTimeout}).DialContext(ctx, "tcp", cluster.HostPort(b.Host, b.RPCPort))
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err == nil
}

// credential is for a MySQL login that fails in any case, with the record of its refusal.
func (o *outage) credential(user string, why error) (c mysql.Credential) {
	u, _ := o.Operator(user)
	if u != nil {
		c.Native, c.SHA2 = u.NativeHash, u.SHA2Hash
	}
	c.Decide = func(ctx context.Context, right, _ bool) error {
		r := o.refusal(why)
		// Without hashes an empty password is right, and the account may have become known since the challenge.
		if u != nil && o.LogIn(ctx, priv.Login{User: user, Proved: &right}) {
			r = o.Refuse(ctx, why)
		}
		record, _ := json.Marshal(r) //nolint:errcheck // it has only strings, numbers and booleans
		return doriserr.New(doriserr.Outage, "%s", record)
	}
	return c
}
