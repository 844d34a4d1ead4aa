package lakehouse

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/apache/iceberg-go/table"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"

	"dorisgo/test/nodes"
)

func TestIcebergCluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "compaction_min_files=2", "tablet_flush_rowsets=4")
	c.exec(t, `CREATE DATABASE d; CREATE TABLE d.accounts (k INT, balance INT) UNIQUE KEY(k)
		PARTITION BY RANGE (k) (FROM (0) TO (100) INTERVAL 50) DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "3");
		INSERT INTO d.accounts SELECT number, 0 FROM numbers("number" = "100");
		CREATE TABLE d.events (part INT, batch INT) DUPLICATE KEY(part) DISTRIBUTED BY HASH(part) BUCKETS 3 PROPERTIES ("replication_num" = "3")`)
	both := func(t *testing.T) {
		for _, frontend := range []node{c.leader, c.follower} {
			for _, name := range []string{"accounts", "events"} {
				agree(t, c.db, frontend.catalog(t, "root:"), "d", name)
			}
		}
	}
	t.Run("under load", func(t *testing.T) { testMoments(t, c) })
	t.Run("at rest", both)
	t.Run("access", func(t *testing.T) { testAccess(t, c) })
	t.Run("S3", func(t *testing.T) { testS3(t, c) })
	t.Run("after a backend's death", func(t *testing.T) {
		check(t, c.backends[0].Process.Kill())
		both(t)
		nodes.Eventually(t, func() error {
			_, err := c.db.Exec("DELETE FROM d.accounts WHERE k < 10; DELETE FROM d.events WHERE part = 1")
			return err
		})
		both(t)
	})
}

// testMoments reads through the follower while every commit changes several tablets, and
// compactions replace their files.
func testMoments(t *testing.T, c *cluster) {
	const rounds, commits = 8, 6
	cat := c.follower.catalog(t, "root:")
	first, err := cat.LoadTable(t.Context(), table.Identifier{"d", "accounts"})
	check(t, err)
	atFirst := selected(t, c.db, "SELECT * FROM d.accounts")
	for round := range rounds {
		var g errgroup.Group
		write := func(statement func(i int) string) {
			g.Go(func() (err error) {
				for i := 0; i < commits && err == nil; i++ {
					_, err = c.db.Exec(statement(round*commits + i))
				}
				return err
			})
		}
		write(func(i int) string {
			return fmt.Sprintf("UPDATE d.accounts SET balance = balance + if(k < 50, 1, -1) WHERE k IN (%d, %d)", i%50, 50+i*7%50)
		})
		write(func(i int) string {
			return fmt.Sprintf("INSERT INTO d.events VALUES (0, %d), (1, %[1]d), (2, %[1]d), (3, %[1]d), (4, %[1]d), (5, %[1]d)", i)
		})
		mode := table.WithScanPlanningMode(plannings[round%2])
		g.Go(func() error { return balanced(loadAndScan(t.Context(), cat, "d", "accounts", mode)) })
		g.Go(func() error {
			events, err := loadAndScan(t.Context(), cat, "d", "events", mode)
			// Batches are whole and in order, and those of earlier rounds are there.
			want := result{columns: events.columns}
			for i := range max(len(events.rows)/6, round*commits) * 6 {
				want.rows = append(want.rows, fmt.Sprintf(`"%d" "%d"`, i%6, i/6))
			}
			return cmp.Or(err, events.differs(want.sorted()))
		})
		check(t, g.Wait())
	}
	for _, mode := range plannings {
		// Unless it is told a snapshot, iceberg-go has the server plan for the newest.
		still, err := scan(t.Context(), first, table.WithScanPlanningMode(mode), table.WithSnapshotID(first.CurrentSnapshot().SnapshotID))
		check(t, err)
		check(t, still.differs(atFirst))
	}
}

// balanced wants each of the 100 accounts once, and no transfer half done.
func balanced(accounts result, err error) error {
	keys, sum := map[int]bool{}, 0
	for i := 0; i < len(accounts.rows) && err == nil; i++ {
		var k, balance int
		_, err = fmt.Sscanf(accounts.rows[i], `"%d" "%d"`, &k, &balance)
		keys[k], sum = true, sum+balance
	}
	if err == nil && (len(accounts.rows) != 100 || len(keys) != 100 || sum != 0) {
		return fmt.Errorf("%d rows of %d accounts have the sum %d", len(accounts.rows), len(keys), sum)
	}
	return err
}

// loaded is the part of the catalog's reply that leads to a table's files.
type loaded struct {
	Location    string `json:"metadata-location"`
	Config      map[string]string
	Credentials []struct {
		Prefix string
		Config map[string]string
	} `json:"storage-credentials"`
}

func (n node) load(t *testing.T, user, password, name string) (l loaded) {
	r, err := http.NewRequest("GET", n.URL+"/iceberg/v1/namespaces/d/tables/"+name, nil)
	check(t, err)
	r.SetBasicAuth(user, password)
	reply, err := http.DefaultClient.Do(r)
	check(t, err)
	defer reply.Body.Close()
	check(t, json.NewDecoder(reply.Body).Decode(&l))
	if l.Config["s3.endpoint"] != n.URL || l.Config["s3.access-key-id"] == "" {
		t.Fatalf("%s: the table's config is %v", reply.Status, l.Config)
	}
	return l
}

func testAccess(t *testing.T, c *cluster) {
	c.exec(t, `CREATE USER ann IDENTIFIED BY 'p:w é'; GRANT SELECT_PRIV ON d.events TO ann`)
	cat := c.follower.catalog(t, "ann:p:w é")
	agree(t, c.db, cat, "d", "events")
	if _, err := cat.LoadTable(t.Context(), table.Identifier{"d", "accounts"}); err == nil {
		t.Error("a table was loaded without the privilege")
	}
	var listed []string
	for id, err := range cat.ListTables(t.Context(), table.Identifier{"d"}) {
		check(t, err)
		listed = append(listed, id...)
	}
	if fmt.Sprint(listed) != "[d events]" {
		t.Errorf("the tables are %v", listed)
	}

	root, anns := c.leader.load(t, "root", "", "events"), c.leader.load(t, "ann", "p:w é", "events")
	tbl, err := cat.LoadTable(t.Context(), table.Identifier{"d", "events"})
	check(t, err)
	tasks, err := tbl.Scan().PlanFiles(t.Context())
	check(t, err)
	// expect reads metadata and a data file, through each frontend.
	expect := func(config map[string]string, refusal string) {
		t.Helper()
		for _, frontend := range []node{c.leader, c.follower} {
			for _, location := range []string{root.Location, tasks[0].File.FilePath()} {
				if err := read(t.Context(), frontend, config, location); (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
					t.Errorf("%s at %s: got %v, want %q", location, frontend.URL, err, refusal)
				}
			}
		}
	}
	expect(anns.Config, "")
	expect(c.leader.load(t, "root", "", "accounts").Config, "AccessDenied")
	expect(keyUntil(t, c, root.Config, time.Now().Add(10*time.Minute)), "")
	expect(keyUntil(t, c, root.Config, time.Now().Add(-time.Second)), "ExpiredToken")
	prolonged := keyUntil(t, c, root.Config, time.Now().Add(2*time.Hour))
	prolonged["s3.secret-access-key"] = root.Config["s3.secret-access-key"]
	expect(prolonged, "SignatureDoesNotMatch")

	c.exec(t, "REVOKE SELECT_PRIV ON d.events FROM ann")
	nodes.Eventually(t, func() error {
		if _, err := cat.LoadTable(t.Context(), table.Identifier{"d", "events"}); err == nil {
			return errors.New("the follower still offers the table")
		}
		return nil
	})
	expect(anns.Config, "AccessDenied")
}

// read uses the AWS SDK. The file system of iceberg-go reports "file does not exist" for every
// refusal whose text has "301" in it, as a port or a table's id may.
func read(ctx context.Context, from node, config map[string]string, location string) error {
	config = maps.Clone(config)
	config["s3.endpoint"] = from.URL
	bucket, key, _ := strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	got, err := s3Client(config).GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
	if err != nil {
		return err
	}
	defer got.Body.Close()
	_, err = io.Copy(io.Discard, got.Body)
	return err
}

// keyUntil gives root's key another end, as s3serve.NewKey would: a real one lasts an hour.
func keyUntil(t *testing.T, c *cluster, config map[string]string, until time.Time) map[string]string {
	frontends := selected(t, c.db, "SHOW FRONTENDS")
	clusterID := strings.Split(frontends.rows[0], `" "`)[9]
	secret := sha256.Sum256([]byte("dorisgo tickets " + clusterID + " " + nodes.ClusterToken))
	parts := strings.Split(config["s3.access-key-id"], ".")
	parts[2] = fmt.Sprint(until.Unix())
	id, mac := strings.Join(parts, "."), hmac.New(sha256.New, secret[:])
	fmt.Fprintf(mac, "s3 %s  ", id)
	config = maps.Clone(config)
	config["s3.access-key-id"], config["s3.secret-access-key"] = id, hex.EncodeToString(mac.Sum(nil)[:20])
	return config
}
