package cluster

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
)

// failedAfter is how long a client may send a row again and again until it is acknowledged.
const failedAfter = time.Minute

// load sends single rows by several clients, as INSERTs and as Stream Loads, until done is
// called.
type load struct {
	t      *testing.T
	db     *sql.DB
	http   string
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu sync.Mutex
	// next is the last id that was used; every attempt has one of its own. acked are the ids
	// that were acknowledged.
	next    int64
	acked   map[int64]bool
	longest time.Duration
	// refused are the errors that a server answered with, and not a broken connection. again
	// counts loads that were refused when they were repeated, too.
	refused []string
	again   int
	// back is the end of an outage that the test itself causes.
	back time.Time
}

// modes are those of group commit.
var modes = []string{"off_mode", "sync_mode", "async_mode"}

// refusal is a Stream Load's answer without success.
type refusal string

func (r refusal) Error() string { return string(r) }

// begin starts the load; the test ends it by done.
func begin(t *testing.T, db *sql.DB) *load {
	l := &load{t: t, db: db, http: httpAddress(t), next: rand.Int64N(1 << 62), acked: map[int64]bool{}}
	ctx, cancel := context.WithCancel(t.Context())
	l.cancel = cancel
	t.Cleanup(func() { cancel(); l.wg.Wait() })
	for _, mode := range modes {
		for _, send := range []func(context.Context, string, int64) error{l.insert, l.insert, l.streamLoad} {
			l.wg.Go(func() { l.client(ctx, mode, send) })
		}
	}
	return l
}

func (l *load) client(ctx context.Context, mode string, send func(ctx context.Context, mode string, id int64) error) {
	for ctx.Err() == nil {
		start, refusals := time.Now(), 0
		for {
			l.mu.Lock()
			l.next++
			id := l.next
			l.mu.Unlock()
			err := send(ctx, mode, id)
			took := time.Since(start)
			if err == nil {
				l.mu.Lock()
				l.acked[id] = true
				l.longest = max(l.longest, took)
				l.mu.Unlock()
				break
			}
			if ctx.Err() != nil {
				return
			}
			if answered := new(mysql.MySQLError); errors.As(err, &answered) || errors.As(err, new(refusal)) {
				l.mu.Lock()
				if refusals++; refusals == 2 {
					l.again++
				}
				l.refused = append(l.refused, fmt.Sprintf("%s %s: %s", time.Now().Format(time.TimeOnly), mode, err))
				l.mu.Unlock()
			}
			l.mu.Lock()
			late := min(took, time.Since(l.back)) > failedAfter
			l.mu.Unlock()
			if late {
				l.t.Errorf("a load in %s failed for %s: %s", mode, took.Round(time.Second), err)
				return
			}
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// downUntil has failedAfter count from the given time at the earliest.
func (l *load) downUntil(back time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.back = back
}

// insert sends one row on a connection that may be new.
func (l *load) insert(ctx context.Context, mode string, id int64) error {
	return execIn(ctx, l.db, mode, fmt.Sprintf("INSERT INTO d.t VALUES (%d)", id))
}

// execIn runs a statement in a mode. A connection from the pool still has the mode of its last user.
func execIn(ctx context.Context, db *sql.DB, mode, stmt string) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.ExecContext(ctx, "SET group_commit = "+mode); err != nil {
		return err
	}
	_, err = conn.ExecContext(ctx, stmt)
	return err
}

// streamLoad sends one row to the frontends, the only nodes that this client reaches.
func (l *load) streamLoad(ctx context.Context, mode string, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, l.http+"/api/d/t/_stream_load", strings.NewReader(fmt.Sprint(id)))
	if err != nil {
		return err
	}
	req.Header.Set("group_commit", mode)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	var answer struct{ Status string }
	if err := json.Unmarshal(text, &answer); err != nil || answer.Status != "Success" {
		return refusal(res.Status + ": " + string(text))
	}
	return nil
}

// goesOn waits until rows are acknowledged that were sent after the call.
func (l *load) goesOn() {
	l.t.Helper()
	count := func() int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.acked)
	}
	before := count()
	until(l.t, "no load is acknowledged", func(context.Context) error {
		if n := count() - before; n < 20 {
			return fmt.Errorf("%d since the last step", n)
		}
		return nil
	})
}

// done ends the load and checks the rows.
func (l *load) done() {
	l.t.Helper()
	l.goesOn()
	l.cancel()
	l.wg.Wait()
	l.t.Logf("%d rows acknowledged, the slowest after %s, %d loads refused:\n%s", len(l.acked), l.longest.Round(10*time.Millisecond), len(l.refused), strings.Join(l.refused, "\n"))
	l.check()
}

// check wants each row that is acknowledged by now once, and no other one twice.
func (l *load) check() {
	l.t.Helper()
	l.mu.Lock()
	acked := maps.Clone(l.acked)
	l.mu.Unlock()
	until(l.t, "rows are not as they should be", func(ctx context.Context) error {
		found, err := rows(ctx, l.db, "SELECT id, COUNT(*) AS n FROM d.t GROUP BY id")
		if err != nil {
			return err
		}
		there := map[string]string{}
		for _, r := range found {
			if r["n"] != "1" {
				l.t.Fatalf("row %s is there %s times", r["id"], r["n"])
			}
			there[r["id"]] = r["n"]
		}
		missing := 0
		for id := range acked {
			if there[fmt.Sprint(id)] == "" {
				missing++
			}
		}
		if missing > 0 {
			return fmt.Errorf("%d of %d acknowledged rows are missing", missing, len(acked))
		}
		return nil
	})
}

// planned is done after something that operators do every day: no load fails whose client
// repeats it once.
func (l *load) planned() {
	l.t.Helper()
	l.done()
	if l.again > 0 {
		l.t.Errorf("%d loads were refused again", l.again)
	}
}
