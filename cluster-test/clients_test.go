package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
)

const (
	// statementTime is how long a client waits for one answer.
	statementTime = 60 * time.Second
	// idsPerClient keeps the ids of the clients apart.
	idsPerClient = 100_000_000
	// maxLoads bounds the loads of one client.
	maxLoads = 100_000
)

// sender sends one load and returns nil if it was acknowledged.
type sender interface {
	send(ctx context.Context, e *entry) error
	close()
}

// group is some clients that work alike.
type group struct {
	mode    string
	clients int
	// pause is the time between the starts of a client's loads.
	pause time.Duration
	make  func(*cluster) sender
}

// groups are all clients that load the common table: 34 of them.
var groups = []group{
	{"insert async", 8, 50 * time.Millisecond, inserts(inserter{mode: "async_mode"})},
	{"insert prepared", 4, 50 * time.Millisecond, inserts(inserter{mode: "async_mode", prepared: true})},
	{"insert sync", 6, 50 * time.Millisecond, inserts(inserter{mode: "sync_mode"})},
	{"insert off", 2, 250 * time.Millisecond, inserts(inserter{mode: "off_mode"})},
	{"insert label", 2, 250 * time.Millisecond, inserts(inserter{mode: "off_mode", labels: true})},
	{"stream async", 5, 50 * time.Millisecond, streams(streamer{group: "async_mode"})},
	{"stream sync", 3, 50 * time.Millisecond, streams(streamer{group: "sync_mode"})},
	{"stream label", 2, 250 * time.Millisecond, streams(streamer{group: "off_mode", labels: true})},
	{"stream 2 phases", 2, 250 * time.Millisecond, streams(streamer{group: "off_mode", labels: true, phases: true})},
}

// workload is clients that load until they are told to stop.
type workload struct {
	*ledger
	stop context.CancelFunc
	wg   sync.WaitGroup
	// checked is the number of registers whose history was checked.
	checked atomic.Int64
	cells   cells
	// good and bad are the rows of the contract's clients.
	good, bad *ledger
	// aging has the rows of the table with a ttl, and direct those of direct writes.
	aging, direct *ledger
}

func startWorkload(tb testing.TB, c *cluster, seed uint64) *workload {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	tb.Cleanup(cancel)
	w := &workload{ledger: newLedger(), good: newLedger(), bad: newLedger(), aging: newLedger(), direct: newLedger(), stop: cancel, cells: cells{bounds: map[cell]bounds{}}}
	number := 0
	next := func() (r *rand.Rand, first int64) {
		number++
		return rand.New(rand.NewPCG(seed, uint64(number))), int64(number) * idsPerClient
	}
	for _, g := range groups {
		for range g.clients {
			r, first := next()
			w.wg.Go(func() { w.client(ctx, g, g.make(c), r, first) })
		}
	}
	for _, p := range directProtocols {
		r, first := next()
		w.wg.Go(func() { w.loadDirect(ctx, c, p, r, first) })
	}
	for i := range 2 {
		r, first := next()
		t := &tables{workload: w, db: c.open(anyFE, database, nil), name: fmt.Sprintf("own_%d", i), r: r, next: first}
		t.db.SetMaxIdleConns(0) // any FE each time
		w.wg.Go(func() { t.run(ctx) })
	}
	r, _ := next()
	w.wg.Go(func() { w.registers(ctx, c, r) })
	for _, step := range []func(*keyClient, context.Context){(*keyClient).upsert, (*keyClient).count, (*keyClient).transfer} {
		for range 2 {
			r, first := next()
			k := &keyClient{workload: w, db: c.open(anyFE, database, nil), r: r, next: first}
			w.wg.Go(func() { k.run(ctx, step) })
		}
	}
	for i := range 4 {
		r, first := next()
		k := &contractClient{workload: w, db: c.open(anyFE, database, nil), r: r}
		if i%2 == 1 {
			k.stream = &streamer{http: c.http()}
		}
		w.wg.Go(func() { k.run(ctx, first) })
	}
	ages, first := next()
	w.wg.Go(func() { w.loadAging(ctx, c.open(anyFE, database, nil), ages, first) })
	newest := &atomic.Int64{}
	for _, fe := range c.fes {
		w.wg.Go(func() { w.watch(ctx, c, fe.name, newest) })
	}
	return w
}

// client sends one load after the other.
func (w *workload) client(ctx context.Context, g group, s sender, r *rand.Rand, id int64) {
	defer s.close()
	pace := time.NewTicker(g.pause)
	defer pace.Stop()
	for range maxLoads {
		select {
		case <-pace.C:
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		e := &entry{mode: g.mode, first: id, rows: 1 + r.IntN(3)}
		id += int64(e.rows)
		w.add(e)
		start := time.Now()
		// A client that is told to stop still waits for its answer.
		err := s.send(context.WithoutCancel(ctx), e)
		w.done(e, time.Since(start), err)
	}
}

// wait waits for the clients' last answers.
func (w *workload) wait(tb testing.TB) {
	tb.Helper()
	done := make(chan struct{})
	go func() {
		w.wg.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(2 * statementTime):
		tb.Fatal("a client hangs")
	}
}

// note is the second column of the row with the id.
func note(id int64) string { return fmt.Sprintf("note %d", id) }

// inserter sends INSERTs over one connection. After an error it continues with any FE.
type inserter struct {
	mode string
	// prepared statements are prepared once for each number of rows.
	prepared bool
	// labels gives each load a label and repeats it until its fate is known.
	labels bool

	db         *sql.DB
	conn       *sql.Conn
	statements map[int]*sql.Stmt
}

func inserts(in inserter) func(*cluster) sender {
	return func(c *cluster) sender {
		in := in
		in.db = c.open(anyFE, database, map[string]string{"group_commit": "'" + in.mode + "'"})
		return &in
	}
}

func (in *inserter) send(ctx context.Context, e *entry) error {
	ctx, cancel := context.WithTimeout(ctx, statementTime)
	defer cancel()
	if !in.labels {
		return in.once(ctx, e, "")
	}
	label := fmt.Sprintf("chaos_%d", e.first)
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		err := in.once(ctx, e, " WITH LABEL "+label)
		if err == nil || strings.Contains(err.Error(), "has already been used") && (strings.Contains(err.Error(), "status [VISIBLE]") || in.stored(ctx, label)) {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", errUndecided, err)
		}
	}
}

// once sends one statement.
func (in *inserter) once(ctx context.Context, e *entry, label string) error {
	if in.conn == nil {
		var err error
		if in.conn, err = in.db.Conn(ctx); err != nil {
			return refusal{fmt.Errorf("connect: %w", err)}
		}
		in.statements = map[int]*sql.Stmt{}
	}
	err := in.execute(ctx, e, label)
	if err != nil {
		in.conn.Close()
		in.conn = nil
	}
	if said, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return answered(err, said.Message)
	}
	return err
}

func (in *inserter) execute(ctx context.Context, e *entry, label string) error {
	rows := make([]string, e.rows)
	var args []any
	for i := range rows {
		id := e.first + int64(i)
		if in.prepared {
			rows[i], args = "(?, ?)", append(args, id, note(id))
		} else {
			rows[i] = fmt.Sprintf("(%d, '%s')", id, note(id))
		}
	}
	text := "INSERT INTO " + table + label + " (id, note) VALUES " + strings.Join(rows, ", ")
	if !in.prepared {
		_, err := in.conn.ExecContext(ctx, text)
		return err
	}
	stmt := in.statements[e.rows]
	if stmt == nil {
		var err error
		if stmt, err = in.conn.PrepareContext(ctx, text); err != nil {
			return refusal{fmt.Errorf("prepare: %w", err)}
		}
		in.statements[e.rows] = stmt
	}
	_, err := stmt.ExecContext(ctx, args...)
	return err
}

// stored reports whether the load with the label will be visible.
func (in *inserter) stored(ctx context.Context, label string) bool {
	rows, err := query(ctx, in.db, "SHOW TRANSACTION FROM "+database+" WHERE label = '"+label+"'")
	return err == nil && len(rows) == 1 && (rows[0]["TransactionStatus"] == "VISIBLE" || rows[0]["TransactionStatus"] == "COMMITTED")
}

func (in *inserter) close() {
	if in.conn != nil {
		in.conn.Close()
	}
	in.db.Close()
}
