package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// exitLate is the exit status of a run in which the cluster was late and nothing failed. Only such
// a run may be repeated (.ci/retry-if-late).
const exitLate = 75

// anyLate says that a test was late. The tests do not run in parallel.
var anyLate bool

func TestMain(m *testing.M) {
	code := m.Run()
	if code == 0 && anyLate {
		code = exitLate
	}
	os.Exit(code)
}

// lateness is the error of a wait for progress that says nothing about stored data, such as an
// election. A busy machine can cause it.
type lateness struct{ error }

// inTime is until for such a wait.
func inTime(ctx context.Context, limit time.Duration, ask func(context.Context) error) error {
	err := until(ctx, limit, ask)
	if _, isFinal := errors.AsType[final](err); err == nil || isFinal || ctx.Err() != nil {
		return err
	}
	return lateness{fmt.Errorf("not within %s: %w", limit, err)}
}

// late reports lateness. It does not mark the test as failed, so that any error before or after it
// still decides the exit status.
func (d *docker) late(problem string) {
	d.tb.Helper()
	d.wasLate, anyLate = true, true
	d.note("LATE: %s", problem)
}

// must ends the test if there is an error: as late if all are lateness, otherwise as failed.
func (d *docker) must(errs ...error) {
	d.tb.Helper()
	all := errors.Join(errs...)
	if all == nil {
		return
	}
	for _, err := range errs {
		if _, isLate := errors.AsType[lateness](err); err != nil && !isLate {
			d.tb.Fatal(all)
		}
	}
	d.late(all.Error())
	d.tb.SkipNow()
}

// lastingTables exist for the whole test.
var lastingTables = slices.Concat([]string{table, "contract", "aging", rowProbe, keyProbe}, keyTables)

// judge stops the clients, waits until the cluster is at rest, and compares all rows with what was
// sent. Running out of time here is a failure: a row that is not there by then may be lost.
func (c *cluster) judge(w *workload) {
	c.tb.Helper()
	w.stop()
	w.wait(c.tb)
	c.note("the clients have ended")
	if len(w.problems) > 0 {
		c.tb.Errorf("the clients found %d problems:\n%s", len(w.problems), firstOf(w.problems))
	}
	start, rows := time.Now(), 0
	c.must(until(c.ctx, convergeTime, func(ctx context.Context) error {
		if err := errors.Join(c.healthy(ctx), c.noWALs(ctx), c.replicasHealthy(ctx), c.noneLost(ctx)); err != nil {
			return err
		}
		ids, err := c.ids(ctx)
		if err != nil {
			return err
		}
		rows = len(ids)
		return errors.Join(w.verdict(table, ids), c.checkKeys(ctx, w), c.checkContract(ctx, w), c.checkAging(ctx, w), c.checkDirect(ctx, w))
	}))
	took := time.Since(start).Round(time.Millisecond)
	c.must(c.compareReplicas(c.ctx))
	for _, e := range w.entries {
		if strings.Contains(e.err, errUndecided.Error()) {
			c.late(fmt.Sprintf("%s, label chaos_%d: %s", e.mode, e.first, e.err))
		}
	}
	c.tb.Logf("%d histories of tables are linearizable", w.checked.Load())
	c.tb.Logf("%d rows, all as sent, no WAL left, all replicas healthy and equal, after %s", rows, took)
}

// compareReplicas has the leader compare the replicas of all tablets, since a query reads only one.
func (c *cluster) compareReplicas(ctx context.Context) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	return until(ctx, convergeTime, func(ctx context.Context) error {
		var tablets []string
		for _, name := range lastingTables {
			replicas, err := query(ctx, db, "SHOW TABLETS FROM "+name)
			if err != nil {
				return err
			}
			for _, r := range replicas {
				tablets = append(tablets, r["TabletId"])
			}
		}
		slices.Sort(tablets)
		tablets = slices.Compact(tablets)
		before, err := c.foundEqual(ctx)
		if err != nil {
			return err
		}
		if err := once(ctx, db, "ADMIN CHECK TABLET ("+strings.Join(tablets, ", ")+`) PROPERTIES ("type" = "consistency")`); err != nil {
			return err
		}
		return until(ctx, convergeTime, func(ctx context.Context) error {
			now, err := c.foundEqual(ctx)
			if err == nil && now-before < len(tablets) {
				return fmt.Errorf("the replicas of %d of %d tablets were compared", now-before, len(tablets))
			}
			return err
		})
	})
}

// foundEqual is how often the FEs have found a tablet's replicas equal. Any other result is a final error.
func (c *cluster) foundEqual(ctx context.Context) (sum int, err error) {
	for _, fe := range c.fes {
		different, err := c.metric(ctx, fe, `dorisgo_fe_consistency_checks_total{result="different"}`)
		if err != nil {
			return 0, err
		}
		if different > 0 {
			return 0, final{fmt.Errorf("the replicas of %d tablets differ: see the log of %s", different, fe.name)}
		}
		equal, err := c.metric(ctx, fe, `dorisgo_fe_consistency_checks_total{result="equal"}`)
		if err != nil {
			return 0, err
		}
		sum += equal
	}
	return sum, nil
}

// replicasHealthy is an error while a replica of a lasting table lacks anything.
func (c *cluster) replicasHealthy(ctx context.Context) error {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	for _, name := range lastingTables {
		rows, err := query(ctx, db, "ADMIN SHOW REPLICA STATUS FROM "+name+` WHERE STATUS != "OK"`)
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			return fmt.Errorf("%d replicas of %s are not healthy", len(rows), name)
		}
	}
	return nil
}

// ids are the ids of all rows; each row's note must be its own.
func (c *cluster) ids(ctx context.Context) ([]int64, error) {
	db := c.open(anyFE, database, nil)
	defer db.Close()
	rows, err := db.QueryContext(ctx, "SELECT id, note FROM "+table)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []int64
	for rows.Next() {
		var id int64
		var text string
		if err := rows.Scan(&id, &text); err != nil {
			return nil, err
		}
		if text != note(id) {
			c.tb.Errorf("id %d has the note %q", id, text)
		}
		out = append(out, id)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	var n int
	if err := db.QueryRowContext(ctx, "SELECT COUNT(*) FROM "+table).Scan(&n); err != nil {
		return nil, err
	}
	if n != len(out) {
		return nil, fmt.Errorf("COUNT(*) is %d of %d rows", n, len(out))
	}
	return out, nil
}

func firstOf(lines []string) string { return strings.Join(lines[:min(len(lines), 10)], "\n") }

// TestOnlyLatenessIsLate: an error that no waiting mends, or an interrupt, must not earn a second try.
func TestOnlyLatenessIsLate(t *testing.T) {
	notYet := errors.New("no frontend leads")
	for name, c := range map[string]struct {
		answer            error
		interrupted, late bool
	}{
		"no progress":  {answer: notYet, late: true},
		"a node ended": {answer: errors.Join(notYet, final{errors.New("be-1 ended by itself")})},
		"an interrupt": {answer: notYet, interrupted: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if c.interrupted {
				cancel()
			}
			err := inTime(ctx, time.Minute, func(context.Context) error { return c.answer })
			if _, late := errors.AsType[lateness](err); err == nil || late != c.late {
				t.Errorf("%s: late is %t for %v", name, late, err)
			}
		})
	}
}
