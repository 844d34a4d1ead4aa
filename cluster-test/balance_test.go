package clustertest

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// movedTable has one replica of each tablet, so a move leaves a load nothing to spare.
	movedTable = "moved"
	movedRows  = 100
)

// balance makes a table while a backend is stopped. Once that is back it gets its share, while
// long loads in one phase and in two keep overlapping the moves.
func (c *cluster) balance(ctx context.Context, n, _ *node) (undo, error) {
	if err := c.awaitRedundancy(ctx); err != nil {
		return nil, err
	}
	start, err := c.stop(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	db := c.open(anyFE, database, nil)
	if err := inTime(ctx, recoverTime, func(ctx context.Context) error { return createWithout(ctx, db, n) }); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	var loads sync.WaitGroup
	errs := make([]error, 2*len(c.bes))
	var over atomic.Bool
	var stored atomic.Int64
	for i := range errs {
		s := &streamer{http: c.http(), backend: c.bes[i/2].name, phases: i%2 == 1, lasts: 2*time.Second + time.Duration(i)*300*time.Millisecond}
		loads.Go(func() {
			defer s.close()
			for s.backend != n.name && errs[i] == nil && !over.Load() {
				errs[i] = s.loadMoved(ctx)
				stored.Add(movedRows)
			}
		})
	}
	return func(ctx context.Context) error {
		defer db.Close()
		defer over.Store(true)
		if err := start(ctx); err != nil {
			return err
		}
		err := inTime(ctx, recoverTime, func(ctx context.Context) error { return hasShare(ctx, db) })
		over.Store(true)
		loads.Wait()
		if i := slices.IndexFunc(errs, func(err error) bool { return err != nil && strings.Contains(err.Error(), "replica") }); i >= 0 {
			return errs[i]
		}
		if err := cmp.Or(append(errs, err)...); err != nil { // such as an election on a busy machine
			return lateness{err}
		}
		return until(ctx, recoverTime, func(ctx context.Context) error { return countAndDrop(ctx, db, stored.Load()) })
	}, nil
}

// createWithout creates movedTable once a backend gets none of its replicas.
func createWithout(ctx context.Context, db *sql.DB, n *node) error {
	rows, err := query(ctx, db, "SHOW BACKENDS")
	for _, b := range rows {
		if b["Host"] == n.name && b["Alive"] == "true" {
			err = fmt.Errorf("%s still counts as alive", n.name)
		}
	}
	if err == nil {
		_, err = db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS "+movedTable+` (id BIGINT NOT NULL) DISTRIBUTED BY HASH(id) BUCKETS 24 PROPERTIES ("replication_num" = "1")`)
	}
	return err
}

// loadMoved sends one load to a backend that has no fault.
func (s *streamer) loadMoved(ctx context.Context) error {
	var body []byte
	for id := range movedRows {
		body = fmt.Appendln(body, id)
	}
	m, err := s.put(ctx, movedTable+"/_stream_load", body, map[string]string{"two_phase_commit": fmt.Sprint(s.phases)})
	if err == nil && s.phases {
		time.Sleep(s.lasts)
		_, err = s.put(ctx, "_stream_load_2pc", nil, map[string]string{"txn_id": fmt.Sprint(m.TxnID), "txn_operation": "commit"})
	}
	return err
}

// hasShare is an error until each backend has the only replica of some tablets of movedTable.
func hasShare(ctx context.Context, db *sql.DB) error {
	rows, err := query(ctx, db, "ADMIN SHOW REPLICA STATUS FROM "+movedTable)
	tablets, on := map[string]bool{}, map[string]bool{}
	for _, r := range rows {
		tablets[r["TabletId"]], on[r["BackendId"]] = true, true
	}
	if err == nil && (len(rows) > len(tablets) || len(on) < backends) {
		err = fmt.Errorf("%d tablets have %d replicas on %d backends", len(tablets), len(rows), len(on))
	}
	return err
}

func countAndDrop(ctx context.Context, db *sql.DB, want int64) error {
	var have int64
	if err := db.QueryRowContext(ctx, "SELECT count(*) FROM "+movedTable).Scan(&have); err != nil {
		return err
	}
	if have != want {
		return fmt.Errorf("table %s has %d rows, want %d", movedTable, have, want)
	}
	_, err := db.ExecContext(ctx, "DROP TABLE "+movedTable+" FORCE")
	return err
}
