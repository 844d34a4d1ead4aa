package cluster

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	zoneLabel = "topology.kubernetes.io/zone"
	// resumeTime is how long writes may pause when a zone dies.
	resumeTime = 10 * time.Second
)

// TestDeadZone: six backends run in three zones. The leader's zone dies and returns, and then another one.
func TestDeadZone(t *testing.T) {
	zones, labelled := labelZones(t)
	db := release(t, "be.replicas=6")
	if labelled { // the pods may be older than the labels
		run(t, "kubectl", "rollout", "restart", "statefulset", name+"-fe", name+"-be")
		ready(t)
	}
	awaitSpread(t, db)
	l := begin(t, db)
	spared := zones[nodes(t)[0]] // the clients reach the first machine
	first := leaderAwayFrom(t, db, zones, spared)
	others := slices.DeleteFunc(slices.Sorted(maps.Values(zones)), func(zone string) bool { return zone == spared || zone == first })
	for _, zone := range []string{first, others[0]} {
		doomed := slices.DeleteFunc(nodes(t), func(node string) bool { return zones[node] != zone })
		l.goesOn()
		endWriters := steadyWriters(t, l, doomed)
		var restarts []func()
		for _, node := range doomed {
			restarts = append(restarts, kill(t, node))
		}
		run(t, "kubectl", "wait", "--for=condition=Ready=Unknown", "nodes", "-l", zoneLabel+"="+zone, "--timeout="+maxWait.String())
		l.goesOn()
		l.check() // no row waits for the zone's return
		for _, restart := range restarts {
			restart()
		}
		ready(t)
		awaitSpread(t, db)
		for mode, pause := range endWriters() {
			t.Logf("%s died and returned: the longest pause in %s was %.1f s", zone, mode, pause.Seconds())
			if pause > resumeTime {
				t.Errorf("writes in %s did not resume within %s", mode, resumeTime)
			}
		}
	}
	// Three backends leave at once, and the next test finds the usual release.
	upgrade(t)
	for _, pod := range []string{"-be-3", "-be-4", "-be-5"} {
		run(t, "kubectl", "wait", "--for=delete", "pod/"+name+pod, "--timeout="+maxWait.String())
		run(t, "kubectl", "delete", "pvc", "disk0-"+name+pod)
	}
	awaitHealthy(t, db)
	l.done()
}

// pairs maps the name of each object of a kind to one of its fields.
func pairs(t *testing.T, kind, field string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, pair := range strings.Fields(run(t, "kubectl", "get", kind, "-o", "jsonpath={range .items[*]}{.metadata.name}={"+field+"} {end}")) {
		object, value, _ := strings.Cut(pair, "=")
		found[object] = value
	}
	return found
}

func machinesOfPods(t *testing.T) map[string]string {
	t.Helper()
	return pairs(t, "pods", ".spec.nodeName")
}

// podOf is the pod of a row of SHOW FRONTENDS or SHOW BACKENDS.
func podOf(row map[string]string) string {
	pod, _, _ := strings.Cut(row["Host"], ".")
	return pod
}

func zonesOfMachines(t *testing.T) map[string]string {
	t.Helper()
	return pairs(t, "nodes", ".metadata.labels."+strings.ReplaceAll(zoneLabel, ".", `\.`))
}

// labelZones returns each machine's zone. A machine without one gets one until the test ends.
func labelZones(t *testing.T) (zones map[string]string, labelled bool) {
	t.Helper()
	zones = zonesOfMachines(t)
	for i, node := range nodes(t) {
		if zones[node] != "" {
			continue
		}
		zones[node], labelled = fmt.Sprint("test-zone-", i%3), true
		run(t, "kubectl", "label", "node", node, zoneLabel+"="+zones[node])
		t.Cleanup(func() {
			_, err := try(context.Background(), "kubectl", "label", "node", node, zoneLabel+"-")
			report(t, err)
		})
	}
	if len(slices.Compact(slices.Sorted(maps.Values(zones)))) < 3 {
		t.Fatalf("the test needs machines in three zones, not %v", zones)
	}
	return zones, labelled
}

// leaderAwayFrom restarts the leader while it is in the spared zone, and returns the leader's zone.
func leaderAwayFrom(t *testing.T, db *sql.DB, zones map[string]string, spared string) (zone string) {
	t.Helper()
	until(t, "the leader stays in "+spared, func(ctx context.Context) error {
		frontends, err := rows(ctx, db, "SHOW FRONTENDS")
		if err != nil {
			return err
		}
		i := slices.IndexFunc(frontends, func(f map[string]string) bool { return f["IsMaster"] == "true" })
		if i < 0 {
			return fmt.Errorf("no frontend leads: %v", frontends)
		}
		leader := podOf(frontends[i])
		zone = zones[machinesOfPods(t)[leader]]
		if zone != spared {
			return nil
		}
		deletePod(t, leader)
		ready(t)
		return fmt.Errorf("%s leads", leader)
	})
	return zone
}

// awaitSpread waits until the cluster is healthy, each node knows its zone, and each tablet has a
// replica in each of three zones.
func awaitSpread(t *testing.T, db *sql.DB) {
	t.Helper()
	until(t, "the cluster is not spread over the zones", func(ctx context.Context) error {
		zones, machines, zoneOfBackend := zonesOfMachines(t), machinesOfPods(t), map[string]string{}
		for _, stmt := range []string{"SHOW FRONTENDS", "SHOW BACKENDS"} {
			members, err := rows(ctx, db, stmt)
			if err != nil {
				return err
			}
			for _, m := range members {
				want := zones[machines[podOf(m)]]
				if m["Zone"] != want || m["Alive"] != "true" {
					return fmt.Errorf("want a live node in %s: %v", want, m)
				}
				zoneOfBackend[m["BackendId"]] = want
			}
		}
		replicas, err := rows(ctx, db, "ADMIN SHOW REPLICA STATUS FROM d.t")
		if err != nil {
			return err
		}
		tablets := map[string][]string{}
		for _, r := range replicas {
			if r["Status"] != "OK" {
				return fmt.Errorf("a replica is %v", r)
			}
			tablets[r["TabletId"]] = append(tablets[r["TabletId"]], zoneOfBackend[r["BackendId"]])
		}
		for id, in := range tablets {
			if len(in) != 3 || len(slices.Compact(slices.Sorted(slices.Values(in)))) != 3 {
				return fmt.Errorf("tablet %s has its replicas in %v", id, in)
			}
		}
		return checkHealth(ctx)
	})
}

// steadyWriters starts a writer for each mode on a frontend that survives. The function that it returns
// ends them, and gives the longest time that each one went without an acknowledgement.
func steadyWriters(t *testing.T, l *load, doomed []string) (end func() map[string]time.Duration) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	var mu sync.Mutex
	pauses := map[string]time.Duration{}
	end = func() map[string]time.Duration {
		cancel()
		wg.Wait()
		return pauses
	}
	t.Cleanup(func() { end() })
	for _, mode := range modes {
		conn := connAwayFrom(t, l.db, doomed...)
		_, err := conn.ExecContext(ctx, "SET group_commit = "+mode)
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			var longest time.Duration
			for acked := time.Now(); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				err := l.insertEverywhere(ctx, conn)
				longest = max(longest, time.Since(acked))
				if err == nil {
					acked = time.Now()
				} else if ctx.Err() == nil {
					t.Logf("%s %s: %s", time.Now().Format(time.TimeOnly), mode, err)
				}
			}
			mu.Lock()
			defer mu.Unlock()
			pauses[mode] = longest
		})
	}
	return end
}

// insertEverywhere sends enough rows to reach every tablet. Single rows would succeed as long as any
// tablet takes writes.
func (l *load) insertEverywhere(ctx context.Context, conn *sql.Conn) error {
	values := make([]string, 50)
	l.mu.Lock()
	first := l.next + 1
	l.next += int64(len(values))
	l.mu.Unlock()
	for i := range values {
		values[i] = fmt.Sprintf("(%d)", first+int64(i))
	}
	_, err := conn.ExecContext(ctx, "INSERT INTO d.t VALUES "+strings.Join(values, ","))
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range values {
		l.acked[first+int64(i)] = true
	}
	return nil
}
