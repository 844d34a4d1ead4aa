package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"time"
)

const (
	createContract = "CREATE TABLE " + database + `.contract (id BIGINT NOT NULL, note VARCHAR(64) NOT NULL) DUPLICATE KEY(id)
		DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "auto", "bad_rows_table" = "true")`
	// tryTime is short, so that a retry overtakes a try that a paused node still holds.
	tryTime = 3 * time.Second
)

// contractClient relies on docs/contract.md: it repeats a load with its token until it has read
// its row back, and every third one once more. Every fourth has a bad row with the same id.
type contractClient struct {
	*workload
	db *sql.DB
	// stream is nil for a client of INSERTs.
	stream *streamer
	r      *rand.Rand
}

func (k *contractClient) run(ctx context.Context, id int64) {
	defer k.db.Close()
	k.db.SetMaxIdleConns(0) // any FE each time
	pace := time.NewTicker(400 * time.Millisecond)
	defer pace.Stop()
	for ; ctx.Err() == nil; <-pace.C {
		id++
		good, bad, start := &entry{mode: "contract", first: id, rows: 1}, &entry{mode: "bad row", first: id}, time.Now()
		if id%4 == 0 {
			bad.rows = 1
		}
		k.good.add(good)
		k.bad.add(bad)
		err := k.deliver(context.WithoutCancel(ctx), id, bad.rows > 0)
		if err == nil && id%3 == 0 {
			_ = k.deliver(context.WithoutCancel(ctx), id, bad.rows > 0) // the load counts as acknowledged anyway
		}
		k.good.done(good, 0, err)
		k.bad.done(bad, 0, err)
		k.done(&entry{mode: "contract"}, time.Since(start), err)
	}
}

// deliver never returns a refusal: an earlier try may have been stored.
func (k *contractClient) deliver(ctx context.Context, id int64, bad bool) error {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(statementTime / 2); ; <-tick.C {
		n, err := k.try(ctx, id, bad)
		if err == nil && n != 1 {
			k.report(fmt.Sprintf("a client read its own row %d %d times", id, n))
		}
		if err == nil {
			return nil
		}
		if time.Now().After(end) {
			return errors.New(err.Error())
		}
	}
}

// try sends a load, and returns how often its row is there then.
func (k *contractClient) try(ctx context.Context, id int64, bad bool) (n int, err error) {
	ctx, cancel := context.WithTimeout(ctx, tryTime)
	defer cancel()
	conn, err := k.db.Conn(ctx)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	mode := []string{"async_mode", "async_mode", "sync_mode", "off_mode"}[k.r.IntN(4)]
	values, body := fmt.Sprintf("(%d, 'good')", id), fmt.Sprintf("%d\tgood\n", id)
	if bad {
		values, body = values+fmt.Sprintf(", (%d, NULL)", id), body+fmt.Sprintf("%d\t\\N\n", id)
	}
	statements := []string{fmt.Sprintf("SET group_commit = %s, read_own_writes = strict, group_commit_token = '%d'", mode, id), "INSERT INTO contract VALUES " + values}
	if k.stream != nil {
		m, err := k.stream.put(ctx, "contract/_stream_load", []byte(body), map[string]string{"group_commit": mode, "group_commit_token": fmt.Sprint(id)})
		if err != nil {
			return 0, err
		}
		statements = []string{fmt.Sprintf("SET read_after_txn = '%d'", m.TxnID)}
	}
	for _, s := range statements {
		if _, err := conn.ExecContext(ctx, s); err != nil {
			return 0, err
		}
	}
	err = conn.QueryRowContext(ctx, fmt.Sprintf("SELECT COUNT(*) FROM contract WHERE id = %d", id)).Scan(&n)
	return n, err
}

var digits = regexp.MustCompile(`[0-9]+`)

// checkContract is an error unless each good and each bad row is in its table once.
func (c *cluster) checkContract(ctx context.Context, w *workload) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	for _, t := range []struct {
		name, column string
		sent         *ledger
	}{{"contract", "id", w.good}, {"contract$rejected", "line", w.bad}} {
		rows, err := query(ctx, db, "SELECT "+t.column+" AS x FROM "+t.name)
		if err != nil {
			return err
		}
		found := make([]int64, len(rows))
		for i, row := range rows {
			if found[i], err = strconv.ParseInt(digits.FindString(row["x"]), 10, 64); err != nil {
				return err
			}
		}
		if len(found) == 0 {
			return fmt.Errorf("%s has no rows", t.name)
		}
		if err := t.sent.verdict(t.name, found); err != nil {
			return err
		}
	}
	return nil
}
