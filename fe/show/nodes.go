package show

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/fe/result"
	"dorisgo/fe/session"
	"dorisgo/internal/parallel"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
)

func showStatus(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	return &Result{Columns: []string{"Variable_name", "Value"}, Rows: [][]string{{"Threads_connected", itoa(s.Cluster.Processes.Connections())}}}, nil
}

func showProcesslist(ctx context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"CurrentConnected", "Id", "User", "Host", "LoginTime", "Catalog", "Db", "Command", "Time", "State", "QueryId", "Info", "FE", "CloudCluster"}}
	all := s.user.Check("SHOW PROCESSLIST OF OTHERS", meta.Scope{}) == nil
	add := func(host string, list []*fepb.Process) {
		for _, p := range list {
			if !all && p.User != s.user.Vars.User {
				continue
			}
			r.Rows = append(r.Rows, []string{yesNo(p.Id == s.user.Vars.ConnID), itoa(int64(p.Id)), p.User, p.Host, "", "internal", p.Db, p.Command,
				itoa(max(0, int64(time.Since(time.UnixMilli(p.SinceMs)).Seconds()))), "", "", p.Info, host, ""})
		}
	}
	add(s.Cluster.Host, s.Cluster.Processes.ProcessList())
	askOthers(ctx, s, "connections", cluster.Frontends.Processes, add)
	return r, nil
}

// askOthers gets a list from each of the other frontends, and warns of those that give none.
func askOthers[T any](ctx context.Context, s *request, what string, ask func(cluster.Frontends, context.Context, *meta.Frontend) ([]T, error), add func(host string, list []T)) {
	ctx, cancel := context.WithTimeout(ctx, cluster.PeerTimeout)
	defer cancel()
	others := s.Cluster.OtherFrontends()
	lists, errs := make([][]T, len(others)), make([]error, len(others))
	var wg sync.WaitGroup
	for i, f := range others {
		wg.Go(func() { lists[i], errs[i] = ask(s.Cluster.Frontends, ctx, f) })
	}
	wg.Wait()
	for i, f := range others {
		if errs[i] != nil {
			s.user.Warn("frontend " + cluster.HostPort(f.Host, f.MySQL) + " does not list its " + what + ": " + whyNoList(errs[i]))
		}
		add(f.Host, lists[i])
	}
}

// whyNoList replaces the errors of a connection, whose texts tell a user nothing.
func whyNoList(err error) string {
	if doriserr.Decided(err) && !doriserr.Is(err, doriserr.Timeout) {
		return err.Error()
	}
	return "it does not answer"
}

// unreached returns the ids of the backends that this frontend cannot connect to, if it has no leader.
// Only a leader notes in the catalog that a backend has died.
func (s *request) unreached(ctx context.Context) map[int64]bool {
	if !s.leaderless {
		return nil
	}
	all := meta.Read(s.Catalog, (*meta.State).Backends)
	errs := parallel.Map(all, func(b *meta.Backend) error { return s.Backends.Reach(ctx, b) })
	ids := map[int64]bool{}
	for i, b := range all {
		ids[b.ID] = errs[i] != nil
	}
	return ids
}

func showBackends(ctx context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"BackendId", "Host", "HeartbeatPort", "BePort", "HttpPort", "BrpcPort", "ArrowFlightSqlPort", "LastStartTime", "LastHeartbeat",
		"Alive", "SystemDecommissioned", "TabletNum", "DataUsedCapacity", "TrashUsedCapacity", "AvailCapacity", "TotalCapacity", "UsedPct", "MaxDiskUsedPct",
		"RemoteUsedCapacity", "Tag", "ErrMsg", "Version", "Status", "HeartbeatFailureCounter", "NodeRole", "CpuCores", "Memory", "LiveSince", "RunningTasks", "Zone", "Machine"}}
	beats := s.Cluster.Reports.Beats()
	unreached := s.unreached(ctx)
	stored := s.storedOn()
	s.Catalog.View(func(st *meta.State) {
		for _, b := range st.Backends() {
			beat, alive := result.Null, b.Alive && !unreached[b.ID]
			told, ok := beats[b.ID]
			if ok {
				beat = told.At.Format(time.DateTime)
			}
			err := b.ErrMsg
			if told.FailedRoots > 0 {
				err = strings.TrimSpace(fmt.Sprintf("%s %d storage roots are out of service", err, told.FailedRoots))
			}
			if b.Decommissioned {
				err = strings.TrimSpace(fmt.Sprintf("%s still has %d replicas and %d unfinished WALs", err, stored[b.ID].replicas, st.GroupCount(b.ID)))
			}
			used, avail, total, percent := "", "", "", ""
			if told.TotalBytes > 0 {
				avail, total = byteText(told.AvailBytes), byteText(told.TotalBytes)
				percent = fmt.Sprintf("%.2f %%", 100*float64(told.TotalBytes-told.AvailBytes)/float64(told.TotalBytes))
			}
			has, trash := stored[b.ID], ""
			status := `{"isActive":` + strconv.FormatBool(alive)
			if !has.live.unreported {
				used = byteText(has.live.bytes)
			}
			if !has.recycled.unreported {
				status += `,"recycleBinBytes":` + itoa(has.recycled.bytes)
			}
			if ms := told.Findings.GetOldestInvisibleMs(); ms > 0 && b.Alive {
				status += `,"oldestInvisibleRowMs":` + itoa(ms)
			}
			remote := ""
			if has.coldBytes > 0 {
				remote = byteText(has.coldBytes)
			}
			if told.TrashBytes != nil {
				trash = byteText(*told.TrashBytes)
			}
			r.Rows = append(r.Rows, []string{itoa(b.ID), b.Host, itoa(b.HeartbeatPort), itoa(b.RPCPort), itoa(b.HTTPPort), itoa(b.RPCPort), itoa(cmp.Or(told.Flight.GetPort(), -1)),
				wallText(b.LastStartMs), beat, strconv.FormatBool(alive), strconv.FormatBool(b.Decommissioned), itoa(has.tablets), used, trash, avail, total, percent, "", remote,
				backendTags(b), err, nodeVersion(b.Version), status + "}", "0", "mix", "", "", wallText(b.LastStartMs), "0", b.Site.Zone, b.Site.Machine})
		}
	})
	return r, nil
}

// stored is what a backend holds, in use and in the recycle bin. tablets leaves out those of dropped tables.
type stored struct {
	// replicas includes those of dropped tables.
	replicas       int
	tablets        int
	live, recycled reportedSize
	coldBytes      int64
}

type reportedSize struct {
	bytes      int64
	unreported bool
}

// storedOn adds up what the backends have reported of their replicas.
func (s *request) storedOn() map[int64]stored {
	var tables []*meta.Table
	var recycled []*meta.RecycledTable
	s.Catalog.View(func(st *meta.State) { tables, recycled = st.Tables(0), st.RecycledTables() })
	all := map[int64]stored{}
	add := func(t *meta.Table, p *meta.Partition, dropped bool) {
		inBin := dropped || slices.ContainsFunc(t.Dropped, func(d *meta.DroppedPartition) bool { return d.Partition == p })
		for _, tablet := range p.Tablets {
			for _, rep := range tablet.Replicas {
				on := all[rep.BackendID]
				size := &on.live
				if inBin {
					size = &on.recycled
				}
				on.replicas++
				if !dropped {
					on.tablets++
				}
				report, ok := s.Cluster.Reports.Replica(rep.BackendID, tablet.ID, rep.ID)
				size.bytes, size.unreported = size.bytes+report.GetBytes(), size.unreported || !ok
				on.coldBytes += report.GetColdBytes()
				all[rep.BackendID] = on
			}
		}
	}
	for _, t := range tables {
		for _, p := range t.AllPartitions() {
			add(t, p, false)
		}
	}
	for _, r := range recycled {
		if !r.Erased {
			for _, p := range r.Table.AllPartitions() {
				add(r.Table, p, true)
			}
		}
	}
	return all
}

func showFrontendConfig(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	shared := meta.Read(s.Catalog, (*meta.State).Config)
	r := &Result{Columns: []string{"Key", "Value"}}
	for _, kv := range s.Settings.List() {
		r.Rows = append(r.Rows, []string{kv[0], cmp.Or(shared[kv[0]], kv[1])})
	}
	return r, nil
}

// backendTags is the Tag column of SHOW BACKENDS.
func backendTags(b *meta.Backend) string {
	var out strings.Builder
	out.WriteString(`{"location" : "default"`)
	for _, t := range b.Tags {
		out.WriteString(", " + strconv.Quote(t.Key) + " : " + strconv.Quote(t.Value))
	}
	return out.String() + "}"
}

// nodeVersion is a node's build, and the release of Doris that it stands for. Doris' tools look
// for that here, and offer nothing to a release 0.x.
func nodeVersion(build string) string {
	if build == "" {
		return ""
	}
	return build + " (" + session.DorisRelease + " compatible)"
}

func showFrontends(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Name", "Host", "EditLogPort", "HttpPort", "QueryPort", "RpcPort", "ArrowFlightSqlPort", "Role", "IsMaster", "ClusterId", "Join",
		"Alive", "ReplayedJournalId", "LastStartTime", "LastHeartbeat", "IsHelper", "ErrMsg", "Version", "CurrentConnected", "LiveSince", "Zone", "Machine"}}
	leader := s.Catalog.Leader()
	s.Catalog.View(func(st *meta.State) {
		for _, f := range st.Frontends() {
			role, journal, beat, problem, live := "FOLLOWER", "", result.Null, "", result.Null
			if f.Observer {
				role = "OBSERVER"
			}
			seen, alive := s.Cluster.Members.Seen(f.ID)
			switch {
			case f.Expected():
				problem = "has not started yet"
			case !seen.At.IsZero():
				journal, beat = fmt.Sprint(seen.Applied), seen.At.Format(time.DateTime)
			}
			start := wallText(seen.StartedMs)
			if alive {
				live = start
			}
			switch {
			case f.RaftAddr == "":
				problem = "another frontend has its address now"
			case alive && !f.Observer && !s.Cluster.Members.Votes(f.ID):
				problem = "does not vote yet: it has to catch up, or needs one more frontend to vote with"
			}
			host, raftPort, _ := net.SplitHostPort(f.RaftAddr) // either address may be empty
			_, rpcPort, _ := net.SplitHostPort(f.RPCAddr)
			r.Rows = append(r.Rows, []string{f.ID, cmp.Or(f.Host, host), raftPort, itoa(f.HTTPPort), itoa(f.MySQL), rpcPort, itoa(cmp.Or(seen.FlightPort, -1)), role,
				strconv.FormatBool(f.ID == leader), st.ClusterID(), strconv.FormatBool(!f.Expected()), strconv.FormatBool(alive), journal, start, beat, strconv.FormatBool(!f.Observer), problem, nodeVersion(f.Version), yesNo(f.ID == s.Cluster.ID), live, f.Site.Zone, f.Site.Machine})
		}
	})
	return r, nil
}
