package testcluster

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/be/sink"
	"dorisgo/fe/reports"
	"dorisgo/fe/retention"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/test/effort"
)

const (
	// Of the model's years, the first two have expired by age, and the last is yet to come.
	expiredYears, futureYear = 2, 6
	// keptYears is its partition.retention_count, and keptRows its partition.retention_bytes.
	keptYears, keptRows = 2, 4
)

var modelYears = []int{1901, 1902, 2001, 2002, 2003, 2004, 2200}

// retentionModel knows the rows of a table with yearly partitions. All rows are of one size, and do not compress.
type retentionModel struct {
	*session
	*rand.Rand
	cluster *Cluster
	// keys is the table model, and rules has some of "age", "count" and "size".
	keys, rules string
	// env is the leader's, but writes to log.
	env upkeep.Env
	log bytes.Buffer
	// stored has the index in modelYears of each row, by its id. precommitted has the rows of the load with the label.
	stored, precommitted map[int]int
	label                string
	lastID               int
	// beforeDrop runs once between a decision of retention and its command.
	beforeDrop func()
}

func newRetentionModel(t *testing.T, seed uint64, keys, rules string) *retentionModel {
	c := start(t, 1, 1)
	m := &retentionModel{session: connect(t, c, 0), Rand: rand.New(rand.NewPCG(seed, 0)), cluster: c, keys: keys, rules: rules, stored: map[int]int{}}
	m.env = c.FEs[0].Node.Retention.Env
	m.env.Changer, m.env.Logger = m, slog.New(slog.NewTextHandler(&m.log, nil))
	created(m.session, "d", "day DATE NOT NULL, id INT, line STRING "+map[string]string{"AGGREGATE": "REPLACE"}[keys],
		keys+" KEY(day, id) AUTO PARTITION BY RANGE (date_trunc(day, 'year')) () DISTRIBUTED BY HASH(id) BUCKETS 2")
	m.exec("SET enable_auto_create_when_overwrite = true")
	m.want("SELECT data_length + index_length + data_free FROM information_schema.tables WHERE table_name = 't'", "0")
	m.add(futureYear)
	for _, rule := range strings.Fields(rules) {
		m.exec("ALTER TABLE t SET (" + map[string]string{
			"age":   `"dynamic_partition.time_unit" = "YEAR", "dynamic_partition.start" = "-100", "dynamic_partition.end" = "0", "dynamic_partition.prefix" = "p"`,
			"count": fmt.Sprintf(`"partition.retention_count" = "%d"`, keptYears),
			"size":  fmt.Sprintf(`"partition.retention_bytes" = "%d"`, m.rowBytes()*(2*keptRows+1)/2),
		}[rule] + ")")
	}
	return m
}

// retainOnStaleReports runs a round of retention in which each replica is reported as huge and local. Reports may be
// of any age, so no row may depend on them.
func (c *Cluster) retainOnStaleReports(ctx context.Context, env upkeep.Env) {
	leader := c.FEs[0].Node
	env.Reports = reports.New(leader.Raft)
	for _, b := range c.BEs {
		env.Reports.NoteBeat(b.Node.ID, reports.Beat{Wall: time.Now()})
	}
	for _, t := range env.Tables(0) {
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				for _, r := range tablet.Replicas {
					env.Reports.NoteReplicas(r.BackendID, &fepb.ReplicaState{TabletId: tablet.ID, ReplicaId: r.ID, Rows: 1, Bytes: 1 << 30})
				}
			}
		}
	}
	keeper := &retention.Keeper{Env: env, Backends: leader.Backends, Clock: leader.Retention.Clock, AddDue: leader.Retention.AddDue}
	keeper.Round(ctx, time.Now())
}

// rowBytes measures the first row.
func (m *retentionModel) rowBytes() (n int64) {
	parts := m.cluster.table(m.t, "d", "t").Partitions
	last := parts[len(parts)-1]
	for _, tablet := range last.Tablets {
		var be *meta.Backend
		m.env.View(func(st *meta.State) { be = st.Backends()[0] })
		if !poll(m.t, time.Minute, func() bool {
			reply, err := m.cluster.FEs[0].Node.Backends.MeasureTablet(m.t.Context(), be, &bepb.MeasureTabletRequest{PartitionId: last.ID, TabletId: tablet.ID, Version: 2, Shrink: true})
			n += reply.GetBytes()
			return err == nil
		}) {
			m.t.Fatal("a tablet cannot be measured")
		}
	}
	return n
}

// Change implements upkeep.Changer.
func (m *retentionModel) Change(ctx context.Context, c meta.Command) (meta.Result, error) {
	if _, drop := c.(*meta.DropPartitions); drop && m.beforeDrop != nil {
		m.beforeDrop()
		m.beforeDrop = nil
	}
	return m.cluster.FEs[0].Node.Admin.Changer.Change(ctx, c)
}

func (m *retentionModel) row(format string, year, id int) string {
	var line []byte
	for range 2500 {
		line = fmt.Appendf(line, "%016x", m.Uint64())
	}
	return fmt.Sprintf(format, modelYears[year], id, line)
}

// admitExpired lifts the rules that refuse old rows, until restore is called.
func (m *retentionModel) admitExpired() (restore func()) {
	d := m.cluster.table(m.t, "d", "t").Props.Dynamic
	set := func(property string, n int) {
		m.exec(fmt.Sprintf(`ALTER TABLE t SET (%q = "%d")`, property, n))
		must(m.t, m.cluster.BEs[0].Node.Catalog.Wait(m.t.Context(), m.cluster.table(m.t, "d", "t").ModIndex))
	}
	switch {
	case d.RetentionCount > 0:
		set("partition.retention_count", -1)
		return func() { set("partition.retention_count", keptYears) }
	case d.Start < 0:
		set("dynamic_partition.start", -1000)
		return func() { set("dynamic_partition.start", int(d.Start)) }
	}
	return func() {}
}

func (m *retentionModel) put(verb string, year, id int) {
	defer m.admitExpired()()
	m.exec(verb + m.row(" VALUES ('%d-01-01', %d, '%s')", year, id))
	m.stored[id] = year
}

func (m *retentionModel) add(year int) {
	m.lastID++
	m.put("INSERT INTO t", year, m.lastID)
}

func (m *retentionModel) forget(year int) {
	maps.DeleteFunc(m.stored, func(_, y int) bool { return y == year })
}

func (m *retentionModel) precommit(years ...int) {
	m.precommitted, m.label = map[int]int{}, fmt.Sprint("l", m.lastID)
	body := ""
	for _, year := range years {
		m.lastID++
		m.precommitted[m.lastID] = year
		body += m.row("%d-01-01\t%d\t%s\n", year, m.lastID)
	}
	defer m.admitExpired()()
	m.cluster.streamLoader(m.t, 0)(strings.NewReader(body), "label", m.label, "two_phase_commit", "true")
}

func (m *retentionModel) finish(commit bool) {
	if _, err := m.cluster.BEs[0].Node.Sink.FinishTwoPhase(m.t.Context(), sink.TwoPhase{DB: "d", Label: m.label, Commit: commit}); err != nil {
		m.t.Fatal(err)
	}
	if commit {
		maps.Copy(m.stored, m.precommitted)
		m.eventually(time.Minute, "SELECT count(*) FROM t", fmt.Sprint(len(m.stored)))
	}
	m.precommitted = nil
}

// fail sends a load whose last line is bad. A load with a label writes its rows as they come, and so creates their partition.
func (m *retentionModel) fail(year int) {
	r := httptest.NewRequestWithContext(m.t.Context(), http.MethodPut, "/api/d/t/_stream_load", strings.NewReader(m.row("%d-01-01\t%d\t%s\nbad\n", year, 0)))
	defer m.admitExpired()()
	r.SetBasicAuth("root", "")
	r.Header.Set("label", "bad")
	locally(m.cluster.BEs[0].Node.Handler(behttp.Options{})).ServeHTTP(httptest.NewRecorder(), r)
	if m.cluster.table(m.t, "d", "t").PartitionByName(fmt.Sprintf("p%d0101000000", modelYears[year])) == nil {
		m.t.Errorf("the failed load has left no partition for %d", modelYears[year])
	}
}

func (m *retentionModel) step() {
	year, ids := m.IntN(futureYear), slices.Sorted(maps.Keys(m.stored))
	id := ids[m.IntN(len(ids))]
	switch n := m.IntN(12); {
	case n < 2:
		m.fail(year)
	case n < 4 && m.precommitted == nil:
		m.precommit(year, m.IntN(futureYear))
	case n < 4:
		m.finish(m.IntN(4) > 0)
	case n < 6 && m.keys != "DUPLICATE":
		m.put("INSERT INTO t", m.stored[id], id)
	case n < 8 && m.stored[id] != futureYear:
		m.exec(fmt.Sprint("DELETE FROM t WHERE id = ", id))
		delete(m.stored, id)
	case n == 8 && m.precommitted == nil:
		m.forget(year)
		m.lastID++
		m.put("INSERT OVERWRITE TABLE t PARTITION (*)", year, m.lastID)
		if limit := m.cluster.table(m.t, "d", "t").Props.Dynamic.RetentionBytes; limit != 0 { // the new row counts once the bound is lowered
			m.exec(fmt.Sprintf(`ALTER TABLE t SET ("partition.retention_bytes" = "%d")`, limit+1))
			m.exec(fmt.Sprintf(`ALTER TABLE t SET ("partition.retention_bytes" = "%d")`, limit))
		}
	default:
		m.add(year)
	}
}

// expire applies the rules to the model, and returns the years that have lost rows.
func (m *retentionModel) expire() (lost []int) {
	for _, rule := range strings.Fields(m.rules) {
		rowsOf := map[int]int{}
		for _, year := range m.stored {
			rowsOf[year]++
		}
		newer, rows := 0, rowsOf[futureYear]
		for year := futureYear - 1; year >= 0; year-- {
			rows += rowsOf[year]
			named := map[string]bool{"age": year < expiredYears, "count": newer >= keptYears, "size": rows > keptRows}[rule]
			if named && rowsOf[year] > 0 && !slices.Contains(slices.Collect(maps.Values(m.precommitted)), year) {
				m.forget(year)
				lost = append(lost, year)
			}
			newer += min(rowsOf[year], 1)
		}
	}
	return lost
}

// check runs retention until it has removed as many rows as the model. A merge under way can put that off.
func (m *retentionModel) check() {
	m.t.Helper()
	defer m.log.Reset()
	lost := m.expire()
	var got, want []string
	for _, id := range slices.Sorted(maps.Keys(m.stored)) {
		want = append(want, fmt.Sprint(id))
	}
	var err error
	poll(m.t, time.Minute, func() bool {
		m.cluster.retainOnStaleReports(m.t.Context(), m.env)
		got, err = m.rows("SELECT id FROM t ORDER BY id")
		return len(got) <= len(want)
	})
	if !slices.Equal(got, want) {
		m.t.Fatalf("rows %v, %v; want %v beside the precommitted %v\n%s", got, err, m.stored, m.precommitted, &m.log)
	}
	for _, year := range lost {
		if !regexp.MustCompile(fmt.Sprintf(`rule=\S+ limit=\S+ \w+=.* partitions=.*p%d`, modelYears[year])).Match(m.log.Bytes()) {
			m.t.Errorf("the log lacks the removal of %d:\n%s", modelYears[year], &m.log)
		}
	}
}

// race precommits a row for a partition that retention has just chosen.
func (m *retentionModel) race() {
	for _, year := range []int{0, 4, 4, 5, 5} {
		m.add(year)
	}
	m.beforeDrop = func() { m.precommit(0) }
	if !poll(m.t, time.Minute, func() bool {
		m.cluster.retainOnStaleReports(m.t.Context(), m.env)
		return m.beforeDrop == nil
	}) {
		m.t.Fatalf("retention drops nothing:\n%s", &m.log)
	}
}

// TestRetentionModel runs each rule beside loads that fail, come late, have two phases or replace rows.
func TestRetentionModel(t *testing.T) {
	for seed, c := range [][2]string{
		{"DUPLICATE", "size"}, {"UNIQUE", "size"}, {"AGGREGATE", "size"}, {"DUPLICATE", "count"}, {"UNIQUE", "count"},
		{"AGGREGATE", "count size"}, {"DUPLICATE", "age size"},
	} {
		t.Run(fmt.Sprint(c[0], " by ", c[1], " seed ", seed), func(t *testing.T) {
			if seed != 1 && seed < 5 { // the other three cases have each key model and each rule
				effort.Needs(t, effort.Broad)
			}
			m := newRetentionModel(t, uint64(seed), c[0], c[1])
			m.race()
			m.check()
			m.finish(true)
			for range 25 {
				m.step()
				m.step()
				m.check()
			}
		})
	}
}

// Retention removes the surplus of empty partitions only if backends say that they are empty.
func TestADeleteEmptiesTablets(t *testing.T) {
	m := newRetentionModel(t, 0, "DUPLICATE", "")
	m.exec("DELETE FROM t WHERE id = 1")
	leader, parts := m.cluster.FEs[0].Node, m.cluster.table(t, "d", "t").Partitions
	if !poll(t, time.Minute, func() bool {
		replies, _ := leader.Reports.Measure(t.Context(), leader.Backends, parts, false)
		return !slices.ContainsFunc(parts[0].Tablets, func(x *meta.Tablet) bool { return !replies[x.ID].GetEmpty() || replies[x.ID].HasRows })
	}) {
		t.Error("a tablet is not measured as empty")
	}
}

func TestRetentionWarnsOfBoundsThatAreNoDates(t *testing.T) {
	const dynamic = `("dynamic_partition.time_unit" = "MONTH", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p"`
	const months = `PARTITION BY RANGE(n) (PARTITION march VALUES LESS THAN (202404)) DISTRIBUTED BY RANDOM BUCKETS 1`
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "n BIGINT", months)
	for _, c := range []struct{ statement, spared string }{
		{"ALTER TABLE t SET " + dynamic + ")", ""},
		{`ALTER TABLE t SET ("partition.retention_bytes" = "1G")`, "march"},
		{`ALTER TABLE t SET ("group_commit_interval_ms" = "5")`, ""},
		{"ALTER TABLE t ADD PARTITION dated VALUES [(20010101), (20010201))", ""},
		{"ALTER TABLE t ADD PARTITION epoch VALUES [(1700000000), (1800000000))", "epoch"},
		{"ALTER TABLE t ADD PARTITION rest VALUES LESS THAN MAXVALUE", ""},
		{"CREATE TABLE u (n INT) " + months + " PROPERTIES " + dynamic + `, "dynamic_partition.start" = "-12")`, "march"},
	} {
		s.exec(c.statement)
		warnings, err := s.rows("SHOW WARNINGS")
		_, rest, _ := strings.Cut(fmt.Sprint(warnings), "never drop partition ")
		if spared, _, _ := strings.Cut(rest, ","); spared != c.spared || err != nil {
			t.Errorf("%s: %v, %v", c.statement, warnings, err)
		}
	}
}
