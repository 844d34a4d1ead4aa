package testcluster

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/internal/audit"
	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
	"dorisgo/meta"
	"dorisgo/query/scan"
	"dorisgo/rpc/peer"
)

// scans is a cluster whose nodes all serve Flight.
type scans struct {
	*Cluster
	t        *testing.T
	sql      *session
	root     *flightClient
	frontend string
	backends []string
	dial     []grpc.DialOption
	// ahead is by how much the clocks of storage are fast.
	ahead atomic.Int64
}

func startScans(t *testing.T, o Options, encrypted bool) *scans {
	l, err := listen(t.Context())
	must(t, err)
	s := &scans{t: t, frontend: l.Addr().String()}
	var certs *trust.Certs
	if encrypted {
		files := trusttest.NewAuthority(t).Write(t, t.TempDir())
		certs, err = trust.Open(trust.Files{Cert: files.Cert, Key: files.Key}, slog.New(slog.DiscardHandler))
		must(t, err)
		verified, err := trust.Client(files.CA)
		must(t, err)
		s.dial = []grpc.DialOption{grpc.WithTransportCredentials(credentials.NewTLS(verified))}
	}
	s.Cluster = startWith(t, Options{Frontends: 1, Backends: o.Backends, Faults: o.Faults, NoToken: o.NoToken,
		TuneFrontend: func(c *fe.Config) {
			if c.Flight = l; encrypted {
				c.Protocol.TLS = certs.Server()
			}
			if o.TuneFrontend != nil {
				o.TuneFrontend(c)
			}
		},
		TuneBackend: func(c *be.Config) {
			c.Storage.InlineLimitBytes, c.Storage.CompactMinFiles = 1<<10, 2
			c.Storage.Now = func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }
			c.Flight, err = listen(t.Context())
			must(t, err)
			if s.backends = append(s.backends, c.Flight.Addr().String()); encrypted {
				c.FlightTLS = certs.Server()
			}
			if o.TuneBackend != nil {
				o.TuneBackend(c)
			}
		}})
	s.sql, s.root = connect(t, s.Cluster, 0), flightLogin(t, s.frontend, "root", s.dial...)
	if !poll(t, time.Minute, func() bool {
		rows, _ := s.sql.rows("SHOW BACKENDS")
		return !slices.ContainsFunc(s.backends, func(address string) bool {
			return !strings.Contains(strings.Join(rows, ""), ","+strings.TrimPrefix(address, host+":")+",")
		})
	}) {
		t.Fatal("SHOW BACKENDS lacks a Flight port")
	}
	return s
}

func (s *scans) plan(c *flightClient, query string) *flight.FlightInfo {
	s.t.Helper()
	info, err := c.Execute(c.ctx, query)
	must(s.t, err)
	return info
}

// at reads all endpoints from one address, or each from its own if that is "".
func (s *scans) at(address string, info *flight.FlightInfo) (rows []string, _ error) {
	for _, e := range info.Endpoint {
		c := s.root
		if address != s.frontend {
			own := address
			if own == "" {
				_, own, _ = strings.Cut(e.Location[0].Uri, "://")
			}
			c = flightDial(s.t, own, nil, s.dial...)
		}
		part, err := c.read(&flight.FlightInfo{Schema: info.Schema, Endpoint: []*flight.FlightEndpoint{e}}, nil)
		if err != nil {
			return nil, err
		}
		rows = append(rows, part...)
	}
	slices.Sort(rows)
	return rows, nil
}

// engine is a plain scan's rows by the ordinary way.
func (s *scans) engine(query string) []string {
	s.t.Helper()
	rows, err := s.root.rows(query + " LIMIT 1000000")
	must(s.t, err)
	slices.Sort(rows)
	return rows
}

func (s *scans) gives(info *flight.FlightInfo, want []string, addresses ...string) {
	s.t.Helper()
	for _, address := range addresses {
		if got, err := s.at(address, info); err != nil || !slices.Equal(got, want) {
			s.t.Errorf("at %q: %d rows, %v; want %d\n%.600s\n%.600s", address, len(got), err, len(want), fmt.Sprint(got), fmt.Sprint(want))
		}
	}
}

// agrees reads a scan from its backends, through the frontend, and through one backend.
func (s *scans) agrees(query string, endpoints int) {
	s.t.Helper()
	info := s.plan(s.root, query)
	if len(info.Endpoint) != endpoints || len(info.Endpoint[0].Location) != 1 {
		s.t.Fatalf("%s has the endpoints %v, want %d", query, info.Endpoint, endpoints)
	}
	s.gives(info, s.engine(query), "", s.frontend, s.backends[0])
}

// merge merges what is due, and removes what that replaced.
func (s *scans) merge(db string) {
	for _, b := range s.BEs {
		for _, tablet := range s.table(s.t, db, "t").Partitions[0].Tablets {
			for more := b.Node.Engine.Flush(s.t.Context(), tablet.ID) == nil; more; {
				more, _ = b.Node.Engine.Compact(s.t.Context(), tablet.ID)
			}
		}
		s.ahead.Add(int64(6 * time.Minute))
		must(s.t, b.Node.Engine.Sweep(s.t.Context()))
	}
}

func numbered(from, rows int) string {
	return fmt.Sprintf(`INSERT INTO t (id, n, s) SELECT number + %d, nullif(number %% 7, 3), concat('s', number) FROM numbers("number" = "%d")`, from, rows)
}

func TestScansAgree(t *testing.T) {
	t.Parallel()
	s := startScans(t, Options{Backends: 2}, false)
	for db, model := range map[string]struct{ columns, key, change string }{
		"dup": {"id INT, n INT, s STRING", "DUPLICATE", "DELETE FROM t WHERE n = 2"},
		"uni": {"id INT, n INT, s STRING", "UNIQUE", "DELETE FROM t WHERE id % 5 = 1"},
		"agg": {"id INT, n INT MAX, s STRING REPLACE", "AGGREGATE", "DELETE FROM t WHERE id < 9"},
	} {
		created(s.sql, db, model.columns, model.key+" KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2")
		all := "SELECT * FROM " + db + ".t"
		for _, step := range []string{numbered(0, 400), numbered(300, 400), numbered(5, 3), model.change} {
			s.sql.exec(step)
		}
		s.agrees(all, 2)
		s.merge(db)
		s.sql.exec(numbered(100, 50))
		if db != "agg" {
			s.sql.exec(`ALTER TABLE t ADD COLUMN added VARCHAR(9) DEFAULT "old"`)
			s.sql.exec("ALTER TABLE t MODIFY COLUMN n BIGINT")
		}
		s.agrees(all, 2)
		s.agrees("SELECT s, id AS a, s FROM "+db+".t", 2)
	}
	s.root.want("USE dup", "0")
	s.agrees("SELECT id + 1, upper(s), NULL, n / 2, n * 1.5, cast(id AS LARGEINT), array(n, id), 'x' FROM t WHERE n > 4", 2)
	s.root.want("SET time_zone = 'Europe/Berlin', @least = 4", "0")
	s.agrees("SELECT from_unixtime(id * 86400), @least, year(now()) > 2000, n AS m FROM t HAVING m > @least", 2)
	s.agrees("SELECT id FROM t WHERE id = 17", 1)
	s.agrees("SELECT id FROM t WHERE s = 'none'", 2)
	tablets := s.table(t, "dup", "t").Partitions[0].Tablets
	s.agrees(fmt.Sprintf("SELECT * FROM t TABLET(%d,%d)", tablets[0].ID, tablets[1].ID), 1)

	whole := func(query string) {
		t.Helper()
		info := s.plan(s.root, query)
		if _, err := s.root.read(info, nil); err != nil || len(info.Endpoint) != 1 || info.Endpoint[0].Location != nil {
			t.Errorf("%s has the endpoints %v: %v", query, info.Endpoint, err)
		}
	}
	for _, rest := range []string{"id FROM t ORDER BY id", "id FROM t LIMIT 9", "DISTINCT n FROM t", "max(n) FROM t", "n FROM t GROUP BY n", "rank() OVER (ORDER BY n) FROM t",
		"rand(1) FROM t", "id FROM t WHERE id IN (SELECT 1)", "a.id FROM t a JOIN t b USING (id)", "id FROM t UNION ALL SELECT 1", "* FROM (SELECT id FROM t LIMIT 1) x",
		"table_name FROM information_schema.tables", `* FROM numbers("number" = "3")`} {
		whole("SELECT " + rest)
	}
	whole("SELECT e FROM t LATERAL VIEW explode_numbers(n) x AS e")
	whole("WITH c AS (SELECT id FROM t LIMIT 1) SELECT id FROM c")
	whole("SELECT id FROM t QUALIFY row_number() OVER (ORDER BY id) = 1")
	// Each ticket would have the text, and all go out in one message.
	whole("SELECT id FROM t WHERE id < 9 AND s <> '" + strings.Repeat("x", 1<<20) + "'")
	whole("SET sql_select_limit = 2; SELECT id FROM t")
	whole("SET sql_select_limit = DEFAULT; BEGIN; INSERT INTO t (id) VALUES (1); SELECT id FROM t")
	s.root.want("ROLLBACK; SET enable_parallel_result_sink = false", "0")
	s.agrees("SELECT * FROM t", 1)
}

func TestScanTickets(t *testing.T) {
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "audit.log"))
	must(t, err)
	log := audit.New(file, 1, slog.New(slog.DiscardHandler))
	defer func() {
		must(t, log.Close())
		text, _ := os.ReadFile(file.Name())
		for _, reason := range []string{"SELECT command denied", "not issued by this cluster"} {
			if n := len(regexp.MustCompile(`msg=login client=127.0.0.1 .* via=flight .*`+reason).FindAll(text, -1)); n != 2 {
				t.Errorf("%d lines of the audit log say %q, want one of each node", n, reason)
			}
		}
	}()
	s := startScans(t, Options{Backends: 1, TuneFrontend: func(c *fe.Config) { c.Audit = log }, TuneBackend: func(c *be.Config) { c.Audit = log }}, true)
	created(s.sql, "db", "id INT, n INT, s STRING", "UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.sql.exec(numbered(0, 200))
	void := func(info *flight.FlightInfo, code codes.Code, text string) {
		t.Helper()
		for _, address := range []string{"", s.frontend} {
			_, err := s.at(address, info)
			wantStatus(t, err, code, text)
		}
	}
	for i, c := range [][2]string{
		{"REVOKE SELECT_PRIV ON db.t FROM %s", "SELECT command denied"},
		{"SET PASSWORD FOR %s = PASSWORD('new')", "password changed"},
		{"DROP USER %s", "was dropped"},
		{"ALTER USER %s ACCOUNT_LOCK", "Account is locked"},
	} {
		user := fmt.Sprint("u", i)
		s.sql.exec("CREATE USER " + user)
		s.sql.exec("GRANT SELECT_PRIV ON db.t TO " + user)
		info := s.plan(flightLogin(t, s.frontend, user, s.dial...), "SELECT id FROM db.t WHERE n IS NULL AND id < 9")
		s.gives(info, []string{"3"}, "", s.frontend)
		s.sql.exec(fmt.Sprintf(c[0], user))
		void(info, codes.PermissionDenied, c[1])
	}

	// A ticket would show what a view hides.
	for _, step := range []string{"CREATE VIEW v AS SELECT id FROM t WHERE s = 's1'", "CREATE USER viewer", "GRANT SELECT_PRIV ON db.v TO viewer"} {
		s.sql.exec(step)
	}
	if info := s.plan(flightLogin(t, s.frontend, "viewer", s.dial...), "SELECT * FROM db.v"); info.Endpoint[0].Location != nil {
		t.Error("a view has a ticket")
	}

	const all = "SELECT * FROM db.t"
	info, changed := s.plan(s.root, all), s.plan(s.root, all)
	ticket := changed.Endpoint[0].Ticket.Ticket
	ticket[len(ticket)-1] ^= 1
	void(changed, codes.PermissionDenied, "not issued by this cluster")
	_, err = flightDial(t, s.backends[0], nil, s.dial...).rows("SELECT 1")
	wantStatus(t, err, codes.Unimplemented, "this is a backend")

	before := s.engine(all)
	s.sql.exec(numbered(1, 200))
	s.gives(info, before, "", s.frontend)
	poll(t, time.Minute, func() bool {
		s.merge("db")
		_, err := s.at(s.frontend, info)
		return err != nil
	})
	void(info, codes.Aborted, "run the query again")
	for _, c := range [][2]string{{"TRUNCATE TABLE t", "a partition of table t"}, {"ALTER TABLE t DROP COLUMN s", "column s"}, {"DROP TABLE t", "dropped, renamed or replaced"}} {
		info = s.plan(s.root, all)
		s.sql.exec(c[0])
		void(info, codes.Aborted, c[1])
	}
}

func TestScanFailover(t *testing.T) {
	t.Parallel()
	s := startScans(t, Options{Backends: 3, Faults: true}, false)
	created(s.sql, "d", "id INT, n INT, s STRING", `DISTRIBUTED BY HASH(id) BUCKETS 3 PROPERTIES ("replication_num" = "3")`)
	s.sql.exec(numbered(0, 600))
	s.awaitHealthy(t, "t", 3) // a backend whose write was late would get no part of the scan
	const all = "SELECT * FROM d.t"
	info, want := s.plan(s.root, all), s.engine(all)
	s.gives(info, want, "", s.backends[1])
	s.sql.exec(numbered(600, 9))

	files, err := filepath.Glob(filepath.Join(s.BEs[1].Roots[0], "data", "*", "*.parquet"))
	for _, path := range files {
		must(t, os.Truncate(path, 100))
	}
	if _, failed := s.at("", info); err != nil || failed == nil || !strings.Contains(failed.Error(), ".parquet") {
		t.Errorf("with %d damaged files: %v, %v", len(files), failed, err)
	}
	s.KillBackend(0)
	s.gives(info, want, s.frontend)
}

// A ticket is a request that a backend runs as it is, and SHOW FRONTENDS tells the cluster's id.
func TestScanTicketsWithoutToken(t *testing.T) {
	t.Parallel()
	s := startScans(t, Options{Backends: 1, NoToken: true}, false)
	created(s.sql, "db", "id INT, v VARIANT", "DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.sql.exec(`INSERT INTO t VALUES (1, '{"a": 2}'), (2, '"text"'), (3, NULL)`)
	for _, query := range []string{"SELECT * FROM db.t", "SELECT v['a'] FROM db.t", "SELECT cast(v['a'] AS INT), v FROM db.t"} {
		s.gives(s.plan(s.root, query), s.engine(query), s.frontend)
	}
	info := s.plan(s.root, "SELECT id FROM db.t")
	if to := info.Endpoint[0].Location; to != nil {
		t.Errorf("the client is sent to %v", to)
	}
	_, err := s.at(s.backends[0], info)
	wantStatus(t, err, codes.PermissionDenied, "not issued by this cluster")

	var id peer.Identity
	s.FEs[0].Node.Raft.View(func(st *meta.State) { id.Cluster = st.ClusterID() })
	other := peer.NewSelf("")
	other.Become(func() peer.Identity { return id })
	ticket, err := flightsql.GetStatementQueryTicket(info.Endpoint[0].Ticket)
	must(t, err)
	if _, err := scan.Open(other.TicketKeys(), ticket.GetStatementHandle(), time.Now()); err == nil {
		t.Error("the key of tickets follows from the cluster's id")
	}
}
