package cluster

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestInstall measures how long a newcomer waits for his first row.
func TestInstall(t *testing.T) {
	report(t, remove())
	start := time.Now()
	db := release(t)
	if _, err := db.ExecContext(t.Context(), "INSERT INTO d.t VALUES (1)"); err != nil {
		t.Fatal(err)
	}
	t.Logf("the first row was stored after %s", time.Since(start).Round(time.Second))
	run(t, "helm", "test", name)
}

// TestScheduledBackups starts the CronJob's job three times, and two snapshots stay. The backends share
// no directory, so the database has only a view, which one backend saves alone.
func TestScheduledBackups(t *testing.T) {
	db := release(t, "backup.schedule=0 0 29 2 *,backup.repository=vault,backup.keep=2,backup.databases={views}")
	execAll := func(statements ...string) {
		for _, stmt := range statements {
			if _, err := db.ExecContext(t.Context(), stmt); err != nil {
				t.Fatal(err)
			}
		}
	}
	execAll("CREATE DATABASE views", "CREATE VIEW views.v AS SELECT 1 AS one", "CREATE REPOSITORY vault WITH LOCAL ON LOCATION 'file:///files/vault'")
	var logs []string
	for i := range 3 {
		time.Sleep(time.Second) // a snapshot is named after its second
		job := fmt.Sprint(name, "-backup-", i)
		run(t, "kubectl", "create", "job", job, "--from=cronjob/"+name+"-backup")
		until(t, job+" does not end", func(ctx context.Context) error {
			ended, err := try(ctx, "kubectl", "get", "job", job, "-o", "jsonpath={.status.succeeded}{.status.failed}")
			if err == nil && ended == "" {
				err = fmt.Errorf("%s is still active", job)
			}
			return err
		})
		logs = append(logs, run(t, "kubectl", "logs", "job/"+job))
		if run(t, "kubectl", "get", "job", job, "-o", "jsonpath={.status.succeeded}") != "1" {
			t.Fatalf("%s has failed: %s", job, logs[i])
		}
		run(t, "kubectl", "delete", "job", job, "--cascade=foreground", "--ignore-not-found")
	}
	kept, err := rows(t.Context(), db, "SHOW SNAPSHOT ON vault ORDER BY Snapshot")
	if err != nil || len(kept) != 2 || !strings.Contains(logs[1], kept[0]["Snapshot"]) || !strings.Contains(logs[2], kept[1]["Snapshot"]) {
		t.Errorf("the repository has %v, %v, after %q", kept, err, logs)
	}
	execAll("DROP REPOSITORY vault", "DROP DATABASE views FORCE")
}

// TestScaleBackends: a new backend gets its share, one that goes leaves nothing behind, and its
// volume serves the next one.
func TestScaleBackends(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	_, err := db.ExecContext(t.Context(), "CREATE TABLE d.single (id BIGINT NOT NULL) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 8 PROPERTIES ('replication_num' = '1', 'group_commit_mode' = 'async_mode', 'group_commit_interval_ms' = '60000')")
	if err != nil {
		t.Fatal(err)
	}
	stored := 0
	for range 2 {
		upgrade(t, "be.replicas=4")
		until(t, "no tablet moves to the new backend", func(ctx context.Context) error {
			backends, err := rows(ctx, db, "SHOW BACKENDS")
			if err == nil && !slices.ContainsFunc(backends, func(b map[string]string) bool {
				return strings.HasPrefix(b["Host"], name+"-be-3.") && b["Alive"] == "true" && b["TabletNum"] != "0"
			}) {
				err = fmt.Errorf("%v", backends)
			}
			return err
		})
		l.goesOn()
		// These rows have one replica, and are in a write-ahead log until their backend leaves.
		for range 20 {
			err := execIn(t.Context(), db, "async_mode", fmt.Sprintf("INSERT INTO d.single VALUES (%d)", stored))
			if err != nil {
				t.Fatal(err)
			}
			stored++
		}
		upgrade(t, "be.replicas=3")
		run(t, "kubectl", "wait", "--for=delete", "pod/"+name+"-be-3", "--timeout="+maxWait.String())
		if backends, err := rows(t.Context(), db, "SHOW BACKENDS"); err != nil || len(backends) != 3 {
			t.Errorf("%d backends are left, want 3: %v", len(backends), err)
		}
		l.goesOn()
	}
	l.planned()
	until(t, "rows with one replica are missing", func(ctx context.Context) error {
		found, err := rows(ctx, db, "SELECT COUNT(*) AS n, COUNT(DISTINCT id) AS d FROM d.single")
		if err == nil && (found[0]["n"] != fmt.Sprint(stored) || found[0]["d"] != fmt.Sprint(stored)) {
			err = fmt.Errorf("%v, want %d", found, stored)
		}
		return err
	})
	run(t, "kubectl", "delete", "pvc", "disk0-"+name+"-be-3")
}

// TestScaleFrontends: from three to one, whichever leads, and back.
func TestScaleFrontends(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	upgrade(t, "fe.replicas=1")
	for _, pod := range []string{"-fe-1", "-fe-2"} {
		run(t, "kubectl", "wait", "--for=delete", "pod/"+name+pod, "--timeout="+maxWait.String())
	}
	l.goesOn()
	upgrade(t)
	until(t, "the frontends do not vote", func(ctx context.Context) error {
		frontends, err := rows(ctx, db, "SHOW FRONTENDS")
		if err == nil && (len(frontends) != 3 || slices.ContainsFunc(frontends, func(f map[string]string) bool { return f["Alive"] != "true" || f["ErrMsg"] != "" })) {
			err = fmt.Errorf("%v", frontends)
		}
		return err
	})
	l.planned()
}

func nodes(t *testing.T) []string {
	t.Helper()
	return strings.Fields(run(t, "kubectl", "get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"))
}

// TestDrain empties one node after the other, as for an upgrade of Kubernetes.
func TestDrain(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	for _, n := range nodes(t) {
		t.Cleanup(func() { _, _ = try(context.Background(), "kubectl", "uncordon", n) })
		run(t, "kubectl", "drain", n, "--ignore-daemonsets", "--delete-emptydir-data", "--pod-selector=app.kubernetes.io/instance="+name, "--timeout="+maxWait.String())
		l.goesOn()
		run(t, "kubectl", "uncordon", n)
		ready(t)
	}
	l.planned()
}

// TestUpgrade goes to the next release and back: one frontend and one backend at a time, and
// the leader last.
func TestUpgrade(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	for _, sets := range [][]string{{"image.tag=2"}, nil} {
		ctx, cancel := context.WithCancel(t.Context())
		var watched sync.WaitGroup
		watched.Go(func() { oneAtATime(ctx, t, db) })
		t.Cleanup(watched.Wait) // if the upgrade fails: logging after the test's end panics
		upgrade(t, sets...)
		cancel()
		watched.Wait()
		l.goesOn()
	}
	awaitHealthy(t, db)
	l.planned()
}

// oneAtATime wants no two pods of a role to be down at the same time until ctx ends, and the
// lead to move twice at most: to the frontend that restarts last, and away from it.
func oneAtATime(ctx context.Context, t *testing.T, db *sql.DB) {
	var leaders []string
	for ctx.Err() == nil {
		pods, err := try(ctx, "kubectl", "get", "pods", "-l", "app.kubernetes.io/instance="+name,
			"-o", `jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status} {.metadata.deletionTimestamp}{"\n"}{end}`)
		if err != nil && ctx.Err() == nil {
			t.Error(err)
		}
		down := map[string][]string{}
		for line := range strings.Lines(pods) {
			pod, state, _ := strings.Cut(strings.TrimSpace(line), " ")
			if role := pod[:strings.LastIndexByte(pod, '-')]; state != "True" {
				down[role] = append(down[role], line)
			}
		}
		for role, lines := range down {
			if len(lines) > 1 {
				t.Errorf("several pods of %s are down: %q", role, lines)
			}
		}
		frontends, err := rows(ctx, db, "SHOW FRONTENDS") // the one that is asked may be stopping
		for _, f := range frontends {
			if err == nil && f["IsMaster"] == "true" && (len(leaders) == 0 || leaders[len(leaders)-1] != f["Host"]) {
				leaders = append(leaders, f["Host"])
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}
	t.Logf("leadership was at %v", leaders)
	if len(leaders) > 3 {
		t.Errorf("leadership moved %d times", len(leaders)-1)
	}
}

// TestRollback: a release that cannot run stops at its first pods, and goes back under load.
func TestRollback(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	run(t, "helm", "upgrade", name, chart, "--reuse-values", "--set", "image.tag=missing,image.pullPolicy=Never,be.service.type=NodePort")
	until(t, "no pod is replaced", func(ctx context.Context) error {
		pods, err := try(ctx, "kubectl", "get", "pods", "-o", "jsonpath={.items[*].status.containerStatuses[*].state.waiting.reason}")
		if err == nil && !strings.Contains(pods, "Image") {
			err = fmt.Errorf("they wait for %q", pods)
		}
		return err
	})
	l.goesOn()
	run(t, "helm", "rollback", name)
	// Kubernetes may not replace a pod that was never ready by itself.
	for _, role := range []string{"fe", "be"} {
		deletePod(t, name+"-"+role+"-2")
	}
	ready(t)
	awaitHealthy(t, db)
	l.planned()
}

// TestStopAtOnce: a pod that is deleted while its container starts does not wait for the end of
// its grace period, which is an hour or a day.
func TestStopAtOnce(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	for _, pod := range []string{name + "-fe-2", name + "-be-2"} {
		deletePod(t, pod)
		// Where the start falls depends on the cluster, so the deletions cover the first seconds.
		for age := time.Duration(0); age <= 2*time.Second; age += 200 * time.Millisecond {
			until(t, pod+" is not made again", func(ctx context.Context) error {
				_, err := try(ctx, "kubectl", "wait", "--for=condition=PodScheduled", "pod/"+pod)
				return err
			})
			time.Sleep(age)
			deletePod(t, pod)
		}
		ready(t)
	}
	awaitHealthy(t, db)
	l.done()
}

// TestEverythingRestarts: all pods die at once and come back under other addresses.
func TestEverythingRestarts(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	run(t, "kubectl", "delete", "pod", "-l", "app.kubernetes.io/instance="+name, "--grace-period=0", "--force")
	ready(t)
	l.done()
}

// TestLostVolumes: a frontend and a backend come back with empty disks.
func TestLostVolumes(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	for _, pod := range []string{name + "-fe-1", name + "-be-1"} {
		replaceVolume(t, pod)
		if strings.Contains(pod, "-be-") {
			dropBackend(t, pod)
		}
		ready(t)
		l.goesOn()
	}
	awaitHealthy(t, db)
	l.done()
}

// killMachine and startMachine get the name of a node. The defaults are for kind and k3d.
var killMachine, startMachine = cmp.Or(os.Getenv("NODE_KILL"), "docker kill"), cmp.Or(os.Getenv("NODE_START"), "docker start")

// kill stops a machine until restart is called or the test ends.
func kill(t *testing.T, node string) (restart func()) {
	t.Helper()
	ctx := context.Background() // the test's own ends before its cleanup
	dead := true
	restart = func() {
		t.Helper()
		if dead {
			_, err := execute(ctx, "sh", "-c", startMachine+" "+node)
			if err != nil {
				t.Fatal(err)
			}
			dead = false
			_, err = try(ctx, "kubectl", "wait", "--for=condition=Ready", "node/"+node, "--timeout="+maxWait.String())
			report(t, err)
		}
	}
	t.Cleanup(restart)
	_, err := execute(ctx, "sh", "-c", killMachine+" "+node)
	if err != nil {
		t.Fatal(err)
	}
	return restart
}

// TestDeadNode: a machine dies and returns.
func TestDeadNode(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	node := nodes(t)[1]
	restart := kill(t, node)
	run(t, "kubectl", "wait", "--for=condition=Ready=Unknown", "node/"+node, "--timeout="+maxWait.String())
	l.goesOn()
	restart()
	ready(t)
	awaitHealthy(t, db)
	l.done()
}

// TestLostQuorum follows docs/kubernetes.md: two of three frontends' disks are
// gone.
func TestLostQuorum(t *testing.T) {
	db := release(t)
	l := begin(t, db)
	l.goesOn()
	l.downUntil(time.Now().Add(maxWait))
	run(t, "kubectl", "scale", "statefulset", name+"-fe", "--replicas=0")
	for _, n := range []string{"0", "1", "2"} {
		run(t, "kubectl", "wait", "--for=delete", "pod/"+name+"-fe-"+n, "--timeout="+maxWait.String())
	}
	run(t, "kubectl", "delete", "pvc", "disk0-"+name+"-fe-0", "disk0-"+name+"-fe-2")
	if text := onStopped(t, "fe-1", "fe", "inspect"); !strings.Contains(text, "last log entry") {
		t.Fatalf("fe inspect: %s", text)
	}
	if text := onStopped(t, "fe-1", "fe", "recover", "--accept-loss"); !strings.Contains(text, "the only one of its cluster now") {
		t.Fatalf("fe recover: %s", text)
	}
	run(t, "kubectl", "scale", "statefulset", name+"-fe", "--replicas=3")
	l.downUntil(time.Now())
	ready(t)
	awaitHealthy(t, db)
	l.done()
	time.Sleep(2 * time.Minute) // by then, the backends have quarantined the rows of any load that the stop interrupted
	for i := range 3 {
		removeQuarantined(t, fmt.Sprint(name, "-be-", i))
	}
	until(t, "the recovery has left a problem", checkHealth)
}

// removeQuarantined removes a backend's quarantined WAL files, in the way of docs/kubernetes.md.
func removeQuarantined(t *testing.T, pod string) {
	t.Helper()
	run(t, "kubectl", "debug", pod, "-c", "files", "--target=be", "--profile=restricted", "--image=registry.example/busybox:1", "--", "sleep", "3600")
	until(t, "the files of "+pod+" are out of reach", func(ctx context.Context) error {
		_, err := try(ctx, "kubectl", "exec", pod, "-c", "files", "--", "sh", "-c", "cd /proc/1/root/disks/0/storage/wal && rm -f tmp/*")
		return err
	})
}

// onStopped runs a command on the disks of a stopped node.
func onStopped(t *testing.T, node string, args ...string) string {
	t.Helper()
	values := t.TempDir() + "/values.yaml"
	if err := os.WriteFile(values, []byte(run(t, "helm", "get", "values", name, "-o", "yaml")), 0o600); err != nil {
		t.Fatal(err)
	}
	role, _, _ := strings.Cut(node, "-")
	args = append(args, "--conf", "/etc/dorisgo/conf/"+role+".conf")
	pod := t.TempDir() + "/pod.yaml"
	if err := os.WriteFile(pod, []byte(run(t, "helm", "template", name, chart, "-f", values, "-s", "templates/command.yaml",
		"--set", "command.node="+node, "--set", "command.args={"+strings.Join(args, ",")+"}")), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "kubectl", "apply", "-f", pod)
	defer run(t, "kubectl", "delete", "pod", name+"-command")
	until(t, strings.Join(args, " "), func(ctx context.Context) error {
		phase, err := try(ctx, "kubectl", "get", "pod", name+"-command", "-o", "jsonpath={.status.phase}")
		if err == nil && phase != "Succeeded" && phase != "Failed" {
			err = fmt.Errorf("the pod is %s", phase)
		}
		return err
	})
	return run(t, "kubectl", "logs", name+"-command")
}

// TestReinstall: the next release of the same name continues with the volumes.
func TestReinstall(t *testing.T) {
	l := begin(t, release(t))
	l.done()
	run(t, "helm", "uninstall", name, "--wait")
	upgrade(t)
	l.db = connect(t) // the ports are others
	l.check()
	begin(t, l.db).done()
}
