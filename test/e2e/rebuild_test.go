package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/client"
)

// steadyClient repeats a request with the same address and login, whatever becomes of the cluster.
type steadyClient struct {
	name string
	// request is called with the next number after each success.
	request func(ctx context.Context, n int64) error
	done    atomic.Int64
	failure atomic.Value
}

func (c *steadyClient) run(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		if err := c.request(ctx, c.done.Load()); err != nil {
			c.failure.Store(err.Error())
		} else {
			c.done.Add(1)
		}
	}
}

// TestALostClusterIsRebuilt destroys all nodes and their directories under load, and interrupts the first rebuild.
func TestALostClusterIsRebuilt(t *testing.T) {
	t.Parallel()
	vault := t.TempDir()
	c := startClusterWith(t, []string{noFaults, "initial_root_password = first"}, 1, "user_files_secure_path = "+vault)
	root := c.address("")
	root.Password = "first"
	command := func(args ...string) []string { return append(args, "-P", fmt.Sprint(c.mysql), "-p", root.Password) }
	must := func(args ...string) {
		t.Helper()
		if code, _, told := tool(t, "", command(args...)...); code != 0 {
			t.Fatalf("%v: %s", args, told)
		}
	}
	repository := "CREATE REPOSITORY vault WITH LOCAL ON LOCATION 'file://" + vault + "/vault'"
	must("sql", "-e", repository+`; CREATE DATABASE shop; CREATE DATABASE metrics PROPERTIES ("ttl" = "30d");
		CREATE TABLE shop.orders (id BIGINT) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2;
		CREATE VIEW shop.total AS SELECT count(*) AS n FROM shop.orders;
		CREATE USER ingest IDENTIFIED BY 'one'; GRANT LOAD_PRIV, CREATE_PRIV, ALTER_PRIV ON *.* TO ingest;
		CREATE ROLE reader; GRANT SELECT_PRIV ON shop.total TO ROLE reader;
		CREATE USER dashboard IDENTIFIED BY 'two'; GRANT 'reader' TO dashboard;
		SET GLOBAL read_own_writes = 'all'; SET GLOBAL read_own_writes_timeout_ms = 60000`)

	statement := func(ctx context.Context, user, password, text string) error {
		conn, err := client.Connect(ctx, []client.Address{{Host: root.Host, Port: root.Port, User: user, Password: password}})
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = conn.Run(ctx, text)
		return err
	}
	post := func(ctx context.Context, n int64) (status int, err error) {
		body := strings.NewReader(fmt.Sprintf("cpu,host=a n=%di %d", n, time.Now().UnixNano()))
		r, _ := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://ingest:one@127.0.0.1:%d/write?db=metrics", c.feHTTP), body)
		reply, err := http.DefaultClient.Do(r)
		if err != nil {
			return 0, err
		}
		defer reply.Body.Close()
		if text, _ := io.ReadAll(reply.Body); reply.StatusCode != http.StatusNoContent {
			err = fmt.Errorf("%s: %s", reply.Status, text)
		}
		return reply.StatusCode, err
	}
	orders := &steadyClient{name: "INSERT", request: func(ctx context.Context, n int64) error {
		return statement(ctx, "ingest", "one", fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", n))
	}}
	points := &steadyClient{name: "the direct write", request: func(ctx context.Context, n int64) error {
		_, err := post(ctx, n)
		return err
	}}
	clients := []*steadyClient{orders, points, {name: "the dashboard", request: func(ctx context.Context, _ int64) error {
		return statement(ctx, "dashboard", "two", "SELECT n FROM shop.total")
	}}}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for _, client := range clients {
		running.Go(func() { client.run(ctx) })
	}
	goOn := func() {
		t.Helper()
		for _, client := range clients {
			goal := client.done.Load() + 3
			eventually(t, 2*time.Minute, client.name+" goes on", func() (bool, string) { return client.done.Load() >= goal, fmt.Sprint(client.failure.Load()) })
		}
	}
	goOn()
	savedOrders := orders.done.Load()
	savedPoints := points.done.Load()
	must("backup", "rotate", "vault")
	goOn()

	c.fe.kill()
	c.be[0].kill()
	for _, dir := range []string{filepath.Join(filepath.Dir(c.fe.log), "meta"), c.be[0].root} {
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}
	c.fe.start()
	c.be[0].start()
	lostOrders := orders.done.Load()
	lostPoints := points.done.Load()
	must("sql", "-e", repository)

	// The command is killed once it has named its first database.
	first := exec.Command(binary, command("backup", "rebuild", "vault")...)
	told, err := first.StderrPipe()
	if err == nil {
		err = first.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for word := ""; word != "restoring" && err == nil; {
		_, err = fmt.Fscan(told, &word)
	}
	first.Process.Kill()
	first.Wait()
	if status, refusal := post(ctx, -1); err != nil || status != http.StatusServiceUnavailable {
		t.Errorf("the command's output ends with %v, and a sender gets %v: want a status that makes it keep its rows", err, refusal)
	}
	if code, out, told := tool(t, "", command("backup", "rebuild", "vault")...); code != 0 || strings.Count(out, "scheduled-") != 2 {
		t.Fatalf("the rebuild prints %s, and tells %s", out, told)
	}
	goOn()
	stop()
	running.Wait()

	// Only the rows between the backup and the loss may be missing.
	s := connect(t, root)
	for _, w := range []struct {
		table, column    string
		saved, lost, end int64
	}{{"shop.orders", "id", savedOrders, lostOrders, orders.done.Load()}, {"metrics.cpu", "n", savedPoints, lostPoints, points.done.Load()}} {
		query := fmt.Sprintf("SELECT count(DISTINCT %[2]s) FROM %[1]s WHERE %[2]s < %[3]d OR %[2]s >= %[4]d AND %[2]s < %[5]d", w.table, w.column, w.saved, w.lost, w.end)
		if got, want := s.value(query), fmt.Sprint(w.saved+w.end-w.lost); got != want {
			t.Errorf("%s gives %s, want %s", query, got, want)
		}
	}
	if text := s.column("SHOW CREATE TABLE metrics.cpu", "Create Table"); !strings.Contains(text, `"ttl" = "30d"`) {
		t.Errorf("the retention is gone: %s", text)
	}
}
