package lakehouse

import (
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"dorisgo/test/nodes"
)

func TestMain(m *testing.M) {
	// The AWS SDK must know nothing but what the catalog tells it.
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			os.Unsetenv(name)
		}
	}
	os.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	os.Setenv("AWS_CONFIG_FILE", os.DevNull)
	os.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	m.Run()
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// node has the clients of a process as its methods.
type node nodes.Node

// cluster has a client of its leader's MySQL port, logged in as root without a password.
type cluster struct {
	leader, follower node
	backends         []node
	db               *sql.DB
}

func startCluster(t testing.TB, settings ...string) *cluster {
	leader, follower, backends := nodes.StartCluster(t, settings...)
	c := &cluster{leader: node(leader), follower: node(follower)}
	for _, n := range backends {
		c.backends = append(c.backends, node(n))
	}
	return c.connect(t)
}

func startStandalone(t testing.TB, settings ...string) *cluster {
	c := &cluster{leader: node(nodes.StartStandalone(t, "data", settings...))}
	return c.connect(t)
}

// startRelease starts a standalone on what a release has stored, which is in the database db.
func startRelease(t testing.TB, release string) *cluster {
	dir := t.TempDir()
	check(t, exec.Command("tar", "--no-same-owner", "-xzf", filepath.Join("../e2e/testdata/releases", release, "data.tar.gz"), "-C", dir).Run())
	c := &cluster{leader: node(nodes.StartStandalone(t, filepath.Join(dir, "data")))}
	return c.connect(t)
}

func (c *cluster) connect(t testing.TB) *cluster {
	c.db = c.leader.open(t, "")
	// A frontend is ready before its backends can take tablets.
	c.exec(t, "CREATE DATABASE probe")
	nodes.Eventually(t, func() error {
		_, err := c.db.Exec(fmt.Sprintf(`CREATE TABLE probe.t (k INT) DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ("replication_num" = "%d")`, max(len(c.backends), 1)))
		return err
	})
	c.exec(t, "DROP DATABASE probe FORCE")
	return c
}

// open returns root's client of a frontend's MySQL port, in a database unless that is "".
func (n node) open(t testing.TB, database string) *sql.DB {
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/%s?multiStatements=true", n.MySQL, database))
	check(t, err)
	t.Cleanup(func() { db.Close() })
	return db
}

// exec runs statements as root.
func (c *cluster) exec(t testing.TB, statements string) {
	t.Helper()
	run(t, c.db, statements)
}

func run(t testing.TB, db *sql.DB, statements string) {
	t.Helper()
	if _, err := db.Exec(statements); err != nil {
		t.Fatalf("%.300s: %v", statements, err)
	}
}
