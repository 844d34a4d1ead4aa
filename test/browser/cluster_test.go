package browsertest

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"dorisgo/test/nodes"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster has a client of its leader's MySQL port. A standalone has only a leader.
type cluster struct {
	t                *testing.T
	leader, follower nodes.Node
	backends         []nodes.Node
	db               *sql.DB
}

func startCluster(t *testing.T) *cluster {
	c := &cluster{t: t}
	c.leader, c.follower, c.backends = nodes.StartCluster(t)
	return c.connect()
}

func startStandalone(t *testing.T) *cluster {
	c := &cluster{t: t, leader: nodes.StartStandalone(t, "data")}
	return c.connect()
}

func (c *cluster) connect() *cluster {
	db, err := sql.Open("mysql", "root@tcp("+c.leader.MySQL+")/?multiStatements=true")
	check(c.t, err)
	c.t.Cleanup(func() { db.Close() })
	c.db = db
	return c
}

func (c *cluster) exec(statements string) {
	c.t.Helper()
	_, err := c.db.Exec(statements)
	check(c.t, err)
}

// load sends a Stream Load of CSV into a table of shop.
func (c *cluster) load(ctx context.Context, table, rows string, headers ...string) error {
	_, err := ask(ctx, "PUT", c.leader.URL+"/api/shop/"+table+"/_stream_load", rows, append(headers, "column_separator:,")...)
	return err
}

func ask(ctx context.Context, method, url, body string, headers ...string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r.SetBasicAuth("root", "")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ":")
		r.Header.Set(name, value)
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, reply.Status, text)
	}
	return string(text), err
}
