package exec

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/backends"
	"dorisgo/fe/capacity"
	"dorisgo/fe/cluster"
	"dorisgo/fe/cooling"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/history"
	"dorisgo/fe/mysql"
	"dorisgo/fe/partitions"
	"dorisgo/fe/reports"
	"dorisgo/fe/retention"
	"dorisgo/fe/show"
	"dorisgo/fe/tabletsched"
	"dorisgo/fe/upkeep"
	"dorisgo/fe/wallclock"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// world is an FE without raft and without BEs: commands are applied at once,
// and loads are answered by a function.
type world struct {
	// Backends is nil: no test here pins files.
	dispatch.Backends

	mu    sync.Mutex
	state *meta.State
	index uint64

	loads    []*bepb.LoadItem
	targets  []int64
	load     func(n int, item *bepb.LoadItem) (*bepb.LoadReply, error)
	insert   func(*bepb.InsertRequest) error
	query    error
	lookup   func(context.Context, *meta.Backend, *bepb.LookupRequest) error
	answer   func(be *meta.Backend, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error)
	records  map[int64][]*bepb.StreamLoadRecord
	unknown  error // why this FE cannot catch up
	strong   bool  // the last statement that did asked for a proof
	silent   int64 // a BE that does not tell its records
	gone     int64 // a BE that has just died
	reports  *reports.Store
	repairs  []tabletsched.Clone
	server   *Server
	addr     string
	before   func() // runs once, before the next command is applied
	settings [][2]string
	limits   admin.Limits
	follows  bool // another frontend leads

	catalogs sync.Map // by backend, the index that its catalog was last awaited at
}

func (w *world) View(f func(*meta.State)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f(w.state)
}
func (w *world) AppliedIndex() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.index
}
func (w *world) WaitApplied(context.Context, uint64) error { return nil }
func (w *world) CatchUp(_ context.Context, strong bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.strong = strong
	return w.unknown
}

func (w *world) ConfirmCatalog(context.Context, time.Duration) error { return nil }
func (w *world) CatalogUnconfirmed() bool                            { return false }
func (w *world) TryCatchUp(context.Context) error                    { return nil }
func (w *world) Leader() string                                      { return "fe" }
func (w *world) IsLeader() bool                                      { return !w.follows }
func (w *world) List() [][2]string                                   { return w.settings }
func (w *world) Set(key, val string) error {
	w.settings = append(w.settings, [2]string{key, strings.ToLower(val)})
	return nil
}
func (w *world) Query(_ context.Context, be *meta.Backend, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	if w.answer != nil {
		return w.answer(be, r)
	}
	return nil, w.query
}
func (w *world) Cost(context.Context, *meta.Backend, *bepb.CostRequest) (*bepb.QueryCost, error) {
	return nil, nil
}

func (w *world) Seal(context.Context, *meta.Backend, *bepb.SealRequest) error { return nil }

func (w *world) Flush(context.Context, *meta.Backend, *bepb.FlushRequest) ([]string, error) {
	return nil, nil
}

func (w *world) Running() []tabletsched.Clone        { return w.repairs }
func (w *world) RepairFirst([]*meta.Partition, bool) {}

func (w *world) AwaitCatalog(_ context.Context, be *meta.Backend, index uint64) error {
	w.catalogs.Store(be.ID, index)
	return nil
}

func (w *world) Trash(_ context.Context, _ *meta.Backend, _ *bepb.TrashRequest) (*bepb.TrashReply, error) {
	return nil, doriserr.New(doriserr.Unknown, "connection refused")
}

func (w *world) Groups(context.Context, *meta.Backend, *bepb.GroupsRequest) (*bepb.GroupsReply, error) {
	return &bepb.GroupsReply{}, nil
}

func (w *world) StreamLoads(_ context.Context, be *meta.Backend, q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error) {
	db := q.Db
	if be.ID == w.silent {
		return nil, doriserr.New(doriserr.Unknown, "connection refused")
	}
	var out []*bepb.StreamLoadRecord
	for _, r := range w.records[be.ID] {
		if r.Db == db {
			out = append(out, r)
		}
	}
	return out, nil
}

func (w *world) Change(_ context.Context, c meta.Command) (meta.Result, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if before := w.before; before != nil {
		w.before = nil
		w.mu.Unlock()
		before()
		w.mu.Lock()
	}
	if _, dated := c.(*meta.SetPassword); dated { // a lifetime counts from then
		meta.Stamp(c, time.Now().UnixMilli())
	}
	w.index++
	return w.state.Apply(w.index, c)
}

func (w *world) Reach(_ context.Context, be *meta.Backend) error {
	if be.ID == w.gone {
		return errors.New("connection refused")
	}
	return nil
}

func (w *world) Load(_ context.Context, be *meta.Backend, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	w.mu.Lock()
	w.loads = append(w.loads, proto.CloneOf(item)) // a session uses it again
	w.targets = append(w.targets, be.ID)
	n := len(w.loads)
	w.mu.Unlock()
	if w.load != nil {
		return w.load(n, item)
	}
	return accept(item), nil
}

func accept(item *bepb.LoadItem) *bepb.LoadReply {
	r := &bepb.LoadReply{TxnId: 7, Label: item.Label, State: 3, Index: 1}
	if meta.CommitMode(item.Mode) != meta.OffMode {
		r.Label, r.Group, r.State = "group_commit_00000000000000aa_00000000000000bb", true, 1
	}
	return r
}

// modes are the modes of the loads so far.
func (w *world) modes() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := ""
	for _, l := range w.loads {
		out += string("osa"[l.Mode])
	}
	return out
}

// start serves a world over loopback and returns how to run statements in one
// session of a user.
func start(t *testing.T) (*world, func(user string) func(stmt string) (*client.Result, error)) {
	t.Helper()
	w := &world{state: meta.New()}
	native, sha2 := priv.Hashes("")
	for _, c := range []meta.Command{
		&meta.RaiseFeatureLevel{Level: meta.FeatureLevel},
		&meta.InitCluster{ClusterID: "c", MetaEpoch: 1},
		&meta.RegisterBackend{UUID: "b1", Host: "be1", HTTPPort: 1, RPCPort: 2, HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel},
		&meta.RegisterBackend{UUID: "b2", Host: "be2", HTTPPort: 1, RPCPort: 2, HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel},
		&meta.CreateUser{User: meta.User{Name: "loader", NativeHash: native, SHA2Hash: sha2, Grants: []meta.Grant{{Privileges: []string{string(priv.Load)}}}}},
		&meta.CreateUser{User: meta.User{Name: "nobody"}},
	} {
		w.do(t, c)
	}
	w.limits = admin.Limits{ReplicationNum: 1, IntervalMs: 10000, DataBytes: 64 << 20, MaxBuckets: 16, KeepPartitions: true}
	log, limits, routes := slog.New(slog.DiscardHandler), func() admin.Limits { return w.limits }, &router.Router{}
	catalog := &access.Catalog{Node: w, SchemaTable: show.SchemaTable, Logger: log}
	w.reports = reports.New(w)
	facts := &cluster.Facts{
		Catalog: catalog, Members: w, Full: routes.Full, Reports: w.reports, Repairs: w, Checks: noChecks{},
		LowOnSpace: func() error { return nil }, Leaderless: func() bool { return false }, Faults: func() []backends.Fault { return nil },
		SenderNotices: func() []*fepb.SenderNotice { return nil }, Metadata: func() capacity.Usage { return capacity.Usage{} },
	}
	env := upkeep.Env{Catalog: catalog, Changer: w, Reports: w.reports, Limits: func() upkeep.Limits { return w.limits.Limits }, Logger: log}
	histories := &history.Keeper{Env: env}
	s := New(Config{
		Catalog: catalog, Cluster: facts, Limits: limits, Logger: log,
		Guard:    &priv.Guard{User: func(name string) *meta.User { return catalog.Snapshot().User(name) }},
		Dispatch: &dispatch.Dispatcher{Catalog: catalog, Cluster: facts, Backends: w, Router: routes, Leader: func() peer.Caller { return noLeader{} }, Logger: log},
		Show:     &show.Server{Catalog: catalog, Cluster: facts, Backends: w, Settings: w, Retention: &retention.Keeper{Clock: &wallclock.Clock{}}, Histories: histories, Cooler: &cooling.Cooler{}, Limits: env.Limits},
		Admin:    &admin.Server{Catalog: catalog, Cluster: facts, Changer: w, Backends: w, Settings: w, Partitions: partitions.New(env, routes.Full), Histories: histories, Limits: limits, Logger: log},
	})
	w.server = s
	srv := mysql.New(s, mysql.Options{})
	facts.Processes = srv
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w.addr = l.Addr().String()
	served := make(chan error, 1)
	go func() { served <- srv.Serve(l) }()
	t.Cleanup(func() {
		if err := srv.Stop(context.Background()); err != nil {
			t.Error(err)
		}
		if err := errors.Join(<-served, s.Close()); err != nil {
			t.Error(err)
		}
	})
	return w, func(user string) func(string) (*client.Result, error) {
		db, err := client.Open(client.Address{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port, User: user})
		if err != nil {
			t.Fatal(err)
		}
		conn, err := db.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { db.Close() })
		return func(stmt string) (*client.Result, error) { return client.Run(t.Context(), conn, stmt) }
	}
}

func startAsRoot(t *testing.T) (*world, func(string) (*client.Result, error)) {
	t.Helper()
	w, session := start(t)
	return w, session("root")
}

// must runs statements that have to succeed.
func must(t *testing.T, run func(string) (*client.Result, error), stmts ...string) *client.Result {
	t.Helper()
	var last *client.Result
	for _, s := range stmts {
		r, err := run(s)
		if err != nil {
			t.Fatalf("%s: %v", s, err)
		}
		last = r
	}
	return last
}

// mustFail runs a statement whose error has to contain want.
func mustFail(t *testing.T, run func(string) (*client.Result, error), stmt, want string) {
	t.Helper()
	if _, err := run(stmt); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: %v, want %q", stmt, err, want)
	}
}

// do applies a command that has to succeed.
func (w *world) do(t *testing.T, c meta.Command) meta.Result {
	t.Helper()
	res, err := w.Change(t.Context(), c)
	if err != nil {
		t.Fatalf("%T: %v", c, err)
	}
	return res
}

const createT3 = "CREATE TABLE t3 (id INT NOT NULL, s VARCHAR(64) NULL, n INT NULL) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2"

// TestWhichStatementsJoinAGroup runs each case twice in one session. Only the first round may get a warning.
func TestWhichStatementsJoinAGroup(t *testing.T) {
	const (
		async, sync  = "SET group_commit=async_mode", "SET group_commit=sync_mode"
		plain, clock = "INSERT INTO t3 VALUES (1,'a',1)", "INSERT INTO t3 VALUES (1+1,now(),1)"
		auto         = `ALTER TABLE t3 SET ("group_commit_interval_ms"="auto")`
		asyncTable   = `ALTER TABLE t3 SET ("group_commit_mode"="async_mode")`
		syncTable    = `ALTER TABLE t3 SET ("group_commit_mode"="sync_mode")`
		partial      = "SET enable_unique_key_partial_update=true"
	)
	for _, tc := range []struct {
		name  string
		stmts []string
		want  string
		why   []noGroup
	}{
		{"nothing set", []string{plain, clock}, "oo", nil},
		{"session modes, without case", []string{"SET group_commit=ASYNC_MODE", plain, sync, plain, "SET group_commit=off_mode", plain}, "aso", nil},
		{"table property below the session", []string{asyncTable, "SET group_commit=DEFAULT", plain, "SET group_commit=off_mode", plain}, "ao", nil},
		{"expressions in async_mode", []string{async, clock, "INSERT INTO t3 VALUES (1,current_timestamp,last_insert_id())"}, "oo", []noGroup{hasExpressions}},
		{"expressions with a hint", []string{auto, "INSERT /*+ SET_VAR(group_commit=sync_mode) */ INTO t3 VALUES (1,now(),1)", clock}, "so", nil},
		{"expressions wait for no interval", []string{sync, clock, plain}, "os", []noGroup{hasExpressions}},
		{"expressions in sync_mode", []string{auto, sync, clock}, "s", nil},
		{"expressions in a sync table", []string{auto, syncTable, clock}, "s", nil},
		{"expressions stay visible in an async table", []string{auto, asyncTable, clock}, "o", nil},
		{"a table's mode gives no warning", []string{syncTable, "INSERT INTO t3 WITH LABEL mine VALUES (1,'a',1)", "BEGIN", plain, "COMMIT"}, "oo", nil},
		{"a label", []string{sync, "INSERT INTO t3 WITH LABEL mine VALUES (1,'a',1)"}, "o", []noGroup{hasLabel}},
		{"a label and a hint", []string{"INSERT /*+ SET_VAR(group_commit=sync_mode) */ INTO t3 WITH LABEL mine VALUES (1,'a',1)"}, "o", []noGroup{hasLabel}},
		{"two reasons", []string{sync, "INSERT INTO t3 PARTITION (t3) VALUES (1,'a',1)", clock}, "oo", []noGroup{namesPartitions, hasExpressions}},
		{"partial update", []string{sync, partial, plain}, "o", []noGroup{updatesInPart}},
		{"no light schema change", []string{async, `CREATE TABLE IF NOT EXISTS heavy (id INT) PROPERTIES ("light_schema_change"="false")`, "INSERT INTO heavy VALUES (1)"}, "o", []noGroup{heavySchemaChange}},
		{"rolled back", []string{sync, "BEGIN", plain, "ROLLBACK"}, "", []noGroup{followsBegin}},
		{"committed", []string{sync, "BEGIN", plain, clock, "COMMIT"}, "o", []noGroup{followsBegin}},
		{"autocommit off", []string{async, "SET autocommit=0", plain, plain, "COMMIT"}, "a", nil},
		{"a label with autocommit off", []string{async, "SET autocommit=0", plain, "INSERT INTO t3 WITH LABEL mine VALUES (1,'a',1)", "COMMIT"}, "o", []noGroup{hasLabel}},
		{"empty commit", []string{sync, "BEGIN", "COMMIT"}, "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w, run := startAsRoot(t)
			must(t, run, "CREATE DATABASE db", "USE db", createT3)
			var got, want []string
			for _, stmt := range slices.Repeat(tc.stmts, 2) {
				for _, row := range must(t, run, stmt, "SHOW WARNINGS").Rows {
					got = append(got, *row[2])
				}
			}
			for _, why := range tc.why {
				want = append(want, why.warning())
			}
			if modes := w.modes(); modes != tc.want+tc.want || !slices.Equal(got, want) {
				t.Errorf("loads went out as %q with the warnings %q, want twice %q with %q", modes, got, tc.want, want)
			}
		})
	}
}

// TestFilterRatioOfInserts: the ratio itself is allowed, though 0.29*100 is less
// than 29 in floating point; a statement over it is refused whole.
func TestFilterRatioOfInserts(t *testing.T) {
	for _, tc := range []struct {
		ratio string
		bad   int
		ok    bool
	}{{"0.29", 29, true}, {"0.29", 30, false}, {"0.05", 6, false}, {"1", 100, true}, {"0", 1, false}} {
		for _, mode := range []string{"off_mode", "sync_mode", "async_mode"} {
			w, run := startAsRoot(t)
			must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET group_commit = "+mode, "SET enable_insert_strict = false", "SET insert_max_filter_ratio = "+tc.ratio)
			stmt := "INSERT INTO t3 VALUES "
			for i := range 100 {
				if i > 0 {
					stmt += ", "
				}
				if i < tc.bad {
					stmt += "('x', 'a', 1)"
				} else {
					stmt += "(1, 'a', 1)"
				}
			}
			_, err := run(stmt)
			want := fmt.Sprintf("too many filtered data %d/100 insert_max_filter_ratio is %s", tc.bad, tc.ratio)
			if tc.ok != (err == nil) || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s, %d of 100 bad: %v, want %q", mode, tc.bad, err, want)
			}
			if tc.ok && tc.bad < 100 && (len(w.loads) != 1 || int(w.loads[0].Rows) != 100-tc.bad) || !tc.ok && len(w.loads) != 0 {
				t.Errorf("%s, %d of 100 bad: loads %v", mode, tc.bad, w.loads)
			}
		}
	}
}

func TestATransactionIsOneLoad(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "BEGIN", "INSERT INTO t3 VALUES (1,'a',1)", "INSERT INTO t3(id) VALUES (2),(3)")
	if _, err := run("INSERT INTO t3 VALUES (1,2)"); err == nil {
		t.Error("a bad INSERT was taken")
	}
	must(t, run, "COMMIT")
	if len(w.loads) != 1 || w.loads[0].Rows != 3 || w.loads[0].Label == "" {
		t.Fatalf("loads: %v", w.loads)
	}
	if n, err := block.DecodeRows(w.loads[0].Block); err != nil || n != 3 {
		t.Errorf("the block has %d rows, %v", n, err)
	}
}

// TestHowLongAnInsertWaitsForVisible: insert_visible_timeout_ms counts where the
// transaction is the statement's own.
func TestHowLongAnInsertWaitsForVisible(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET insert_visible_timeout_ms = 2000",
		"SET group_commit = off_mode", "INSERT INTO t3 VALUES (1,'a',1)",
		"SET group_commit = sync_mode", "INSERT INTO t3 VALUES (2,'a',1)",
		"BEGIN", "INSERT INTO t3 VALUES (3,'a',1)", "COMMIT")
	for i, want := range []int64{2000, 0, 2000} {
		if got := w.loads[i].VisibleMs; got != want {
			t.Errorf("load %d waits %d ms, want %d", i, got, want)
		}
	}
}

func TestALoadGoesElsewhereOnlyWhenNobodyHasIt(t *testing.T) {
	for _, tc := range []struct {
		kind  doriserr.Kind
		loads int
		fails bool
	}{
		{doriserr.NotAdmitted, 2, false},
		{doriserr.Unknown, 1, true},
		{doriserr.Timeout, 1, true},
		{doriserr.SchemaChanged, 2, false},
		{doriserr.DataQuality, 1, true},
	} {
		t.Run(tc.kind.String(), func(t *testing.T) {
			w, run := startAsRoot(t)
			must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET group_commit=async_mode")
			w.load = func(n int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
				if n == 1 {
					return nil, doriserr.New(tc.kind, "injected")
				}
				return accept(item), nil
			}
			_, err := run("INSERT INTO t3 VALUES (1,'a',1)")
			if (err != nil) != tc.fails {
				t.Errorf("the statement: %v", err)
			}
			if len(w.loads) != tc.loads {
				t.Fatalf("%d loads were sent, want %d", len(w.loads), tc.loads)
			}
			// A load that nobody has keeps its id; one that was refused for its
			// schema is planned again as another request.
			if same := tc.loads == 2 && string(w.loads[0].RequestId) == string(w.loads[1].RequestId); same != (tc.kind == doriserr.NotAdmitted) {
				t.Errorf("the same id twice: %t", same)
			}
		})
	}
}

type noLeader struct{}

func (noLeader) Call(context.Context, func(context.Context, fepb.FrontendClient) error) error {
	return peer.NotLeaderError("")
}

// TestAnUnknownOutcomeNamesItsLabel. Without a leader the load may still begin, so a look-up would mislead.
func TestAnUnknownOutcomeNamesItsLabel(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET group_commit=off_mode")
	for i, stmt := range []string{"INSERT INTO t3 VALUES (1,'a',1)", "INSERT INTO t3 WITH LABEL mine VALUES (1,'a',1)"} {
		w.load = func(int, *bepb.LoadItem) (*bepb.LoadReply, error) {
			return nil, doriserr.New(doriserr.Unknown, "injected")
		}
		_, err := run(stmt)
		if want := "again WITH LABEL `" + w.loads[i].Label + "`"; err == nil || w.loads[i].Label == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", stmt, err, want)
		}
	}
}

func TestAStoppingBackendGetsNoLoads(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET group_commit=async_mode", "INSERT INTO t3 VALUES (1,'a',1)")
	first := w.targets[0]
	w.server.Dispatch.Router.Hint(&fepb.Hints{Stopping: []int64{first}})
	must(t, run, "INSERT INTO t3 VALUES (2,'a',1)", "SET group_commit=off_mode", "INSERT INTO t3 VALUES (3,'a',1)", "INSERT INTO t3 VALUES (4,'a',1)")
	for i, be := range w.targets[1:] {
		if be == first {
			t.Errorf("load %d went to the backend that stops", i+2)
		}
	}
	w.server.Dispatch.Router.Hint(&fepb.Hints{})
	must(t, run, "SET group_commit=async_mode", "INSERT INTO t3 VALUES (5,'a',1)")
	if got := w.targets[len(w.targets)-1]; got != first {
		t.Errorf("the table did not come back to backend %d but went to %d", first, got)
	}
}

// TestNobodyIsRedirectedToTheDead: a backend counts as alive for five seconds after it died.
// Stream Loads, and their retries, must not be sent there for so long.
func TestNobodyIsRedirectedToTheDead(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	var table *meta.Table
	w.View(func(st *meta.State) { table = st.Tables(0)[0] })
	for _, group := range []meta.CommitMode{meta.AsyncMode, meta.OffMode} {
		w.gone = 0
		be, err := w.server.Dispatch.Redirect(t.Context(), table, group)
		if err != nil {
			t.Fatal(err)
		}
		w.gone = be.ID
		for range 4 {
			if be, err := w.server.Dispatch.Redirect(t.Context(), table, group); err != nil || be.ID == w.gone {
				t.Errorf("mode %v: redirected to %v, %v", group, be, err)
			}
		}
	}
}

func TestPrivileges(t *testing.T) {
	_, session := start(t)
	root, loader, nobody := session("root"), session("loader"), session("nobody")
	must(t, root, "CREATE DATABASE db", "USE db", createT3)
	must(t, loader, "USE db", "INSERT INTO t3 VALUES (1,'a',1)")
	must(t, nobody, "SELECT 1", "SHOW DATABASES", "SYNC", "SET group_commit=async_mode", "SET PASSWORD = PASSWORD('')")
	for _, tc := range []struct {
		run  func(string) (*client.Result, error)
		stmt string
		want string
	}{
		{loader, "SELECT * FROM t3", "SELECT command denied to user 'loader'"},
		{loader, "CREATE DATABASE d2", "Access denied for user 'loader' to database 'd2'"},
		{loader, "DROP TABLE t3", "DROP command denied to user 'loader'"},
		{nobody, "INSERT INTO db.t3 VALUES (1,'a',1)", "LOAD command denied to user 'nobody'"},
		{nobody, `ALTER TABLE db.t3 SET ("group_commit_interval_ms"="1")`, "ALTER command denied to user 'nobody'"},
		{nobody, "SET GLOBAL group_commit=async_mode", "(ADMIN) privilege"},
		{nobody, "GRANT ADMIN_PRIV ON *.*.* TO nobody", "(GRANT) privilege"},
		{nobody, "SET PASSWORD FOR root = PASSWORD('x')", "(GRANT) privilege"},
		{nobody, "SHOW BACKENDS", "(ADMIN, NODE) privilege"},
	} {
		mustFail(t, tc.run, tc.stmt, tc.want)
	}
	must(t, root, "GRANT SELECT_PRIV, CREATE_PRIV ON *.*.* TO loader")
	must(t, loader, "CREATE DATABASE d2")
	must(t, root, "REVOKE CREATE_PRIV ON *.*.* FROM loader")
	if _, err := loader("CREATE DATABASE d3"); err == nil {
		t.Error("a revoked privilege still holds")
	}
}

// TestSetGlobal: the session that sets a variable for all sessions sees it too, as
// in Doris; others keep what they have.
func TestSetGlobal(t *testing.T) {
	_, session := start(t)
	run, other := session("root"), session("root")
	for _, tt := range []struct {
		run        func(string) (*client.Result, error)
		stmt, want string
	}{
		{run, "SET GLOBAL query_timeout = 77", "77"}, {other, "SET group_commit = sync_mode", "900"},
		{run, "SET GLOBAL query_timeout = DEFAULT", "900"}, {run, "SET query_timeout = 5", "5"}, {run, "SET GLOBAL query_timeout = 6", "6"},
	} {
		if got := must(t, tt.run, tt.stmt, "SELECT @@query_timeout").Rows[0][0]; *got != tt.want {
			t.Errorf("after %s: %s, want %s", tt.stmt, *got, tt.want)
		}
	}
	must(t, run, "SET GLOBAL init_connect = ''")
}

func TestTabletsSpreadOverBackends(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db")
	for i := range 4 {
		must(t, run, fmt.Sprintf("CREATE TABLE t%d (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3", i))
	}
	count := map[int64]int{}
	w.View(func(st *meta.State) {
		for _, table := range st.Tables(0) {
			for _, tablet := range table.Partitions[0].Tablets {
				count[tablet.Replicas[0].BackendID]++
			}
		}
	})
	for be, n := range count {
		if n != 6 {
			t.Errorf("backend %d has %d of 12 tablets", be, n)
		}
	}
	must(t, run, `CREATE TABLE two (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES("replication_allocation"="tag.location.default: 2")`)
	w.View(func(st *meta.State) {
		for _, tablet := range st.TableByName(st.DatabaseByName("db").ID, "two").Partitions[0].Tablets {
			if len(tablet.Replicas) != 2 || tablet.Replicas[0].BackendID == tablet.Replicas[1].BackendID {
				t.Errorf("replicas %v", tablet.Replicas)
			}
		}
	})
	_, err := run(`CREATE TABLE r (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES("replication_num"="3")`)
	if want := "replication num should be less than the number of available backends. replication num is 3, available backend num is 2"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("three replicas on two backends: %v", err)
	}
	if _, err := run(`CREATE TABLE r (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 17`); err == nil {
		t.Error("more buckets than the limit were taken")
	}
}

// TestAQueryNamesWhatCannotBeRead: the BE that runs a query died and is not yet
// known to be dead.
func TestAQueryNamesWhatCannotBeRead(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "CREATE TABLE db.t (a INT) DUPLICATE KEY(a) DISTRIBUTED BY HASH(a) BUCKETS 1")
	var tablet *meta.Tablet
	w.View(func(st *meta.State) { tablet = st.Tables(0)[0].Partitions[0].Tablets[0] })
	w.query = doriserr.New(doriserr.Unknown, "connection refused")
	_, err := run("SELECT a FROM db.t")
	want := fmt.Sprintf("tablet %d of table t cannot be read: backend %d (be", tablet.ID, tablet.Replicas[0].BackendID)
	if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("%v, want %q", err, want)
	}
}

func TestShowForms(t *testing.T) {
	_, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "CREATE TABLE other (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	for _, tc := range []struct{ stmt, want string }{
		{"SHOW TABLES", "other|t3"},
		{"SHOW TABLES LIKE 't%'", "t3"},
		{"SHOW TABLES FROM db WHERE Tables_in_db = 'other'", "other"},
		{"SHOW DATABASES LIKE 'd%'", "db"},
		{"SHOW COLUMNS FROM t3 WHERE Field = 's'", "s varchar(64) YES NO NULL NONE"},
		{"DESC t3 id", "id int NO true NULL "},
		{"SHOW VARIABLES LIKE 'group_commit'", "group_commit off_mode off_mode 0"},
		{"SHOW WARNINGS", ""},
		{"SELECT @@group_commit, 1 + 1", "off_mode 2"},
		{"SHOW TABLES ORDER BY Tables_in_db DESC LIMIT 1", "t3"},
	} {
		r, err := run(tc.stmt)
		if err != nil {
			t.Errorf("%s: %v", tc.stmt, err)
			continue
		}
		var rows []string
		for _, row := range r.Rows {
			cells := make([]string, len(row))
			for i, c := range row {
				cells[i] = line([]*string{c})
			}
			rows = append(rows, strings.Join(cells, " "))
		}
		if got := strings.Join(rows, "|"); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.stmt, got, tc.want)
		}
	}
	mustFail(t, run, "SHOW TABLES WHERE nosuch = 1", "Unknown column 'nosuch'")
}

func (*world) Salvage(context.Context, *meta.Backend, *bepb.SalvageRequest) (*bepb.SalvageReply, error) {
	return &bepb.SalvageReply{}, nil
}

// noChecks has compared no replicas.
type noChecks struct{}

func (noChecks) Start([]int64) {}

func (noChecks) Last(int64) (at time.Time, version int64, ok bool) { return at, 0, false }
