package cluster

import (
	"context"
	"math"
	"net"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Frontends are the other frontends of the cluster.
type Frontends interface {
	// Show has the leader run a statement. The error is NotLeader if none answers.
	Show(ctx context.Context, r *fepb.ShowRequest) (*fepb.ShowReply, error)
	// Processes asks a frontend for its clients' connections.
	Processes(ctx context.Context, f *meta.Frontend) ([]*fepb.Process, error)
	// SlowQueries asks a frontend for its slow statements.
	SlowQueries(ctx context.Context, f *meta.Frontend, r *fepb.SlowQueriesRequest) ([]*fepb.SlowQuery, error)
	// Kill ends one of its connections, and reports whether it was there.
	Kill(ctx context.Context, f *meta.Frontend, r *fepb.KillRequest) (found bool, err error)
}

// ShowTimeout bounds the wait for the leader's answer to a SHOW, PeerTimeout that for the answers
// of all frontends.
const (
	ShowTimeout = 3 * time.Second
	PeerTimeout = time.Second
)

// ErrNoLeader fails what only the leader can do.
var ErrNoLeader = doriserr.New(doriserr.NotLeader, "the cluster has no leader: try again in a few seconds")

// Follows reports whether another frontend has to be asked for what only the leader knows.
func (f *Facts) Follows() bool { return f.Frontends != nil && !f.Catalog.IsLeader() }

// AskLeader has the leader run a statement for a user. The error is ErrNoLeader if none answers.
func (f *Facts) AskLeader(ctx context.Context, u *access.User, sql string, within time.Duration) (*fepb.ShowReply, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	sql = "/*+ SET_VAR(time_zone = '" + u.Vars.Text("time_zone") + "') */ " + sql // for the times in the answer
	reply, err := f.Frontends.Show(ctx, &fepb.ShowRequest{
		User: u.Vars.User, RemoteHost: u.Vars.RemoteHost, Db: u.Vars.DB, Statement: sql, NoBackslashEscapes: u.Vars.NoBackslashEscapes(),
	})
	switch doriserr.KindOf(err) {
	case doriserr.NotLeader, doriserr.Unknown, doriserr.NoBackend, doriserr.Timeout:
		return nil, ErrNoLeader
	}
	return reply, err
}

// OtherFrontends are those besides this one that run or should; none without f.Frontends.
func (f *Facts) OtherFrontends() (all []*meta.Frontend) {
	f.Catalog.View(func(st *meta.State) { all = st.Frontends() })
	return slices.DeleteFunc(all, func(fe *meta.Frontend) bool { return f.Frontends == nil || fe.ID == f.ID || fe.Number == 0 })
}

// Kill ends a connection of this frontend, or what it runs.
func (f *Facts) Kill(r *fepb.KillRequest) (found bool, err error) {
	user, found := f.Processes.User(r.Id)
	if found && r.User != "" && user != r.User {
		return true, doriserr.New(doriserr.NoPrivilege, "Access denied; the connection %d is another user's", r.Id)
	}
	return found && f.Processes.Kill(r.Id, r.Query), nil
}

// KillAnywhere ends a connection, or only its query, on whichever frontend has the connection. Unless owner is
// empty, the connection must be that user's.
func (f *Facts) KillAnywhere(ctx context.Context, id int64, query bool, owner string) (err error) {
	r, found := &fepb.KillRequest{Id: uint32(id), Query: query, User: owner}, false
	if id > 0 && id <= math.MaxUint32 {
		found, err = f.Kill(r)
		others := f.OtherFrontends()
		if i := slices.IndexFunc(others, func(fe *meta.Frontend) bool { return int64(fe.Number) == id>>24 }); !found && i >= 0 {
			ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
			defer cancel()
			if found, err = f.Frontends.Kill(ctx, others[i], r); err != nil {
				return doriserr.Wrap(doriserr.KindOf(err), err, "cannot kill connection %d of frontend %s", id, HostPort(others[i].Host, others[i].MySQL))
			}
		}
	}
	if err == nil && !found {
		return doriserr.New(doriserr.Analysis, "Unknown thread id: %d", id)
	}
	return err
}

// HostPort is a node's address as statements and messages spell it.
func HostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
