package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

// The probe tables get a row each just before a backend is destroyed. They have the default
// interval of 10 s, so the rows are still in its WAL then.
const rowProbe, keyProbe = "row_probe", "key_probe"

func createProbes() (statements []string) {
	for name, model := range map[string]string{rowProbe: "DUPLICATE", keyProbe: "UNIQUE"} {
		statements = append(statements, fmt.Sprintf(`CREATE TABLE %s.%s (k BIGINT NOT NULL, n BIGINT NOT NULL) %s KEY(k)
			DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "3")`, database, name, model))
	}
	return statements
}

// destroy ends a backend for good, with its volume, while it has acknowledged rows in its WAL.
// Nobody does anything until those are visible and can be updated. Then the backend is dropped,
// without --accept-loss, and a new one takes its address.
func (c *cluster) destroy(ctx context.Context, n, _ *node) (undo, error) {
	if err := c.awaitRedundancy(ctx); err != nil {
		return nil, err
	}
	db := c.open(anyFE, database, nil)
	defer db.Close()
	var key int64
	if err := inTime(ctx, recoverTime, func(ctx context.Context) error {
		key = time.Now().UnixNano()
		return c.loadProbes(ctx, db, n, key)
	}); err != nil {
		return nil, fmt.Errorf("no rows wait in its WAL: %w", err)
	}
	died := time.Now()
	start, err := c.powerOff(ctx, n, nil)
	if err != nil {
		return nil, err
	}
	if err := c.awaitProbes(ctx, db, key, died); err != nil {
		return nil, err
	}
	wiped, err := c.sidecar(ctx, n.side, "wipe", "/data")
	if err != nil {
		return nil, err
	}
	// The clients have short-lived tables with one replica, which hold up the drop for a moment.
	return all(wiped, start), until(ctx, recoverTime, func(ctx context.Context) error { return c.dropBackend(ctx, n) })
}

// awaitRedundancy waits until the cluster can spare any backend.
func (c *cluster) awaitRedundancy(ctx context.Context) error {
	return inTime(ctx, recoverTime, func(ctx context.Context) error {
		return errors.Join(c.healthy(ctx), c.replicasHealthy(ctx))
	})
}

// loadProbes has a backend acknowledge a row of each probe table, and fails if they are
// visible already.
func (c *cluster) loadProbes(ctx context.Context, db *sql.DB, n *node, key int64) error {
	s := &streamer{http: c.http(), backend: n.name}
	defer s.close()
	for _, name := range []string{rowProbe, keyProbe} {
		if _, err := s.put(ctx, name+"/_stream_load", fmt.Appendf(nil, "%d\t0\n", key), map[string]string{"group_commit": "async_mode"}); err != nil {
			return err
		}
	}
	return errors.Join(probeHas(ctx, db, rowProbe, key), probeHas(ctx, db, keyProbe, key))
}

// probeHas is an error unless the rows of a key have these values.
func probeHas(ctx context.Context, db *sql.DB, name string, key int64, want ...string) error {
	rows, err := query(ctx, db, fmt.Sprintf("SELECT n FROM %s WHERE k = %d", name, key))
	if err != nil {
		return err
	}
	var got []string
	for _, row := range rows {
		got = append(got, row["n"])
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("key %d of %s has the values %v, not %v", key, name, got, want)
	}
	return nil
}

// awaitProbes notes how long it takes until one row is visible, and an UPDATE finds the other.
func (c *cluster) awaitProbes(ctx context.Context, db *sql.DB, key int64, died time.Time) error {
	var visible, updated time.Duration
	var missing, stuck error
	var wg sync.WaitGroup
	wg.Go(func() {
		missing = until(ctx, recoverTime, func(ctx context.Context) error { return probeHas(ctx, db, rowProbe, key, "0") })
		visible = time.Since(died)
	})
	wg.Go(func() {
		set := fmt.Sprintf("UPDATE %s SET n = 1 WHERE k = %d", keyProbe, key)
		stuck = until(ctx, recoverTime, func(ctx context.Context) error { return once(ctx, db, set) })
		updated = time.Since(died)
	})
	wg.Wait()
	if err := errors.Join(missing, stuck); err != nil {
		return err
	}
	c.note("   its rows are visible after %.1f s, and UPDATE works after %.1f s", visible.Seconds(), updated.Seconds())
	return until(ctx, recoverTime, func(ctx context.Context) error { return probeHas(ctx, db, keyProbe, key, "1") })
}

// dropBackend runs the operator's command, which refuses if anything would be lost.
func (c *cluster) dropBackend(ctx context.Context, n *node) error {
	cmd := exec.CommandContext(ctx, c.tool, "be", "drop", n.name+":9050", "-p", rootPassword, "-H", c.fes[0].ip.Load().String())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// noneLost is a final error if a group is reported as lost.
func (c *cluster) noneLost(ctx context.Context) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	lost, err := query(ctx, db, "SHOW TRANSACTION WHERE status = 'lost'")
	if len(lost) > 0 {
		return final{fmt.Errorf("%d groups are LOST, the first is %v", len(lost), lost[0])}
	}
	return err
}
