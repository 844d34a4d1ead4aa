package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"
)

// keyTables are the UNIQUE KEY tables. All but the first start with the keys 0 to hotKeys-1.
var keyTables = []string{"upserts", "counters", "debits", "credits"}

const hotKeys = 3

func createKeyTables() (statements []string) {
	for i, name := range keyTables {
		name = database + "." + name
		statements = append(statements, "CREATE TABLE "+name+` (k BIGINT NOT NULL, n BIGINT NOT NULL) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2
			PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "300", "store_row_column" = "true")`)
		if i > 0 {
			statements = append(statements, "INSERT INTO "+name+" VALUES (0, 0), (1, 0), (2, 0)")
		}
	}
	return statements
}

// cell is the column n of a row.
type cell struct {
	table string
	key   int64
}

// bounds are what a cell may hold: the increments that were acknowledged, and those that
// were sent and not refused.
type bounds struct{ least, most int64 }

// cells are the bounds of all cells. It is safe for concurrent use.
type cells struct {
	mu     sync.Mutex
	bounds map[cell]bounds
}

func (c *cells) add(at cell, least, most int64) bounds {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.bounds[at]
	c.bounds[at] = bounds{b.least + least, b.most + most}
	return c.bounds[at]
}

// increment keeps the books of send, which adds 1 to a cell.
func (c *cells) increment(at cell, send func() error) error {
	c.add(at, 0, 1)
	err := send()
	if err == nil {
		c.add(at, 1, 0)
	} else if !inDoubt(err) {
		c.add(at, 0, -1)
	}
	return err
}

func inDoubt(err error) bool {
	_, refused := errors.AsType[refusal](err)
	return err != nil && !refused
}

// check compares the rows of all tables with their bounds.
func (c *cells) check(found map[cell]int64) (wrong []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for at, b := range c.bounds {
		if n := found[at]; n < b.least || n > b.most {
			wrong = append(wrong, fmt.Sprintf("%v is %d, not %d to %d", at, n, b.least, b.most))
		}
	}
	for k := range int64(hotKeys) {
		if d, c := found[cell{"debits", k}], found[cell{"credits", k}]; d+c != 0 {
			wrong = append(wrong, fmt.Sprintf("key %d has the debit %d and the credit %d", k, d, c))
		}
	}
	return wrong
}

// keyClient changes and reads rows by key, at any FE each time.
type keyClient struct {
	*workload
	db *sql.DB
	r  *rand.Rand
	// next is the key of its next upsert.
	next int64
}

func (k *keyClient) run(ctx context.Context, step func(*keyClient, context.Context)) {
	defer k.db.Close()
	k.db.SetMaxIdleConns(0)
	pace := time.NewTicker(300 * time.Millisecond)
	defer pace.Stop()
	for ; ctx.Err() == nil; <-pace.C {
		step(k, context.WithoutCancel(ctx))
	}
}

// increment sends statements that add 1 to a cell.
func (k *keyClient) increment(ctx context.Context, mode string, at cell, statements ...string) error {
	e, start := &entry{mode: mode}, time.Now()
	k.add(e)
	err := k.cells.increment(at, func() error { return once(ctx, k.db, statements...) })
	k.done(e, time.Since(start), err)
	return err
}

func update(at cell, by int) string {
	return fmt.Sprintf("UPDATE %s SET n = n + %d WHERE k = %d", at.table, by, at.key)
}

// upsert sets a key to 1 that the upsert before it set to 0, so any two that change places
// leave a trace. An UPDATE must find that row, even in a WAL.
func (k *keyClient) upsert(ctx context.Context) {
	at := cell{"upserts", k.next}
	k.next++
	mode := []string{"async_mode", "async_mode", "sync_mode", "off_mode"}[k.r.IntN(4)]
	switch err := k.increment(ctx, "upsert", at, "SET group_commit = "+mode, fmt.Sprintf("INSERT INTO upserts VALUES (%d, 1), (%d, 0)", at.key, k.next)); {
	case inDoubt(err):
		k.next++ // its 0 may arrive at any time
	case err == nil && k.r.IntN(4) == 0 && k.increment(ctx, "update", at, update(at, 1)) == nil:
		k.read(ctx, at)
	}
}

func (k *keyClient) count(ctx context.Context) {
	at := cell{"counters", k.r.Int64N(hotKeys)}
	_ = k.increment(ctx, "update", at, update(at, 1))
	k.read(ctx, at)
}

func (k *keyClient) transfer(ctx context.Context) {
	at := cell{"credits", k.r.Int64N(hotKeys)}
	_ = k.increment(ctx, "transfer", at, "BEGIN", update(cell{"debits", at.key}, -1), update(at, 1), "COMMIT")
	if sum, err := k.number(ctx, "balance", "SELECT SUM(n) FROM (SELECT n FROM debits UNION ALL SELECT n FROM credits) x"); err == nil && sum != 0 {
		k.report(fmt.Sprintf("debits and credits add up to %d", sum))
	}
}

// read checks a cell whose acknowledged changes are all visible.
func (k *keyClient) read(ctx context.Context, at cell) {
	least := k.cells.add(at, 0, 0).least
	n, err := k.number(ctx, "point read", fmt.Sprintf("SELECT n FROM %s WHERE k = %d", at.table, at.key))
	if most := k.cells.add(at, 0, 0).most; errors.Is(err, sql.ErrNoRows) || err == nil && (n < least || n > most) {
		k.report(fmt.Sprintf("%v was read as %d, not %d to %d (%v)", at, n, least, most, err))
	}
}

func (k *keyClient) number(ctx context.Context, mode, query string) (n int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTime)
	defer cancel()
	start := time.Now()
	err = k.db.QueryRowContext(ctx, query).Scan(&n)
	k.done(&entry{mode: mode}, time.Since(start), err)
	return n, err
}

// checkKeys is an error unless each table can still be changed, and holds what it must.
func (c *cluster) checkKeys(ctx context.Context, w *workload) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	found := map[cell]int64{}
	for _, name := range keyTables {
		if err := once(ctx, db, update(cell{name, 0}, 0)); err != nil {
			return err
		}
		rows, err := query(ctx, db, "SELECT k, n FROM "+name)
		if err != nil {
			return err
		}
		for _, row := range rows {
			at, n := cell{table: name}, int64(0)
			if _, err := fmt.Sscan(row["k"]+" "+row["n"], &at.key, &n); err != nil {
				return err
			}
			if _, twice := found[at]; twice {
				c.tb.Errorf("%v is there twice", at)
			}
			found[at] = n
		}
	}
	wrong := w.cells.check(found)
	for _, mode := range []string{"upsert", "update", "transfer", "balance", "point read"} {
		if w.acked()[mode] == 0 {
			wrong = append(wrong, "no "+mode+" has succeeded")
		}
	}
	if len(wrong) > 0 {
		return errors.New(firstOf(wrong))
	}
	return nil
}

func TestCells(t *testing.T) {
	c, at := &cells{bounds: map[cell]bounds{}}, cell{"credits", 1}
	for _, err := range []error{nil, refusal{errUndecided}, errUndecided} {
		_ = c.increment(at, func() error { return err })
	}
	for rows, ok := range map[[2]int64]bool{{0, 0}: false, {1, -1}: true, {2, -2}: true, {3, -3}: false, {2, -1}: false} {
		if wrong := c.check(map[cell]int64{at: rows[0], {"debits", 1}: rows[1]}); (wrong == nil) != ok {
			t.Errorf("credit and debit %v: %q", rows, wrong)
		}
	}
}
