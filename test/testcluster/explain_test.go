package testcluster

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/test/effort"
)

// TestPlans follows statements from a follower to three backends. big has 300,000 rows.
func TestPlans(t *testing.T) {
	effort.Needs(t, effort.Broad)
	c := startWith(t, Options{
		Frontends: 3, Backends: 3, Faults: true,
		TuneBackend:  func(cfg *be.Config) { cfg.Storage.InlineLimitBytes = 1 << 10 },
		TuneFrontend: func(cfg *fe.Config) { cfg.DeadAfter, cfg.PollEvery = time.Hour, time.Hour },
	})
	s := connect(t, c, 1)
	created(s, "d", "n INT", "DISTRIBUTED BY HASH(n) BUCKETS 1")
	s.exec("CREATE TABLE sparse (n INT) DISTRIBUTED BY HASH(n) BUCKETS 2")
	s.exec("INSERT INTO sparse VALUES (1)")
	s.exec("INSERT INTO t VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
	s.exec("CREATE TABLE big (id INT, tag VARCHAR(9)) DISTRIBUTED BY HASH(id) BUCKETS 3")
	s.exec("INSERT INTO big SELECT row_number() OVER (), a.n * 10 + b.n FROM t a, t b, t c, t d, t e, t f WHERE f.n < 3")
	// Of a type so wide, only 16 keys are sent.
	s.exec("CREATE TABLE tags (n INT, tag VARCHAR(65533)) DISTRIBUTED BY HASH(n) BUCKETS 3")
	s.exec("INSERT INTO tags SELECT a.n, a.n * 10 + b.n FROM t a, t b")
	s.eventually(time.Minute, "SELECT table_rows FROM information_schema.tables WHERE table_schema = 'd' ORDER BY 1", "1", "10", "100", "300000")
	if !poll(t, time.Minute, func() bool { return strings.Contains(s.text("EXPLAIN SELECT * FROM big"), "about 300000 rows") }) {
		t.Fatal("the follower plans without row counts")
	}

	for _, tc := range []struct {
		sql, want, plan string
		least, most     int // bytes shipped
	}{
		{"SELECT count(*) FROM big WHERE id = 7", "1", "tablets=1/3", 0, 0},
		{"SELECT count(*) FROM big JOIN tags USING (tag) WHERE n = 1", "30000", "BROADCAST", 1, 1e4},
		{"SELECT id FROM big WHERE id = (SELECT max(id) FROM big)", "300000", "SHARED", 1, 1e4},
		{"SELECT count(id) FROM tags LEFT JOIN big USING (tag) WHERE n < 1", "30000", "__k0_1", 1e5, 4e5},
		// With more keys than were sent, no row may be left out.
		{"SELECT count(id) FROM tags LEFT JOIN big USING (tag) WHERE n < 5", "150000", "__k0_1", 1e6, 3e6},
		{"SELECT count(*) FROM big, information_schema.schemata WHERE schema_name = 'd'", "300000", "information_schema.schemata", 1, 1e4},
	} {
		s.want(tc.sql, tc.want)
		profile := s.text("EXPLAIN ANALYZE " + tc.sql)
		if n := total(profile, "BytesShipped"); n < tc.least || n > tc.most || !strings.Contains(profile, tc.plan) {
			t.Errorf("%s: want %s and %d to %d bytes:\n%s", tc.sql, tc.plan, tc.least, tc.most, profile)
		}
	}

	s.want("SHOW QUERY PROFILE")
	s.exec("SET enable_profile = true")
	s.want("SELECT sum(id) FROM big", "45000150000")
	s.exec("SET enable_profile = false")
	id, _, _ := strings.Cut(s.text("SHOW QUERY PROFILE '/'"), ",")
	show := fmt.Sprintf("SHOW QUERY PROFILE '/%s'", id)
	if p := s.text(show); total(p, "RowsRead") != 300000 || total(p, "RowsReturned") != 3+1 || total(p, "Files") < 3 || total(p, "BytesRead") == 0 {
		t.Errorf("profile:\n%s", p)
	}

	s.exec("SET query_gather_limit_bytes = 1000")
	s.refused("SELECT median(id) FROM big", "would gather about 781.2 KB")
	s.exec("DESCRIBE SELECT median(id) FROM big")
	if p := s.text("EXPLAIN INSERT INTO t SELECT id FROM big"); !strings.HasPrefix(p, "OLAP TABLE SINK d.t\nPLAN FRAGMENT 0") {
		t.Errorf("plan:\n%s", p)
	}
	s.refused("EXPLAIN ANALYZE INSERT INTO t SELECT id FROM big", "EXPLAIN ANALYZE a query")
	s.want("SELECT count(*) FROM t", "10")

	s.exec("CREATE VIEW v AS SELECT id FROM big WHERE tag = 'secret'")
	s.exec("CREATE USER u")
	s.exec("GRANT SELECT ON d.v TO u")
	u := connectAs(t, c, 1, "u")
	u.exec("SET enable_profile = true")
	u.want("SELECT count(*) FROM d.v", "0")
	u.want("SHOW QUERY PROFILE")
	u.refused(show, "has no profile")
	u.refused("EXPLAIN SELECT * FROM d.v", "tables behind it")

	// The next leader learns the sizes without waiting for them to change.
	c.KillFrontend(0)
	s.eventually(time.Minute, "SELECT table_rows FROM information_schema.tables WHERE table_name = 'big'", "300000")
}

// text is a result with a line for each row.
func (s *session) text(query string) string {
	s.t.Helper()
	rows, err := s.rows(query)
	if err != nil {
		s.t.Fatalf("%s: %v", query, err)
	}
	return strings.Join(rows, "\n")
}

// total adds up a counter over all lines of a profile.
func total(profile, counter string) (sum int) {
	for _, m := range regexp.MustCompile(counter+`=(\d+)`).FindAllStringSubmatch(profile, -1) {
		n, _ := strconv.Atoi(m[1])
		sum += n
	}
	return sum
}
