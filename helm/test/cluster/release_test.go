package cluster

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

const (
	chart = "../../dorisgo"
	// namespace is the test's own, name the release in it, which the objects are called after.
	namespace = "dorisgo-test"
	name      = "dorisgo"
	// maxWait is how long the cluster may take for one step.
	maxWait = 5 * time.Minute
)

// keep leaves the release in place, to look at it after a test.
var keep = os.Getenv("KEEP") != ""

// run runs kubectl or helm in the test's namespace and returns what it prints.
func run(t testing.TB, command string, args ...string) string {
	t.Helper()
	out, err := try(t.Context(), command, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func try(ctx context.Context, command string, args ...string) (string, error) {
	return execute(ctx, command, append([]string{"--namespace", namespace}, args...)...)
}

// execute gives a program a little more than maxWait, so that one with that timeout of its own
// can say what it waited for.
func execute(ctx context.Context, command string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait+10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, command, args...)
	cmd.WaitDelay = 10 * time.Second // its children may keep the pipes open
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(stdout.String()+stderr.String()))
	}
	return strings.TrimSpace(stdout.String()), nil
}

// deletePod waits until a pod is gone or replaced. The wait of kubectl delete can miss the
// replacement by a pod of the same name, and then never ends.
func deletePod(t testing.TB, pod string, flags ...string) {
	t.Helper()
	getUID := []string{"get", "pod", pod, "--ignore-not-found", "-o", "jsonpath={.metadata.uid}"}
	old := run(t, "kubectl", getUID...)
	if old == "" {
		return
	}
	run(t, "kubectl", append([]string{"delete", "pod", pod, "--ignore-not-found", "--wait=false"}, flags...)...)
	err := poll(t.Context(), 2*time.Minute, func(ctx context.Context) error {
		uid, err := try(ctx, "kubectl", getUID...)
		if err == nil && uid == old {
			err = fmt.Errorf("pod %s has not stopped", pod)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// upgrade is helm upgrade, or install, with the values that all tests share; it waits until all
// nodes are ready.
func upgrade(t testing.TB, sets ...string) {
	t.Helper()
	args := []string{"upgrade", name, chart, "--install", "--create-namespace", "--reset-values", "--values", "testdata/values.yaml"}
	for _, s := range sets {
		args = append(args, "--set", s)
	}
	run(t, "helm", args...)
	ready(t)
}

// ready waits until the StatefulSets are as they should be.
func ready(t testing.TB) {
	t.Helper()
	for _, role := range []string{"fe", "be"} {
		run(t, "kubectl", "rollout", "status", "statefulset/"+name+"-"+role, "--timeout="+maxWait.String())
	}
}

// release is the running cluster: three frontends and three backends unless sets say otherwise, which
// are ready. A test keeps its tables in the database d, which ends with it. One that fails may leave
// the cluster in any state, so the next one gets a new release.
func release(t *testing.T, sets ...string) *sql.DB {
	t.Helper()
	t.Cleanup(func() {
		if !t.Failed() {
			dropDatabase(t)
		}
		if t.Failed() {
			describe(t)
			if !keep {
				report(t, remove())
			}
		}
	})
	upgrade(t, sets...)
	db := connect(t)
	awaitHealthy(t, db)
	return db
}

// dropDatabase runs in a pod, since the test's connections are closed by then.
func dropDatabase(t *testing.T) {
	t.Helper()
	report(t, poll(context.Background(), failedAfter, func(ctx context.Context) error {
		_, err := try(ctx, "kubectl", "exec", name+"-fe-0", "--", "/dorisgo", "sql", "-e", "DROP DATABASE IF EXISTS d FORCE")
		return err
	}))
}

// describe logs what is needed to understand a failure once the pods are gone.
func describe(t *testing.T) {
	t.Helper()
	for _, args := range [][]string{
		{"get", "pods,pvc", "-o", "wide"},
		{"logs", "-l", "app.kubernetes.io/instance=" + name, "--prefix", "--tail=40", "--ignore-errors"},
	} {
		out, err := try(context.Background(), "kubectl", args...)
		report(t, err)
		t.Log("\n" + out)
	}
}

// remove deletes the release with its volumes. It does not wait for the pods' grace period, which
// a broken node may use up.
func remove() error {
	ctx := context.Background()
	_, uninstalled := try(ctx, "helm", "uninstall", name, "--ignore-not-found")
	_, killed := try(ctx, "kubectl", "delete", "pods", "--all", "--grace-period=0", "--force")
	_, deleted := try(ctx, "kubectl", "delete", "namespace", namespace, "--ignore-not-found")
	return errors.Join(uninstalled, killed, deleted)
}

// report fails the test and lets it continue.
func report(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

// connect reaches the frontends by a port of the cluster's nodes.
func connect(t testing.TB) *sql.DB {
	t.Helper()
	db, err := sql.Open("mysql", fmt.Sprintf("root:%s@tcp(%s)/?timeout=3s&readTimeout=30s&writeTimeout=30s", rootPassword(t), outside(t, "mysql")))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

// httpAddress is the frontends' URL with root's login.
func httpAddress(t testing.TB) string {
	t.Helper()
	return "http://root:" + rootPassword(t) + "@" + outside(t, "http")
}

func rootPassword(t testing.TB) string {
	t.Helper()
	password, err := base64.StdEncoding.DecodeString(run(t, "kubectl", "get", "secret", name, "-o", "jsonpath={.data.root-password}"))
	if err != nil {
		t.Fatal(err)
	}
	return string(password)
}

// outside is where clients outside of Kubernetes find a port of the frontends.
func outside(t testing.TB, port string) string {
	t.Helper()
	host := run(t, "kubectl", "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	return host + ":" + run(t, "kubectl", "get", "service", name+"-fe", "-o", `jsonpath={.spec.ports[?(@.name=="`+port+`")].nodePort}`)
}

// until fails the test unless the answer is nil at last.
func until(t testing.TB, what string, ask func(context.Context) error) {
	t.Helper()
	if err := poll(t.Context(), maxWait, ask); err != nil {
		t.Fatalf("%s: %s", what, err)
	}
}

// poll asks until the answer is nil or the time is over, and returns the last answer that the
// limit did not cut short.
func poll(ctx context.Context, limit time.Duration, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var last error
	for {
		err := ask(ctx)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		select {
		case <-ctx.Done():
			return last
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// querier is a pool of connections, or one of them.
type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// rows are those of a statement, as text by column.
func rows(ctx context.Context, db querier, stmt string) (out []map[string]string, err error) {
	r, err := db.QueryContext(ctx, stmt)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	names, err := r.Columns()
	if err != nil {
		return nil, err
	}
	for r.Next() {
		cells, at := make([]sql.NullString, len(names)), make([]any, len(names))
		for i := range cells {
			at[i] = &cells[i]
		}
		if err := r.Scan(at...); err != nil {
			return nil, err
		}
		row := map[string]string{}
		for i, n := range names {
			row[n] = cells[i].String
		}
		out = append(out, row)
	}
	return out, r.Err()
}

// awaitHealthy waits until each tablet of the load's table has all of its replicas.
func awaitHealthy(t testing.TB, db *sql.DB) {
	t.Helper()
	until(t, "replicas are missing", func(ctx context.Context) error {
		if _, err := db.ExecContext(ctx, "CREATE DATABASE IF NOT EXISTS d"); err != nil {
			return err
		}
		if _, err := db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS d.t (id BIGINT NOT NULL) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ('group_commit_interval_ms' = '200')"); err != nil {
			return err
		}
		bad, err := rows(ctx, db, `ADMIN SHOW REPLICA STATUS FROM d.t WHERE STATUS != "OK"`)
		if err == nil && len(bad) > 0 {
			err = fmt.Errorf("%d replicas, the first is %v", len(bad), bad[0])
		}
		return err
	})
}

func checkHealth(ctx context.Context) error {
	_, err := try(ctx, "kubectl", "exec", name+"-fe-0", "--", "/dorisgo", "cluster", "health")
	return err
}

func TestMain(m *testing.M) {
	code := m.Run()
	if !keep {
		err := remove()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	}
	os.Exit(code)
}
