package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/internal/filestore/s3test"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// coldStore is a stand-in for S3 that counts the requests for bytes and those that bring some.
type coldStore struct {
	*s3test.Server
	gets, puts atomic.Int64
}

func startColdStore(tb testing.TB) *coldStore {
	c := &coldStore{}
	c.Server = s3test.Start(tb, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && !strings.Contains(r.URL.Path, "/owners/") {
			c.puts.Add(1)
		} else if r.Header.Get("Range") != "" {
			c.gets.Add(1)
		}
		return false
	})
	return c
}

// offer creates the policy now, which cools whatever is written within seconds.
func (c *coldStore) offer(s *session) {
	s.run(fmt.Sprintf(`CREATE RESOURCE r PROPERTIES ("type" = "s3", "s3.endpoint" = "http://%s", "s3.region" = "here", "s3.bucket" = "lake")`, c.Endpoint))
	s.run(`CREATE STORAGE POLICY now PROPERTIES ("storage_resource" = "r", "cooldown_ttl" = "0")`)
}

// awaitCold returns when each of a table's replicas that has rows also has objects.
func (s *session) awaitCold(table string) {
	s.tb.Helper()
	eventually(s.tb, convergeTime, table+" is cold", func() (bool, string) {
		sizes := s.columnOf("SHOW TABLETS FROM "+table+" WHERE RowCount != 0", "RemoteDataSize")
		return len(sizes) > 0 && !slices.Contains(sizes, "0"), fmt.Sprint(sizes)
	})
}

// TestColdReleasedData cools all that each release has stored, also the files that only DuckDB reads. The next start downloads nothing.
func TestColdReleasedData(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	for _, dir := range releases(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			p, store := openArchive(t, binary, dir), startColdStore(t)
			p.start()
			p.play("ADMIN CONFIRM CLOCK")
			p.expect(filepath.Join(dir, "answers.txt")) // it ends the loads that the release has left open
			p.raiseLevel()
			s := connect(t, p.address("db"))
			store.offer(s)
			rowsOf := func(table string) [][]string {
				return slices.SortedFunc(slices.Values(s.run("SELECT * FROM "+table)), slices.Compare)
			}
			want := map[string][][]string{}
			for _, row := range s.run("SHOW FULL TABLES WHERE Table_type = 'BASE TABLE'") {
				table := "`" + row[0] + "`"
				if rows := rowsOf(table); len(rows) > 0 && !strings.Contains(table, "$") {
					want[table] = rows
					s.run("ALTER TABLE " + table + ` SET ("storage_policy" = "now")`)
				}
			}
			for table := range want {
				s.awaitCold(table)
			}
			p.stop()
			gets := store.gets.Load()
			p.start()
			s = connect(t, p.address("db"))
			time.Sleep(12 * time.Second) // each background loop has had a round then
			if n := store.gets.Load() - gets; n != 0 || want["`filed`"] == nil {
				t.Errorf("a start with %d cold tables has sent %d requests for bytes", len(want), n)
			}
			for table, rows := range want {
				if got := rowsOf(table); !reflect.DeepEqual(got, rows) {
					t.Errorf("%s has %.200q, and had %.200q", table, got, rows)
				}
			}
			p.stop()
		})
	}
}

// raiseLevel starts the node again, and brings it to this build's feature level.
func (p *player) raiseLevel() {
	p.stop()
	p.env, p.root = append(p.env, "DORISGO_FEATURE_LEVEL_DELAY_SECOND=1"), nil
	p.start()
	eventually(p.t, statementTime, "the feature level rises", func() (bool, string) {
		level := metric(p.t, p.feHTTP, "dorisgo_fe_feature_level")
		return level == fmt.Sprint(meta.FeatureLevel), level
	})
}

// TestColdRecovery: an old copy of the volumes lacks only the objects that were deleted since. When that copy then
// loses its metadata, its cold rows can be exported through a new resource.
func TestColdRecovery(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	a, store, old := startAlone(t), startColdStore(t), t.TempDir()
	s := connect(t, a.address(""))
	store.offer(s)
	s.run("CREATE DATABASE db")
	for _, table := range []string{"db.kept", "db.dropped"} {
		s.run("CREATE TABLE " + table + ` (id INT, v STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("storage_policy" = "now")`)
		s.run("INSERT INTO " + table + " VALUES (1, 'one'), (2, 'two'), (3, 'three')")
	}
	s.awaitCold("db.kept")
	s.awaitCold("db.dropped")
	s.run("DELETE FROM db.kept WHERE id = 2")
	folder := "/" + s.column("SHOW PARTITIONS FROM db.dropped", "PartitionId") + "/"
	a.stop()
	must(t, os.CopyFS(old, os.DirFS(a.dir)))

	a.start()
	s = connect(t, a.address(""))
	s.run("DROP TABLE db.dropped FORCE")
	puts := store.puts.Load()
	s.run("INSERT INTO db.kept VALUES (4, 'unknown to the copy')")
	eventually(t, convergeTime, "the late row has an object and a stub", func() (bool, string) { return store.puts.Load() >= puts+2, "" })
	if rows := s.run("SHOW PROC '/cluster_health/problems' WHERE Kind = 'folder_owner'"); len(rows) > 0 {
		t.Errorf("a restart has put the owner in doubt: %v", rows)
	}
	a.stop()
	var lost string
	for _, key := range store.Keys(t) { // as the leader does a day later
		if strings.Contains(key, folder) {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, "http://"+store.Endpoint+"/lake/"+key, nil)
			must(t, err)
			reply, err := http.DefaultClient.Do(r)
			must(t, err)
			must(t, reply.Body.Close())
			lost = strings.TrimSuffix(key, path.Ext(key)) + ".parquet"
		}
	}

	must(t, os.RemoveAll(a.dir))
	must(t, os.CopyFS(a.dir, os.DirFS(old)))
	a.start()
	s = connect(t, a.address(""))
	s.refused("SELECT * FROM db.dropped", 0, "are lost", lost)
	eventually(t, convergeTime, "the status names the object, and doubts the owner", func() (bool, string) {
		_, out, _ := tool(t, "", "cluster", "status", "-P", fmt.Sprint(a.mysql))
		return strings.Contains(out, lost) && strings.Contains(out, "was copied") && strings.Contains(out, "ADMIN CLAIM RESOURCE r"), out
	})
	s.run("INSERT INTO db.dropped VALUES (5, 'five')")
	s.run("INSERT INTO db.kept VALUES (5, 'five')")
	if got := fmt.Sprint(s.run("SELECT v FROM db.dropped WHERE id = 5"), s.run("SELECT v FROM db.kept ORDER BY id")); got != "[[five]] [[one] [three] [five]]" {
		t.Errorf("the other rows are %s", got)
	}
	a.stop()

	must(t, os.RemoveAll(filepath.Join(a.dir, "fe")))
	runRecovery(t, a.fails(1))
	a.start()
	export := func(what string, code int, words ...string) (out string) {
		eventually(t, convergeTime, what, func() (bool, string) {
			var got int
			var told string
			got, out, told = tool(t, "", "orphans", "export", "db.kept", "-P", fmt.Sprint(a.mysql))
			return got == code && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(out+told, w) }), fmt.Sprint(got, out, told)
		})
		return out
	}
	export("the export asks for the resource", 1, "CREATE RESOURCE")
	store.offer(connect(t, a.address("")))
	if out := export("the rows are exported", 0, "one", "three", "five"); strings.Contains(out, "two") || strings.Contains(out, "unknown") {
		t.Errorf("the export has rows that the table had not:\n%s", out)
	}
}
