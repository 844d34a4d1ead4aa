package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// createAging makes a table whose late rows expire within seconds, and a view whose history keeps them.
// The table stays far below its bound in bytes.
var createAging = []string{
	"CREATE TABLE " + database + `.aging (day DATE NOT NULL, id BIGINT NOT NULL) DUPLICATE KEY(day)
		AUTO PARTITION BY RANGE (date_trunc(day, 'day')) () DISTRIBUTED BY HASH(id) BUCKETS 1
		PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "300", "ttl" = "3d", "partition.retention_bytes" = "64M")`,
	"CREATE MATERIALIZED VIEW " + database + `.aged PROPERTIES ("ttl" = "forever") AS
		SELECT day, id, count(*) AS n FROM ` + database + ".aging GROUP BY day, id",
}

// arrivesExpired says whether a row is older than the ttl when it is sent.
func arrivesExpired(id int64) bool { return id%8 == 0 }

// loadAging sends rows of today, of yesterday and of an expired day.
func (w *workload) loadAging(ctx context.Context, db *sql.DB, r *rand.Rand, id int64) {
	defer db.Close()
	db.SetMaxIdleConns(0) // any FE each time
	pace := time.NewTicker(250 * time.Millisecond)
	defer pace.Stop()
	for ; ctx.Err() == nil; <-pace.C {
		id++
		e, start := &entry{mode: "aging", first: id, rows: 1}, time.Now()
		age := r.IntN(2)
		if arrivesExpired(id) {
			age = 10
		}
		w.aging.add(e)
		err := once(context.WithoutCancel(ctx), db, "SET group_commit = "+[]string{"async_mode", "sync_mode", "off_mode"}[r.IntN(3)],
			fmt.Sprintf("INSERT INTO aging VALUES ('%s', %d)", start.UTC().AddDate(0, 0, -age).Format(time.DateOnly), id))
		w.aging.done(e, 0, err)
		w.done(&entry{mode: "aging"}, time.Since(start), err)
	}
}

// checkAging is an error unless the view counts each row once, its history has the expired rows, and the table all others.
func (c *cluster) checkAging(ctx context.Context, w *workload) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	inView, errView := countedIDs(ctx, db, "SELECT id, n FROM aged")
	inTable, errTable := countedIDs(ctx, db, "SELECT id, 1 AS n FROM aging")
	inHistory, errHistory := countedIDs(ctx, db, "SELECT id, 1 AS n FROM aged$history")
	if err := errors.Join(errView, errTable, errHistory); err != nil {
		return err
	}
	switch {
	case slices.ContainsFunc(inHistory, func(id int64) bool { return !arrivesExpired(id) }):
		return final{errors.New("rows of aging have expired too early")}
	case len(inHistory) == 0 || slices.ContainsFunc(inTable, arrivesExpired):
		return errors.New("the expired rows of aging have not moved to the history")
	}
	return errors.Join(w.aging.verdict("aged", inView), w.aging.verdict("aging and aged$history", slices.Concat(inTable, inHistory)))
}

// countedIDs has each id of a result n times.
func countedIDs(ctx context.Context, db *sql.DB, statement string) (ids []int64, _ error) {
	rows, err := query(ctx, db, statement)
	for _, row := range rows {
		id, errID := strconv.ParseInt(row["id"], 10, 64)
		n, errCount := strconv.Atoi(row["n"])
		ids, err = append(ids, slices.Repeat([]int64{id}, n)...), errors.Join(err, errID, errCount)
	}
	return ids, err
}
