package e2e

import (
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// patient is a client with one connection that repeats a failed statement once, at the next
// frontend that takes it.
type patient struct {
	fes  []*frontend
	at   int
	mode string
	db   *sql.DB
	*session
	// slowest is the longest time until a statement succeeded.
	slowest *atomic.Int64
}

func (p *patient) do(stmt string) (rows [][]string, err error) {
	begin := time.Now()
	for range 2 {
		if err = p.connected(); err != nil {
			return nil, err
		}
		if rows, err = p.try(stmt); err == nil {
			for took, now := int64(time.Since(begin)), p.slowest.Load(); took > now && !p.slowest.CompareAndSwap(now, took); now = p.slowest.Load() {
			}
			return rows, nil
		}
		p.close()
		p.at++
	}
	return nil, err
}

// connected makes sure that there is a connection, to whichever frontend takes it.
func (p *patient) connected() (err error) {
	if p.session != nil {
		return nil
	}
	for range p.fes {
		a := p.fes[p.at%len(p.fes)].address()
		a.Params = map[string]string{"group_commit": "'" + p.mode + "'"}
		db, conn, failed := dial(a)
		if failed == nil {
			p.db, p.session = db, &session{conn: conn}
			return nil
		}
		err = failed
		p.at++
	}
	return fmt.Errorf("no frontend takes a connection: %w", err)
}

func (p *patient) close() {
	if p.session != nil {
		p.conn.Close()
		p.db.Close()
		p.session = nil
	}
}

// TestRollingRestart restarts three backends and three frontends one after the other, as
// docs/operations.md says for an upgrade. Clients that repeat a failed statement once see no
// error, and no row is lost or doubled.
func TestRollingRestart(t *testing.T) {
	effort.Needs(t, effort.Full)
	fes, be := startFrontends(t, 3)
	bes, base := []*backend{be}, t.TempDir()
	for i := range 2 {
		bes = append(bes, startBackend(t, base, "be"+strconv.Itoa(i+2), fes[0].rpc))
	}
	setup := connect(t, fes[0].address())
	setup.run("CREATE DATABASE d")
	setup.run(`CREATE TABLE d.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 4 PROPERTIES ("group_commit_interval_ms" = "50", "replication_num" = "3")`)
	counted(t, fes, "0 0")
	// Clients run at full speed while a node stops, and pause while the test waits for its return.
	var stop, waiting atomic.Bool
	var rows, slowest atomic.Int64
	var clients sync.WaitGroup
	end := func() {
		stop.Store(true)
		clients.Wait()
	}
	defer end()
	work := func(at int, mode string, next func() string) {
		p := &patient{fes: fes, at: at, mode: mode, slowest: &slowest}
		clients.Go(func() {
			defer p.close()
			for !stop.Load() {
				if waiting.Load() {
					time.Sleep(clientPause)
				}
				stmt := next()
				if _, err := p.do(stmt); err != nil {
					t.Errorf("%s in %s, twice: %s", stmt, mode, err)
					return
				}
			}
		})
	}
	for at := range fes {
		for _, mode := range []string{"sync_mode", "async_mode"} {
			work(at, mode, func() string { return fmt.Sprintf("INSERT INTO d.t VALUES (%d)", rows.Add(1)) })
		}
		work(at, "off_mode", func() string { return "SELECT COUNT(*) FROM d.t" })
	}
	restart := func(p *process) {
		slowest.Store(0)
		p.stop()
		waiting.Store(true)
		p.start()
		s := connect(t, fes[0].address())
		eventually(t, repairTime, "the cluster is healthy", func() (bool, string) {
			left, err := s.try(`ADMIN SHOW REPLICA STATUS FROM d.t WHERE STATUS != "OK"`)
			alive := strings.Join(append(s.columnOf("SHOW BACKENDS", "Alive"), s.columnOf("SHOW FRONTENDS", "Alive")...), " ")
			return err == nil && len(left) == 0 && alive == "true true true true true true", fmt.Sprint(left, alive, err)
		})
		waiting.Store(false)
		from := rows.Load()
		inTime(t, time.Minute, "clients write", func() (bool, string) { return rows.Load() >= from+50, fmt.Sprint(rows.Load() - from) })
		t.Logf("%s: the slowest statement took %s", p.name, time.Duration(slowest.Load()).Round(time.Millisecond))
	}
	for _, b := range bes {
		restart(b.process)
	}
	last := leader(t, fes, nil)
	for _, f := range fes {
		if f != last {
			restart(f.process)
		}
	}
	restart(last.process)
	end()
	counted(t, fes, fmt.Sprint(rows.Load(), rows.Load()))
}
