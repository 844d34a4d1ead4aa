package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/test/effort"
)

// frontend is one of several, a process of its own.
type frontend struct {
	*process
	mysql, http, rpc int
	// raft is the port that operators name it by.
	raft int
}

func (f *frontend) address() client.Address {
	return client.Address{Host: "127.0.0.1", Port: f.mysql, User: "root"}
}

// startFrontends makes a cluster of n frontends and one backend; feSets are more lines for fe.conf.
func startFrontends(tb testing.TB, n int, feSets ...string) ([]*frontend, *backend) {
	tb.Helper()
	base := tb.TempDir()
	rpc, raft := make([]int, n), make([]int, n)
	for i := range rpc {
		rpc[i], raft[i] = freePort(tb), freePort(tb)
	}
	slices.Sort(raft) // lists are in this order
	slices.Sort(rpc)
	var addrs []string
	for _, port := range rpc {
		addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", port))
	}
	fes := make([]*frontend, n)
	for i := range fes {
		f := &frontend{mysql: freePort(tb), http: freePort(tb), rpc: rpc[i], raft: raft[i]}
		name := "fe" + strconv.Itoa(i+1)
		f.process = newProcess(tb, name, base, "fe", "start", "--conf", writeConf(tb, base, name+".conf",
			"listen_host = 127.0.0.1", "advertise_host = 127.0.0.1", tokenLine, "meta_dir = "+filepath.Join(base, name), "frontends = "+strings.Join(addrs, ","),
			"default_replication_num = 1", "metadata_compare_interval_second = 1", fmt.Sprintf("query_port = %d", f.mysql), fmt.Sprintf("http_port = %d", f.http), fmt.Sprintf("rpc_port = %d", f.rpc),
			fmt.Sprintf("edit_log_port = %d", f.raft), fmt.Sprintf("fe_gossip_port = %d", freePort(tb)), strings.Join(feSets, "\n")))
		f.launch()
		fes[i] = f
	}
	for _, f := range fes {
		f.waitReady()
	}
	return fes, startBackend(tb, base, "be", rpc[0])
}

// leader waits until one of the frontends leads that is not except.
func leader(tb testing.TB, fes []*frontend, except *frontend) (found *frontend) {
	tb.Helper()
	inTime(tb, time.Minute, "a frontend leads", func() (bool, string) {
		for _, f := range fes {
			if f == except {
				continue
			}
			db, conn, err := dial(f.address())
			if err != nil {
				return false, err.Error()
			}
			s := &session{tb, conn}
			masters, ports := s.columnOf("SHOW FRONTENDS", "IsMaster"), s.columnOf("SHOW FRONTENDS", "QueryPort")
			conn.Close()
			db.Close()
			for i, m := range masters {
				for _, f := range fes {
					if m == "true" && ports[i] == strconv.Itoa(f.mysql) && f != except {
						found = f
					}
				}
			}
			return found != nil, fmt.Sprint(masters, ports)
		}
		return false, ""
	})
	return found
}

// TestTheLeaderGoes has the leader of three frontends paused, killed and stopped
// while clients of the others write and change the catalog. Every statement succeeds once.
// TestLoadsOutliveTheLeader in test/sim bounds how long they wait.
func TestTheLeaderGoes(t *testing.T) {
	effort.Needs(t, effort.Full)
	fes, _ := startFrontends(t, 3)
	setup := connect(t, fes[0].address())
	setup.run("CREATE DATABASE d")
	setup.run(`CREATE TABLE d.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "50")`)
	counted(t, fes, "0 0")
	var rows atomic.Int64
	for _, round := range []struct {
		name         string
		fail, repair func(f *frontend)
	}{
		{"paused", func(f *frontend) { f.signal(syscall.SIGSTOP) }, func(f *frontend) { f.signal(syscall.SIGCONT) }},
		{"killed", func(f *frontend) { f.kill() }, func(f *frontend) { f.start() }},
		{"stopped", func(f *frontend) { f.stop() }, func(f *frontend) { f.start() }},
	} {
		gone := leader(t, fes, nil)
		var stop atomic.Bool
		var slowest atomic.Int64
		var clients sync.WaitGroup
		end := func() {
			stop.Store(true)
			clients.Wait()
		}
		defer end() // if the test ends early: before their connections are closed
		for _, f := range fes {
			if f == gone {
				continue
			}
			ddl := connect(t, f.address())
			clients.Go(func() { // a repeat that was not known as one would find the database there, or gone
				for i := 0; !stop.Load(); i++ {
					for _, stmt := range []string{"CREATE", "DROP"} {
						if _, err := ddl.try(fmt.Sprintf("%s DATABASE %s_%s_%d", stmt, round.name, f.name, i)); err != nil {
							t.Errorf("%s: %s DATABASE: %s", round.name, stmt, err)
							return
						}
					}
				}
			})
			reader := connect(t, f.address())
			clients.Go(func() {
				for before := 0; !stop.Load(); {
					r, err := reader.try("SELECT COUNT(*) FROM d.t")
					if err != nil {
						t.Errorf("%s: a query: %s", round.name, err)
						return
					}
					now, err := strconv.Atoi(r[0][0])
					if err != nil || now < before {
						t.Errorf("%s: %d rows, %d before: %v", round.name, now, before, err)
						return
					}
					before = now
					time.Sleep(50 * time.Millisecond) // the others measure how long they wait
				}
			})
			for _, mode := range []string{"sync_mode", "async_mode"} {
				s := connect(t, f.address())
				s.run("SET group_commit = '" + mode + "'")
				clients.Go(func() {
					for !stop.Load() {
						begin := time.Now()
						if _, err := s.try(fmt.Sprintf("INSERT INTO d.t VALUES (%d)", rows.Add(1))); err != nil {
							t.Errorf("%s, %s: after %s: %s", round.name, mode, time.Since(begin), err)
							return
						}
						for took, now := int64(time.Since(begin)), slowest.Load(); took > now && !slowest.CompareAndSwap(now, took); now = slowest.Load() {
						}
					}
				})
			}
		}
		written := func(n int64) {
			from := rows.Load()
			inTime(t, time.Minute, "clients write", func() (bool, string) { return rows.Load() >= from+n, fmt.Sprint(rows.Load() - from) })
		}
		written(100)
		round.fail(gone)
		leader(t, fes, gone)
		written(100)
		end()
		t.Logf("%s: the slowest statement took %s", round.name, time.Duration(slowest.Load()).Round(time.Millisecond))
		round.repair(gone)
		want := fmt.Sprint(rows.Load(), rows.Load())
		counted(t, fes, want)
	}
}

// counted waits until all frontends show that many rows and ids.
func counted(t *testing.T, fes []*frontend, want string) {
	t.Helper()
	for _, f := range fes {
		s := connect(t, f.address())
		eventually(t, time.Minute, f.name+" shows each row once", func() (bool, string) {
			r, err := s.try("SELECT COUNT(*), COUNT(DISTINCT id) FROM d.t")
			if err != nil {
				return false, err.Error()
			}
			got := strings.Join(r[0], " ")
			return got == want, got + ", want " + want
		})
	}
}
