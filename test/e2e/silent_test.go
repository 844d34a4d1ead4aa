package e2e

import (
	"context"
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

// TestSilentBackend stops the backend that takes a table's groups as by SIGSTOP, while
// new clients come all the time. Their rows go to another backend, and who has sent it
// some waits for it, or is answered that their outcome is unknown. It logs how long nobody was
// answered.
func TestSilentBackend(t *testing.T) {
	effort.Needs(t, effort.Full)
	t.Parallel()
	c := startCluster(t, 3)
	s := connect(t, c.address(""))
	s.run("CREATE DATABASE d")
	s.run(`CREATE TABLE d.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1
		PROPERTIES ("replication_num" = "3", "group_commit_mode" = "async_mode", "group_commit_interval_ms" = "200")`)
	db, err := client.Open(c.address("d"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var answered answers
	var sent atomic.Int64
	var stop atomic.Bool
	var clients sync.WaitGroup
	insert := func(id int64) { // opens a connection if none is idle
		clients.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), statementTime)
			defer cancel()
			_, err := db.ExecContext(ctx, fmt.Sprintf("INSERT INTO t VALUES (%d)", id))
			switch {
			case err == nil:
				answered.add(id)
			case !strings.Contains(err.Error(), "the outcome of the request is unknown"):
				t.Errorf("INSERT: %s", err)
			}
		})
	}
	clients.Go(func() {
		for !stop.Load() {
			insert(sent.Add(1))
			time.Sleep(20 * time.Millisecond) // until the next client comes
		}
	})
	end := func() {
		stop.Store(true)
		clients.Wait()
	}
	defer end()
	newcomers := func() { // are answered, and not only those who wait already
		from := sent.Load()
		inTime(t, time.Minute, "clients write", func() (bool, string) {
			n := len(slices.DeleteFunc(answered.rows(), func(id int64) bool { return id <= from }))
			return n >= 50, fmt.Sprint(n)
		})
	}
	newcomers()
	var taker *backend
	inTime(t, time.Minute, "a backend has a group", func() (bool, string) {
		for _, b := range c.be {
			if len(walFiles(t, filepath.Join(b.root, "wal"))) > 0 {
				taker = b
			}
		}
		return taker != nil, ""
	})
	answered.pause()
	taker.signal(syscall.SIGSTOP)
	newcomers()
	t.Logf("nobody was answered for %s", answered.pause().Round(time.Millisecond))
	taker.signal(syscall.SIGCONT)
	end()
	eventually(t, time.Minute, "each acknowledged row is there, and none twice", func() (bool, string) {
		there := map[string]int{}
		for _, id := range s.columnOf("SELECT id FROM d.t", "id") {
			if there[id]++; there[id] > 1 {
				t.Fatalf("row %s is there twice", id)
			}
		}
		lacks := slices.DeleteFunc(answered.rows(), func(id int64) bool { return there[strconv.FormatInt(id, 10)] == 1 })
		return len(lacks) == 0, fmt.Sprint(lacks)
	})
}

// answers are the rows that were acknowledged. It is safe for concurrent use.
type answers struct {
	mu   sync.Mutex
	ids  []int64
	last time.Time
	// most is the longest time between two of them.
	most time.Duration
}

func (a *answers) add(id int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if len(a.ids) > 0 {
		a.most = max(a.most, now.Sub(a.last))
	}
	a.ids, a.last = append(a.ids, id), now
}

func (a *answers) rows() []int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.ids)
}

// pause is the longest one since the last call.
func (a *answers) pause() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	most := a.most
	a.most = 0
	return most
}
