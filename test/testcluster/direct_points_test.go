package testcluster

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/be/ingest"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/rowfile"
)

func TestDirectPoints(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 1)
	o.DefaultLimits.MaxAutoPartitions = 30
	o.TuneBackend = func(cfg *be.Config) {
		cfg.LoadRecords = 100
		cfg.Loads.Limits = func() ingest.Limits {
			l := ingest.DefaultLimits()
			l.HistoryPartitions = 24
			return l
		}
	}
	c := startWith(t, o)
	for name, run := range map[string]func(*session, sender){
		"names": pointNames, "tags in the key": pointsByTags, "lasting errors": pointLastingErrors, "history": pointHistory,
		"coarse times": func(s *session, w sender) { coarseTimes(s, w, c.BEs[0].Node) },
		"keys":         func(s *session, w sender) { pointKeys(s, w, c.BEs[0].Node.History) },
		"series":       func(s *session, w sender) { pointSeries(s, w, c.BEs[0].Node) },
		"no table":     func(s *session, w sender) { pointsWithoutTable(s, w, c.BEs[0].Node.History) },
	} {
		t.Run(name, func(t *testing.T) { run(connect(t, c, 0), toFrontend(t, c, 0)) })
	}
}

func pointNames(s *session, w sender) {
	const path = "/write?db=named"
	w.want(path, "clock,status=synced status=1i,time=900i\n% value=1\n€ value=\"a\"\n"+strings.Repeat("x", 70)+" v=1", 204, "")
	w.want(path, "clock status=2i,a`'\\b=1,__DORIS_DELETE_SIGN__=1i", 204, "")
	s.want("SELECT status, status__field, time__field FROM named.clock ORDER BY 2", "synced,1,900", "NULL,2,NULL")
	s.want("SELECT table_comment FROM information_schema.tables WHERE table_schema = 'named' AND left(table_name, 1) = '_' ORDER BY table_name", "%", "€")

	// A table that has no claims yet, like those of earlier releases.
	s.exec("CREATE TABLE named.a_b (time DATETIME, HOST STRING, v DOUBLE)")
	w.want(path, `a.b,v=wrong w=1`, 400, "field type conflict")
	w.want(path, "a.b,host=h v=1", 204, "")
	w.want(path, "a_b,host=other v=2\na.b host=\"field\",v=3", 204, "")
	s.want("SELECT host, v, host__field FROM named.a_b ORDER BY v", "h,1,NULL", "NULL,3,field")
}

// pointSeries relies on the order in which a scan of one small file returns its rows.
func pointSeries(s *session, w sender, backend *be.Node) {
	const key = "SELECT property_value FROM information_schema.table_properties WHERE table_schema = 'series' AND property_name = 'series_key'"
	write := func(lines string) { w.want("/write?db=series&precision=s", lines, 204, "") }
	write("m v=0i 0")
	s.want(key, "time")
	write("m,host=b v=1i 1\nm,host=a v=2i 2\nm,host=b v=3i 3\nm,host=a v=4i 4")
	write(`m,host=c,it's\,odd=x,back\slash=x v=5i,note="n" 5`)
	s.exec("ALTER TABLE series.m RENAME COLUMN host machine")
	s.exec("CREATE TABLE series.twin LIKE series.m")
	s.want(key, "machine,`it's,odd`,time", "machine,`it's,odd`,time")
	rewrite := func() {
		ctx := w.t.Context()
		err := backend.Resolver.CatchUp(ctx)
		db, _ := backend.Catalog.Database("series")
		table, _ := backend.Catalog.Table(db.ID, "m")
		p := table.Partitions[0]
		backend.Engine.Visible(map[int64]int64{p.ID: backend.Engine.PublishedVersion(p.ID)})
		all := func(rowfile.File) (bool, error) { return true, nil }
		if err := errors.Join(err, backend.Engine.Flush(ctx, p.Tablets[0].ID), backend.Engine.RewriteFiles(ctx, p.Tablets[0].ID, all)); err != nil {
			w.t.Fatal(err)
		}
	}
	rewrite()
	s.want("SELECT v FROM series.m WHERE machine < 'c'", "2", "4", "1", "3")
	s.exec("ALTER TABLE series.m SET ('series_key' = '')")
	rewrite()
	s.want("SELECT v FROM series.m WHERE machine < 'c'", "1", "2", "3", "4")
	s.want("SELECT count(*) FROM series.m", "6")
}

func pointKeys(s *session, w sender, history *ingest.History) {
	const path = "/write?db=keyed"
	warned := func(part string) {
		loads, _ := history.Find(&bepb.StreamLoadsRequest{Db: "keyed"})
		if message := loads[len(loads)-1].Message; !strings.Contains(message, part) {
			w.t.Errorf("the load's message is %q, without %q", message, part)
		}
	}
	s.exec("CREATE DATABASE keyed")
	s.exec("CREATE TABLE keyed.t (room VARCHAR(9), time DATETIME(6), site STRING, v DOUBLE) UNIQUE KEY(room, time) DISTRIBUTED BY HASH(room) BUCKETS 1")
	w.want(path, "t,room=a v=1 0\nt,room=a,probe=a v=2 0", 400, "line 2: column_name[probe], the tag is not in the table's key")
	w.want(path, "t,room=a,site=a v=3 0", 400, "rename or drop the column")
	w.want(path, "t,room=b,site=x,probe=p v=4 0\nt,probe=p,site=x,room=b v=5 0\nt,room=c,site=y v=6 0", 204, "")
	warned("is not in the table's key")
	w.want(path, "t,room=b,site=p,probe=x v=7 0\nt,room=b v=7 0", 400, "2 of 2 points")
	w.want(path, "t v=8 0", 204, "")
	warned("no value for the key column room")
	s.want("SELECT room, site, v FROM keyed.t ORDER BY v", "a,NULL,1", "b,x,5", "c,y,6", "NULL,NULL,8")
	s.exec("CREATE TABLE keyed.sums (room VARCHAR(9), time DATETIME(6), v DOUBLE SUM, probe STRING REPLACE) AGGREGATE KEY(room, time) DISTRIBUTED BY HASH(room) BUCKETS 1")
	w.want(path, "sums,room=a,probe=a v=1 0\nsums,room=a,probe=b v=2 0", 204, "")
	s.want("SELECT v FROM keyed.sums", "3")
	s.exec("CREATE TABLE keyed.last (room VARCHAR(9), time DATETIME(6), v DOUBLE) UNIQUE KEY(room) DISTRIBUTED BY HASH(room) BUCKETS 1")
	w.want(path, "last,room=a,version=1 v=1 1\nlast,room=a,version=2 v=2 2\nlast v=3 3", 400, "1 of 3 points rejected, the first in line 3: column_name[room], the row has no value for this key column")
	s.want("SELECT version FROM keyed.last", "2")
	w.want("/elasticsearch/keyed/t/_bulk", strings.Repeat("{\"index\":{}}\n{}\n", 2), 200, "no value for this key column")
	s.exec("CREATE TABLE keyed.ids (id BIGINT NOT NULL AUTO_INCREMENT, time DATETIME) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	w.want(path, "ids,probe=a v=1 0\nids,probe=b v=1 0", 204, "")
	s.want("SELECT probe FROM keyed.ids ORDER BY 1", "a", "b")
}

func coarseTimes(s *session, w sender, backend *be.Node) {
	catchUp := func() {
		if err := backend.Resolver.CatchUp(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
	}
	const path, rest = "/write?db=coarse", " KEY(k, time) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ('group_commit_interval_ms' = 'auto')"
	s.exec("CREATE DATABASE coarse")
	s.exec("USE coarse")
	s.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	defer s.exec("SET GLOBAL time_zone = 'UTC'")
	for _, c := range []struct {
		table, definition string
		first, second     time.Duration
		cure, sum         string
		warned            bool
	}{
		{"seconds", "DATETIME, v INT) UNIQUE", 0, 400 * time.Millisecond, "DATETIME(6)", "1", true},
		{"days", "DATE, v INT REPLACE) AGGREGATE", time.Hour, 2 * time.Hour, "", "2", true},
		{"micros", "DATETIME(6), v INT) UNIQUE", 1, 2, "ADD COLUMN time__ns", "1", true},
		{"autumn", "DATETIME, v INT) UNIQUE", 1761438600 * time.Second, 1761442200 * time.Second, "WITH LOCAL TIME ZONE", "1", false},
		{"sparse", "DATETIME, v INT) UNIQUE", 123, 10*time.Second + 456, "", "3", true},
		{"repeated", "DATETIME, v INT) UNIQUE", 123, 123, "", "2", true},
		{"whole", "DATETIME, v INT) UNIQUE", 0, time.Second, "", "3", false},
		{"rollup", "DATE, v INT SUM, w INT REPLACE) AGGREGATE", 1, 2, "", "3", true},
	} {
		s.exec("CREATE TABLE `" + c.table + "` (k VARCHAR(9), time " + c.definition + rest)
		point := func(k string, v int, at time.Duration) string {
			return fmt.Sprintf("%s,k=%s v=%di %d\n", c.table, k, v, at)
		}
		status := 204
		if c.cure != "" {
			status = 400
		}
		w.want(path, point("a", 1, c.first)+point("b", 1, c.first)+point("a", 2, c.second), status, c.cure)
		w.want(path, point("b", 2, c.second), status, c.cure)
		s.want("SELECT sum(v) FROM `"+c.table+"` GROUP BY k", c.sum, c.sum)
		loads, _ := backend.History.Find(&bepb.StreamLoadsRequest{Db: "coarse"})
		if message := loads[len(loads)-1].Message; strings.Contains(message, "drops digits") != c.warned {
			w.t.Errorf("%s: the load's message is %q", c.table, message)
		}
	}

	s.exec("CREATE TABLE t (k VARCHAR(9), time DATETIME(6), v TINYINT) UNIQUE" + rest)
	w.want(path, "t,k=a v=300i 1\nt,k=a v=1i 2", 400, "1 of 2 points") // a bad row takes no key
	s.exec("TRUNCATE TABLE t")
	catchUp()
	w.want(path, "t,k=a v=2i 3", 204, "")
	s.exec(regexp.MustCompile(`ALTER TABLE[^,]*`).FindString(w.post(w.t.Context(), path, strings.NewReader("t,k=a v=3i 4")).Body.String()))
	s.eventually(time.Minute, "SELECT count(*) FROM information_schema.columns WHERE table_schema = 'coarse' AND column_name = 'time__ns'", "1")
	catchUp()
	w.want(path, "t,k=a v=3i 4", 204, "")
	w.items("coarse/t", "201 201", `index - {"k":"a","v":4,"@timestamp":"2023-11-14T22:13:20.000000007Z"}`, `index - {"k":"a","v":5,"@timestamp":1700000000000000008}`)
	s.want("SELECT v, time__ns FROM t ORDER BY v", "2,0", "3,4", "4,7", "5,8")

	s.exec("CREATE TABLE own (seen DATETIME) UNIQUE KEY(seen) DISTRIBUTED BY HASH(seen) BUCKETS 1")
	w.items("coarse/own", "201 201 400", `index - {"seen":1700000000100}`, `index - {"seen":"2023-11-14T22:13:20.1Z"}`, `index - {"seen":1700000000200}`)
}

// pointsByTags has a table with the tags in its key, and runs the statement that a reason advises.
func pointsByTags(s *session, w sender) {
	const path = "/write?db=home"
	s.exec("CREATE DATABASE home")
	s.exec("CREATE TABLE home.power (time DATETIME(6) WITH LOCAL TIME ZONE NOT NULL, time__ns SMALLINT, room VARCHAR(255) DEFAULT '', watts DOUBLE REPLACE_IF_NOT_NULL) " +
		"AGGREGATE KEY(time, time__ns, room) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () DISTRIBUTED BY HASH(time) BUCKETS 1")
	w.want(path, "power,room=a watts=1 1000\npower,room=a watts=2 1000\npower,room=a watts=3 1001\npower watts=4 1000", 204, "")
	w.want(path, "power,room=a volts=230i,note=\"n\",ok=t 1000", 204, "", "group_commit", "")
	const tagged = "power,room=a,plug=p watts=5 1000"
	w.want(path, tagged, 400, "the tag is not in the table's key")
	s.exec("USE home")
	s.exec(regexp.MustCompile(`ALTER TABLE[^"]*`).FindString(w.post(w.t.Context(), path, strings.NewReader(tagged)).Body.String()))
	s.eventually(time.Minute, "SELECT count(*) FROM information_schema.columns WHERE table_name = 'power' AND column_name = 'plug'", "1")
	w.want(path, tagged, 204, "")
	s.want("SELECT time__ns, room, plug, watts, volts, note FROM power ORDER BY watts", "0,a,,2,230,n", "1,a,,3,NULL,NULL", "0,,,4,NULL,NULL", "0,a,p,5,NULL,NULL")
}

func pointLastingErrors(s *session, w sender) {
	const path, rest = "/write?db=lasting", " DISTRIBUTED BY HASH(time) BUCKETS 1 PROPERTIES ('bad_rows_table' = 'true'"
	s.exec("CREATE DATABASE lasting")
	s.exec("CREATE TABLE lasting.seq (time DATETIME, v DOUBLE) UNIQUE KEY(time)" + rest + ", 'function_column.sequence_type' = 'int')")
	w.want(path, "good v=1\nseq v=1", 400, "1 of 2 points rejected, the first in line 2: Table seq has sequence column")
	s.want("SELECT line FROM lasting.seq$rejected", "seq v=1")
	s.exec("CREATE TABLE lasting.ids (time DATETIME, id BIGINT NOT NULL AUTO_INCREMENT(9223372036854775806)) DUPLICATE KEY(time)" + rest + ")")
	w.alone().want(path, strings.Repeat("ids v=1\n", 3), 503, "no ids left")
	w.want(path, strings.Repeat("ids v=1\n", 3)+"good v=2", 400, "no ids left")
	s.want("SELECT count(*) FROM lasting.ids$rejected", "3")

	// The last table's loads are too large to share a group.
	for table, how := range map[string][2]string{"a": {"sync_mode"}, "b": {"off_mode"}, "c": {"sync_mode", ", 'group_commit_data_bytes' = '100'"}} {
		s.exec("CREATE TABLE lasting." + table + " (time DATETIME, h VARCHAR(2000) NOT NULL, v DOUBLE) DUPLICATE KEY(time) AUTO PARTITION BY LIST(h) ()" + rest + how[1] + ")")
		line := func(host any) string { return fmt.Sprintf("%s,h=%v v=1\n", table, host) }
		w.want(path, line("old")+line(strings.Repeat("x", 1500)), 400, "1 of 2 points rejected, the first in line 2", "group_commit", how[0])
		hosts := line("old")
		for i := range 40 {
			hosts += line(i)
		}
		w.want(path, hosts+line(""), 400, "max_auto_partition_num", "group_commit", how[0])
		w.alone().want(path, strings.ReplaceAll(hosts, "h=", "h=new"), 503, "max_auto_partition_num", "group_commit", how[0])
		s.want("SELECT count(*) FROM lasting."+table+" WHERE h = 'old'", "2")
		s.want("SELECT count(*) + (SELECT count(*) FROM lasting."+table+") FROM lasting."+table+"$rejected", "44")
	}
}

func pointHistory(s *session, w sender) {
	const path = "/write?db=history&precision=s"
	days := func(table string, from, to int64) (lines string) {
		for day := from; day < to; day++ {
			lines += fmt.Sprintf("%s v=1 %d\n", table, time.Now().Unix()+day*86400)
		}
		return lines
	}
	w.want(path, days("past", -400, -40)+days("forecast", 0, 14), 204, "")
	s.want("SELECT count(*), (SELECT count(*) FROM history.forecast) FROM history.past", "360,14")
	w.want(path, days("past", -900, -400), 400, "raise max_auto_history_partition_num")
	w.want(path, days("past", 0, 1), 204, "")
}

func pointsWithoutTable(s *session, w sender, history *ingest.History) {
	const path = "/write?db=lost"
	w.want(path, "known v=1\nsecret v=1", 204, "")
	s.exec("CREATE USER narrow")
	s.exec("GRANT LOAD_PRIV ON lost.known TO narrow")
	w.want(path, "never v\nnever w\n,a=b v=1", 400, "3 of 3")
	w.user = "narrow"
	w.want(path, "known v=2\nsecret v=2", 400, "line 2: LOAD command denied")
	w.want("/query?q=SHOW+DATABASES", "", 200, `"values":[["lost"]]`)
	s.want("SELECT count(*), (SELECT count(*) FROM lost.secret$rejected) FROM lost.known", "2,0")
	records, _ := history.Find(&bepb.StreamLoadsRequest{Db: "lost"})
	var got []string
	for _, r := range records {
		if r.FilteredRows > 0 {
			got = append(got, fmt.Sprintf("%s %d %.13s", r.Table, r.FilteredRows, r.FirstError))
		}
	}
	if want := "never 2 invalid field| 1 the name of a|secret 1 LOAD command "; strings.Join(got, "|") != want {
		w.t.Errorf("got %q, want %q", got, want)
	}
}

// TestRivalNamesOnSeveralBackends: names that SQL takes for one arrive at once, each with its own type.
// The oldest of 50,000 keys are remembered with a chance of 99%, so far more than 60 of 2,000 are forgotten only by a fault.
func TestBackendRemembersItsLastKeys(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.m (time DATETIME, v DOUBLE) UNIQUE KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1")
	const batch = 2000
	points := func(first, millis int) string {
		var b strings.Builder
		for i := range batch {
			fmt.Fprintf(&b, "m v=%d %d%03d\n", millis, 1700000000+first+i, millis)
		}
		return b.String()
	}
	for first := 0; first < 50_000; first += batch {
		w.want("/write?db=d&precision=ms", points(first, 0), 204, "")
	}
	w.want("/write?db=d&precision=ms", points(0, 1), 400, "overwrite")
	s.want("SELECT greatest(sum(v), 60) FROM d.m", "60")
}

func TestRivalNamesOnSeveralBackends(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 2))
	var senders sync.WaitGroup
	for i, table := range []string{"a.b", "a_b", "a/b"} {
		for j, values := range []string{",k=x n=1", " k=1i", " K=t", []string{" v=1i", " v=t", ` v=""`}[i]} {
			w := toBackend(t, c, (i+j)%2)
			senders.Go(func() { w.want("/write?db=d", table+values, 204, "") })
		}
	}
	senders.Wait()
	connect(t, c, 0).want("SELECT count(*) FROM information_schema.columns WHERE table_schema = 'd' AND table_name NOT LIKE '%rejected' GROUP BY table_name", "6", "6", "6")
}

func TestRivalDatabasesShareNoTable(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toBackend(t, c, 0)
	for range 2 {
		w.want("/write?db=my.db", "t v=1i", 204, "")
		w.want("/write?db=my_db", "t v=10i", 204, "")
		w.want("/write?db=my+db", "t v=100i", 204, "")
	}
	s.want("SELECT sum(v) FROM my_db.t", "2")
	s.want("SELECT table_comment FROM information_schema.tables WHERE table_schema = 'my_db' AND table_name NOT LIKE '%rejected' ORDER BY 1", "my db/t", "my.db/t", "t")
}

func TestDirectWritesDoNotWaitForTheDefaultInterval(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 1)
	o.DefaultLimits.IntervalMs = 10000
	c := startWith(t, o)
	s, w := connect(t, c, 0), toBackend(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.t (time DATETIME(6), v DOUBLE)")
	for range 2 { // a group is counted after its answer
		w.want("/write?db=d", "t v=1", 204, "")
	}
	metrics := httptest.NewRecorder()
	w.node.ServeHTTP(metrics, httptest.NewRequest("GET", "/metrics", nil))
	if !regexp.MustCompile(`"reader".*} [12]`).Match(metrics.Body.Bytes()) {
		t.Error("no group was sealed early")
	}
}
