package admin

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

var errOneNode = doriserr.New(doriserr.Unsupported, "ALTER SYSTEM takes one node at a time")

// alterSystem runs ALTER SYSTEM. Backends register themselves, so that
// ADD BACKEND only checks whether one is there.
func (s *request) alterSystem(st *ddl.AlterSystem) (meta.Command, error) {
	if len(st.Hosts) != 1 {
		return nil, errOneNode
	}
	host := st.Hosts[0]
	switch st.Action {
	case ddl.AddFollower, ddl.AddObserver, ddl.DropFollower, ddl.DropObserver:
		return s.alterFrontends(st.Action, host)
	}
	var be *meta.Backend
	s.Catalog.View(func(state *meta.State) { be = cluster.BackendNamed(state, host) })
	switch st.Action {
	case ddl.AddBackend:
		if be != nil {
			return nil, doriserr.New(doriserr.Analysis, "Same backend already exists[%s]", host)
		}
		return nil, doriserr.New(doriserr.Unsupported, "backends register by themselves: start one whose be.conf names a frontend (host:rpc_port) in the key frontends")
	case ddl.DropBackend:
		return nil, s.refuseDrop(be)
	}
	if be == nil {
		return nil, doriserr.New(doriserr.Analysis, "Backend does not exist[%s]", host)
	}
	switch st.Action {
	case ddl.DropBackendForce:
		s.nameLosses(be)
		return &meta.DropBackend{ID: be.ID, Force: true}, nil
	case ddl.DecommissionBackend:
		if err := s.Partitions.CheckDecommission(be); err != nil {
			return nil, err
		}
		return &meta.DecommissionBackend{ID: be.ID}, nil
	case ddl.CancelDecommission:
		return &meta.DecommissionBackend{ID: be.ID, Cancel: true}, nil
	case ddl.ModifyBackend:
		return modifyBackend(be, st.Properties)
	}
	return nil, doriserr.New(doriserr.Unsupported, "this form of ALTER SYSTEM is not supported yet")
}

// losses says what is gone with a backend that is given up.
func (s *request) losses(be *meta.Backend) (lost []string) {
	st := meta.CopyOf(s.Catalog)
	for _, t := range st.OnlyOn(be.ID) {
		lost = append(lost, fmt.Sprintf("rows of table %s.%s: no other backend has all of its tablets", st.Database(t.DBID).Name, t.Name))
	}
	s.Catalog.View(func(st *meta.State) {
		for _, g := range st.Groups(be.ID) {
			if db := st.Database(g.DBID); db != nil && st.LostWithWAL(g, be.ID) {
				lost = append(lost, fmt.Sprintf("the rows of group %s of table %s.%s, which are in this backend's write-ahead log", g.Label, db.Name, st.GroupTable(g.TableID).Name))
			}
		}
	})
	return lost
}

// namedLosses is how many losses a refusal names.
const namedLosses = 20

// refuseDrop answers DROP BACKEND as Doris does. A line follows for each thing that DROPP would
// give up, which dorisgo be drop shows, or one that says that a dead backend is not needed. be is nil if there is no such backend.
func (s *request) refuseDrop(be *meta.Backend) error {
	var lost []string
	var dispensable bool
	if be != nil {
		lost = s.losses(be)
		dispensable = meta.CopyOf(s.Catalog).Dispensable(be)
	}
	if more := len(lost) - namedLosses; more > 0 {
		lost = append(lost[:namedLosses], fmt.Sprintf("%d more tables or groups", more))
	}
	text := "It is highly NOT RECOMMENDED to use DROP BACKEND stmt.It is not safe to directly drop a backend. All data on this backend will be discarded permanently. If you insist, use DROPP instead of DROP"
	if dispensable && len(lost) == 0 {
		return doriserr.New(doriserr.SafeDrop, "%s\nnothing would be lost: the backend is dead, and living ones have all that it had", text)
	}
	return doriserr.New(doriserr.RiskyDrop, "%s", strings.Join(append([]string{text}, lost...), "\nwould be lost: "))
}

// nameLosses says, as warnings and in the log, what is gone with a backend that is given up.
func (s *request) nameLosses(be *meta.Backend) {
	lost := s.losses(be)
	for _, what := range lost {
		s.user.Warn("given up with backend " + cluster.HostPort(be.Host, be.HeartbeatPort) + ": " + what)
	}
	if len(lost) > 0 {
		s.Logger.Warn("a backend is given up with what only it has", "backend_id", be.ID, "host", be.Host, "lost", lost)
	}
}

// modifyBackend reads the properties of MODIFY BACKEND. An empty value takes an
// endpoint away.
func modifyBackend(be *meta.Backend, props []ddl.Property) (meta.Command, error) {
	if len(props) == 0 {
		return nil, doriserr.New(doriserr.Analysis, "MODIFY BACKEND needs SET (\"key\" = \"value\"): the keys are tag.%s and tag.%s", meta.TagPublicEndpoint, meta.TagPrivateEndpoint)
	}
	c := &meta.ModifyBackend{ID: be.ID}
	for _, p := range props {
		key, tag := strings.CutPrefix(strings.ToLower(p.Key), "tag.")
		value := strings.TrimSpace(p.Value)
		switch {
		case tag && (key == meta.TagPublicEndpoint || key == meta.TagPrivateEndpoint):
			if err := checkEndpoint(value); err != nil {
				return nil, err
			}
			c.Tags = append(c.Tags, meta.Tag{Key: key, Value: value})
		case tag && key == "location":
			if value != "default" {
				return nil, doriserr.New(doriserr.Unsupported, "resource groups are not supported yet: tag.location can only be default, found: %s", p.Value)
			}
		default:
			return nil, doriserr.New(doriserr.Unsupported, "backend property %s is not supported, the keys are tag.%s and tag.%s", p.Key, meta.TagPublicEndpoint, meta.TagPrivateEndpoint)
		}
	}
	return c, nil
}

// checkEndpoint checks host:port; an IPv6 address has brackets.
func checkEndpoint(v string) error {
	if v == "" {
		return nil
	}
	host, port, err := net.SplitHostPort(v)
	if err != nil || host == "" || strings.ContainsAny(v, " /@?#\\\t\r\n") {
		return doriserr.New(doriserr.Analysis, "Invalid endpoint: %s, must be host:port", v)
	}
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return doriserr.New(doriserr.Analysis, "Invalid endpoint port: %s", port)
	}
	return nil
}

// alterFrontends runs ALTER SYSTEM on frontends. They join by themselves: ADD only says
// in advance whether one is to vote.
func (s *request) alterFrontends(action ddl.SystemAction, addr string) (meta.Command, error) {
	var fe *meta.Frontend
	s.Catalog.View(func(st *meta.State) { fe = st.FrontendAt(addr) })
	observer := action == ddl.AddObserver || action == ddl.DropObserver
	switch {
	case action == ddl.AddFollower || action == ddl.AddObserver:
		if fe != nil {
			return nil, doriserr.New(doriserr.Analysis, "frontend already exists[%s]", addr)
		}
		if err := checkEndpoint(addr); err != nil || addr == "" {
			return nil, doriserr.New(doriserr.Analysis, "Invalid frontend: %q, must be host:edit_log_port", addr)
		}
		return &meta.AddFrontend{RaftAddr: addr, Observer: observer}, nil
	case fe == nil:
		return nil, doriserr.New(doriserr.Analysis, "frontend does not exist[%s]", addr)
	case fe.Observer != observer:
		return nil, doriserr.New(doriserr.Analysis, "%s does not exist[%s]", map[bool]string{true: "OBSERVER", false: "FOLLOWER"}[observer], addr)
	}
	return &meta.DropFrontend{ID: fe.ID}, s.Cluster.Members.MayDrop(fe.ID)
}
