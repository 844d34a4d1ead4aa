package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"
)

const (
	// partialCut is the name of outlastCut in CHAOS_FAULTS.
	partialCut = "partial cut"
	// cutTime is how long that cut lasts, and graceTime how long the cluster has to find its way round it.
	cutTime, graceTime = time.Minute, 15 * time.Second
	// cutTables are enough for each BE to be the first choice of some table, almost always.
	cutTables = 12
	// firstCutID is above the ids of all other clients.
	firstCutID = 1000 * idsPerClient
)

// outlastCut cuts a BE from the other BEs. It still reaches the FEs, and so counts as alive.
func (c *cluster) outlastCut(w *workload, sick *node) {
	c.tb.Helper()
	db := c.open(anyFE, database, nil)
	defer db.Close()
	repeat := func(format string) {
		c.must(inTime(c.ctx, recoverTime, func(ctx context.Context) error { return onCutTables(ctx, db, format) }))
	}
	repeat(`CREATE TABLE IF NOT EXISTS %s (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "3")`)
	c.must(inTime(c.ctx, recoverTime, c.replicasHealthy))
	c.note("cut %s from the other BEs for %s", sick.name, cutTime)
	var undos []undo
	for _, other := range c.bes {
		if other != sick {
			mend, err := c.cutLink(c.ctx, sick, other)
			c.must(err)
			undos = append(undos, mend)
		}
	}
	time.Sleep(graceTime)
	err := c.keepWriting(w, db, cutTime-graceTime)
	if err != nil && !strings.Contains(err.Error(), "replica") { // such as an election on a busy machine
		err = lateness{err}
	}
	c.must(err, all(undos...)(c.ctx))
	c.recovered(w)
	repeat("DROP TABLE IF EXISTS %s FORCE")
}

func onCutTables(ctx context.Context, db *sql.DB, format string) error {
	for i := range cutTables {
		statement := fmt.Sprintf(format, fmt.Sprint("cut_", i))
		if _, err := db.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// keepWriting sends rounds of loads for a time, and stops at the first that fails.
func (c *cluster) keepWriting(w *workload, db *sql.DB, length time.Duration) error {
	rounds := 0
	for end := time.Now().Add(length); time.Now().Before(end); rounds++ {
		if err := c.writeRound(w, db, firstCutID+int64(rounds*len(groups))); err != nil {
			return fmt.Errorf("during the %s: %w", partialCut, err)
		}
		time.Sleep(time.Second / 2)
	}
	c.note("   %d rounds of every kind of load succeeded during the cut", rounds)
	return nil
}

// writeRound sends a load of each kind over a new connection, and an INSERT into each table of the cut.
func (c *cluster) writeRound(w *workload, db *sql.DB, firstID int64) error {
	ctx, cancel := context.WithTimeout(c.ctx, graceTime)
	defer cancel()
	for i, g := range groups {
		e := &entry{mode: g.mode, first: firstID + int64(i), rows: 1}
		s, start := g.make(c), time.Now()
		w.add(e)
		err := s.send(ctx, e)
		w.done(e, time.Since(start), err)
		s.close()
		if err != nil && !errors.Is(err, refusal{errAborted}) {
			return fmt.Errorf("%s: %w", g.mode, err)
		}
	}
	return onCutTables(ctx, db, "INSERT INTO %s VALUES (1)")
}
