package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/internal/launch"
	"dorisgo/test/effort"
)

// repairTime is how long a cluster may take from a BE's return until every
// tablet has all its replicas.
const repairTime = 60 * time.Second

// replicaCluster is a cluster of BEs with tables of three replicas.
func replicaCluster(t *testing.T, backends int) (*cluster, *crashed) {
	t.Helper()
	cl := startCluster(t, backends, "group_commit_replay_wal_retry_interval_seconds = 1")
	createCrashTables(connect(t, cl.address("")), 8, 3)
	ports := func() (out []int) {
		for _, b := range cl.be {
			out = append(out, b.http)
		}
		return out
	}
	return cl, &crashed{tb: t, address: cl.address("crash"), wals: cl.wals, quarantined: cl.quarantined, http: ports}
}

// awaitHealthy waits until every replica has every version, and tells how long that
// took.
func (c *cluster) awaitHealthy(tb testing.TB) time.Duration {
	tb.Helper()
	start := time.Now()
	s := connect(tb, c.address("crash"))
	eventually(tb, repairTime, "every tablet is healthy", func() (bool, string) {
		for _, table := range crashTables {
			rows, err := s.try("ADMIN SHOW REPLICA STATUS FROM crash." + table)
			if err != nil {
				return false, err.Error()
			}
			versions := map[string]string{} // by tablet
			for _, r := range rows {
				if v, ok := versions[r[0]]; r[len(r)-1] != "OK" || ok && v != r[3] {
					return false, fmt.Sprint(r)
				}
				versions[r[0]] = r[3]
			}
			if len(rows) != 24 || len(versions) != 8 {
				return false, fmt.Sprintf("%d replicas of %d tablets", len(rows), len(versions))
			}
		}
		n := metric(tb, c.feHTTP, "dorisgo_fe_unhealthy_tablets")
		return n == "0", n + " tablets are not healthy"
	})
	return time.Since(start)
}

// TestCrashReplicas kills BEs of five while clients continue, and keeps one away
// for longer than it takes to be missed. A minority of a tablet's replicas is
// never missed by anybody: nothing is lost or doubled, nothing has to wait, and
// the replicas become healthy by themselves.
func TestCrashReplicas(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	cl, c := replicaCluster(t, 5)
	store := coolSlowTable(connect(t, c.address))
	s := seed(t)
	r := rand.New(rand.NewPCG(s, 0))
	n := max(2, rounds(t)/2)
	var took []time.Duration
	for round := range n {
		w := startWorkload(t, s, round, c.address, c.http(), true, crashTables...)
		b := cl.be[r.IntN(len(cl.be))]
		time.Sleep(100*time.Millisecond + upTo(r, 500*time.Millisecond)) // the moment of the crash
		store.awaitUpload(r)
		b.kill()
		away := upTo(r, 500*time.Millisecond)
		if round == n-1 {
			away = 8 * time.Second // longer than it takes to count as dead
		}
		time.Sleep(away)
		b.start()
		back := time.Now()
		time.Sleep(upTo(r, 300*time.Millisecond)) // how long clients continue
		w.stop()
		w.wait(t)
		cl.awaitHealthy(t)
		took = append(took, time.Since(back).Round(10*time.Millisecond))
		c.converge(round, w.ledger)
	}
	t.Logf("from the return of a backend until all its replicas were healthy: %v", took)
	connect(t, c.address).awaitCold("slow")
	c.finish()
	// Each BE can be spared: any replica alone has all rows with one other.
	for i, b := range cl.be {
		if i >= n {
			break
		}
		b.kill()
		for _, table := range crashTables {
			countWithout(t, c.address, table)
		}
		b.start()
		cl.awaitHealthy(t)
	}
}

// countWithout reads a table while a BE is away: no row is missing, and no
// client has to know.
func countWithout(t *testing.T, a client.Address, table string) {
	t.Helper()
	s := connect(t, a)
	rows, err := s.try(fmt.Sprintf("SELECT COUNT(*), COUNT(DISTINCT id) FROM crash.%s WHERE round >= 0", table))
	if err != nil {
		t.Fatal(err)
	}
	if rows[0][0] != rows[0][1] || rows[0][0] == "0" {
		t.Errorf("%s without one backend: %v", table, rows)
	}
}

// TestLostRoot: a BE whose storage is gone does not start, and one whose loss is
// accepted is filled from the others.
func TestLostRoot(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	cl, c := replicaCluster(t, 4)
	s := seed(t)
	w := startWorkload(t, s, 0, c.address, c.http(), true, crashTables...)
	w.runFor(t, time.Second)
	w.stop()
	w.wait(t)
	c.converge(0, w.ledger)
	b := cl.be[1]
	b.stop()
	// The storage root is lost, and its WAL directory is not.
	if err := os.RemoveAll(b.root); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(b.root, 0o755); err != nil {
		t.Fatal(err)
	}
	b.launch()
	if code := b.wait(readyTime); code == 0 {
		t.Fatal("a backend without its storage root ended with success")
	}
	log, err := os.ReadFile(b.log)
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`--accept-loss=([0-9a-f-]+)`).FindSubmatch(log)
	if m == nil {
		t.Fatalf("the refusal does not say how to continue:\n%s", launch.Tail(b.log, 20))
	}
	plain := b.args
	b.args = append(slices.Clone(plain), "--accept-loss="+string(m[1]))
	b.start()
	t.Logf("filled anew in %s", cl.awaitHealthy(t))
	b.stop()
	b.args = plain
	b.start()
	cl.awaitHealthy(t)
	// Two others go: what is read now comes from the new replicas too.
	w = startWorkload(t, s, 1, c.address, c.http(), true, crashTables...)
	w.runFor(t, 500*time.Millisecond)
	w.stop()
	w.wait(t)
	c.converge(1, w.ledger)
	cl.awaitHealthy(t)
	cl.be[2].kill()
	for _, table := range crashTables {
		countWithout(t, c.address, table)
	}
	cl.be[2].start()
	c.finish()
}

// TestJoinAndLeave: a BE that joins gets its share of the replicas under load, a
// decommissioned one is emptied and dropped, and no row is lost or doubled.
func TestJoinAndLeave(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	cl, c := replicaCluster(t, 3)
	s := seed(t)
	sql := connect(t, c.address)
	w := startWorkload(t, s, 0, c.address, c.http(), true, crashTables...)
	base := filepath.Dir(cl.be[0].root)
	cl.be = append(cl.be, startBackend(t, base, "be4", cl.rpc))
	replicas := func() map[string]int {
		n := map[string]int{}
		for _, table := range crashTables {
			for _, r := range sql.run("ADMIN SHOW REPLICA STATUS FROM crash." + table) {
				n[r[2]]++
			}
		}
		return n
	}
	ids := func() (out []string) {
		for _, r := range sql.run("SHOW BACKENDS") {
			out = append(out, r[0])
		}
		return out
	}
	fresh := slices.MaxFunc(ids(), func(a, b string) int {
		x, _ := strconv.Atoi(a)
		y, _ := strconv.Atoi(b)
		return x - y
	})
	inTime(t, repairTime, "the new backend has its share", func() (bool, string) {
		n := replicas()
		return n[fresh] >= 10, fmt.Sprint(n)
	})
	w.stop()
	w.wait(t)
	cl.awaitHealthy(t)
	c.converge(0, w.ledger)
	w = startWorkload(t, s, 1, c.address, c.http(), true, crashTables...)
	gone := ""
	var leaving *backend
	for _, r := range sql.run("SHOW BACKENDS") {
		if r[0] != fresh {
			gone = r[0]
			for _, b := range cl.be {
				if strconv.Itoa(b.beat) == r[2] {
					leaving = b
				}
			}
			sql.run(fmt.Sprintf(`ALTER SYSTEM DECOMMISSION BACKEND "%s:%s"`, r[1], r[2]))
			break
		}
	}
	time.Sleep(500 * time.Millisecond) // of load
	w.stop()
	w.wait(t)
	eventually(t, repairTime, "the decommissioned backend is dropped", func() (bool, string) {
		left := ids()
		return !slices.Contains(left, gone), strings.Join(left, ",") + fmt.Sprint(replicas())
	})
	// It says why it ends, and does not join as a new one if it is started again.
	if code := leaving.wait(readyTime); code == 0 {
		t.Error("the backend that was dropped ended with success")
	}
	const dropped = "was dropped from the cluster, by DECOMMISSION or DROP"
	if text := launch.Tail(leaving.log, 5); !strings.Contains(text, dropped) {
		t.Errorf("the backend that was dropped ended with\n%s", text)
	}
	if text := leaving.fails(1); !strings.Contains(text, dropped) {
		t.Errorf("started again it says\n%s", text)
	}
	cl.be = slices.DeleteFunc(cl.be, func(b *backend) bool { return b == leaving })
	cl.awaitHealthy(t)
	c.converge(1, w.ledger)
	c.finish()
}

// TestPausedReplica stops a BE of three for a while as an overloaded machine
// would, while clients load: loads continue with the two others, and the third has
// the same rows later. TestLoadsPassASilentReplica in test/sim bounds how long they wait.
func TestPausedReplica(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	cl, c := replicaCluster(t, 3)
	s := seed(t)
	sql := connect(t, c.address)
	sql.run("SET group_commit = 'sync_mode'")
	victim := cl.be[1]
	for round, pause := range []time.Duration{time.Second, 7 * time.Second} {
		w := startWorkload(t, s, round, c.address, []int{cl.be[0].http, cl.be[2].http}, true, crashTables...)
		w.runFor(t, 300*time.Millisecond)
		victim.signal(syscall.SIGSTOP)
		time.Sleep(pause)
		// A load of its own: the first one that waited for the slow one is over.
		start := time.Now()
		eventually(t, time.Minute, "a load gets through beside a backend that hangs", func() (bool, string) {
			_, err := sql.try("INSERT INTO crash.fast (id, round) VALUES (-1, -1)")
			return err == nil, fmt.Sprint(err)
		})
		t.Logf("a load beside the backend that hangs took %s", time.Since(start).Round(time.Millisecond))
		victim.signal(syscall.SIGCONT)
		time.Sleep(300 * time.Millisecond) // of load
		w.stop()
		w.wait(t)
		c.converge(round, w.ledger)
		cl.awaitHealthy(t)
	}
	// The one that was slow has all of it: it answers with one of the others.
	cl.be[0].kill()
	for _, table := range crashTables {
		countWithout(t, c.address, table)
	}
	cl.be[0].start()
	cl.awaitHealthy(t)
	c.finish()
}
