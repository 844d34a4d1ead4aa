package cluster

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestDestroyedBackends: twice a machine dies while its backend has acknowledged rows in its WAL,
// and the backend's volume never comes back. The rows appear before anybody does anything, and
// the backend is dropped without --accept-loss. The machine has to die, since a pod that is
// deleted still gets SIGTERM, and commits its rows.
func TestDestroyedBackends(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	for _, node := range nodes(t)[1:3] { // the clients reach the first one
		victim := podOn(t, "be", node)
		reader, writer := connAwayFrom(t, db, node), connAwayFrom(t, db, node)
		table, key := loadInto(t, writer, victim)
		died := time.Now()
		restart := kill(t, node)
		awaitRow(t, reader, writer, table, key, died)
		l.goesOn()
		replaceVolume(t, victim)
		restart()
		dropBackend(t, victim)
		ready(t)
		awaitHealthy(t, db)
	}
	l.done()
	if lost, err := rows(t.Context(), db, "SHOW TRANSACTION FROM d WHERE status = 'lost'"); err != nil || len(lost) > 0 {
		t.Errorf("groups that are LOST: %v, %v", lost, err)
	}
}

// podOn is the pod of a role, fe or be, on a machine.
func podOn(t *testing.T, role, node string) string {
	t.Helper()
	return run(t, "kubectl", "get", "pods", "-l", "app.kubernetes.io/instance="+name+",app.kubernetes.io/component="+role,
		"--field-selector", "spec.nodeName="+node, "-o", "jsonpath={.items[0].metadata.name}")
}

// connAwayFrom connects to a frontend on none of these machines. Kubernetes takes much longer to stop
// sending clients to a dead one than the cluster takes to recover.
func connAwayFrom(t *testing.T, db *sql.DB, doomed ...string) (conn *sql.Conn) {
	t.Helper()
	machines := machinesOfPods(t)
	until(t, "no frontend on another machine takes a connection", func(ctx context.Context) (err error) {
		if conn, err = db.Conn(ctx); err != nil {
			return err
		}
		held := conn // until the test ends, or the pool would return it again
		t.Cleanup(func() { _ = held.Close() })
		frontends, err := rows(ctx, conn, "SHOW FRONTENDS")
		if err == nil && !slices.ContainsFunc(frontends, func(f map[string]string) bool {
			return f["CurrentConnected"] == "Yes" && !slices.Contains(doomed, machines[podOf(f)])
		}) {
			err = fmt.Errorf("%v", frontends)
		}
		return err
	})
	return conn
}

// loadInto makes tables until the async row of one is in the WAL of a backend.
func loadInto(t *testing.T, conn *sql.Conn, backend string) (table string, key int64) {
	t.Helper()
	until(t, "no table sends its rows to "+backend, func(ctx context.Context) error {
		key = time.Now().UnixNano()
		table = fmt.Sprint("d.probe_", key)
		for _, stmt := range []string{
			"CREATE TABLE " + table + " (k BIGINT NOT NULL, n BIGINT NOT NULL) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1",
			"SET group_commit = async_mode",
			fmt.Sprintf("INSERT INTO %s VALUES (%d, 0)", table, key),
		} {
			if _, err := conn.ExecContext(ctx, stmt); err != nil {
				return err
			}
		}
		return lastInsertWaitsAt(ctx, conn, backend)
	})
	return table, key
}

func lastInsertWaitsAt(ctx context.Context, conn *sql.Conn, backend string) error {
	last, err := rows(ctx, conn, "SHOW LAST INSERT")
	if err != nil || len(last) != 1 {
		return errors.Join(fmt.Errorf("the last INSERT is %v", last), err)
	}
	loads, err := rows(ctx, conn, "SHOW LOAD FROM d WHERE TxnId = "+last[0]["TransactionId"])
	if err != nil || len(loads) != 1 {
		return errors.Join(fmt.Errorf("its load is %v", loads), err)
	}
	var details struct{ Backend, Committed string }
	if err := json.Unmarshal([]byte(loads[0]["JobDetails"]), &details); err != nil {
		return err
	}
	if details.Committed != "" || !strings.Contains(details.Backend, "("+backend+".") {
		return fmt.Errorf("its load is %s", loads[0]["JobDetails"])
	}
	return nil
}

// awaitRow logs how long it takes until a row is visible, and until an UPDATE of it succeeds.
func awaitRow(t *testing.T, reader, writer *sql.Conn, table string, key int64, died time.Time) {
	t.Helper()
	find := fmt.Sprintf("SELECT n FROM %s WHERE k = %d", table, key)
	var visible, updated time.Duration
	var missing, stuck error
	var wg sync.WaitGroup
	wg.Go(func() {
		missing = poll(t.Context(), failedAfter, func(ctx context.Context) error { return reader.QueryRowContext(ctx, find).Scan(new(int)) })
		visible = time.Since(died)
	})
	wg.Go(func() {
		stuck = poll(t.Context(), failedAfter, func(ctx context.Context) error {
			_, err := writer.ExecContext(ctx, fmt.Sprintf("UPDATE %s SET n = 1 WHERE k = %d", table, key))
			return err
		})
		updated = time.Since(died)
	})
	wg.Wait()
	if err := errors.Join(missing, stuck); err != nil {
		t.Fatalf("the row of the dead backend: %s", err)
	}
	t.Logf("the row of the dead backend is visible after %.1f s, and UPDATE works after %.1f s", visible.Seconds(), updated.Seconds())
	if found, err := rows(t.Context(), reader, find); err != nil || len(found) != 1 || found[0]["n"] != "1" {
		t.Errorf("after the UPDATE the row is %v, %v", found, err)
	}
}

// replaceVolume deletes a pod with its claim, and waits until there is a new claim.
func replaceVolume(t *testing.T, pod string) {
	t.Helper()
	old := run(t, "kubectl", "get", "pvc", "disk0-"+pod, "-o", "jsonpath={.metadata.uid}")
	run(t, "kubectl", "delete", "pvc", "disk0-"+pod, "--wait=false")
	run(t, "kubectl", "delete", "pod", pod, "--grace-period=0", "--force")
	until(t, "the volume of "+pod+" is not replaced", func(ctx context.Context) error {
		uid, err := try(ctx, "kubectl", "get", "pvc", "disk0-"+pod, "-o", "jsonpath={.metadata.uid}")
		if err == nil && uid == old {
			err = fmt.Errorf("it is still %s", uid)
		}
		return err
	})
}

// dropBackend runs the command of docs/kubernetes.md, which refuses while the backend counts as
// alive, or if anything would be lost.
func dropBackend(t *testing.T, pod string) {
	t.Helper()
	address, frontend := fmt.Sprintf("%s.%s-be-nodes.%s.svc:9050", pod, name, namespace), podOn(t, "fe", nodes(t)[0])
	if err := poll(t.Context(), failedAfter, func(ctx context.Context) error {
		_, err := try(ctx, "kubectl", "exec", frontend, "--", "/dorisgo", "be", "drop", address)
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
