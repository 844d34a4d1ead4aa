package clustertest

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	database = "chaos"
	table    = "t"

	// startTime is how long a new cluster may take until it serves.
	startTime = 60 * time.Second
	// recoverTime is how long it may take after a fault until every kind of load is
	// acknowledged again. An FE whose directory is lost counts for a minute.
	recoverTime = 2 * time.Minute
	// convergeTime is how long it may take at the end until every acknowledged
	// row is visible and no WAL is left.
	convergeTime = 90 * time.Second
	// restTime is what everything but the faults may take at most.
	restTime = 12 * time.Minute
)

// env is a number from the environment.
func env(tb testing.TB, name string, missing uint64) uint64 {
	tb.Helper()
	v := os.Getenv(name)
	if v == "" {
		return missing
	}
	n, err := strconv.ParseUint(v, 10, 64)
	if err != nil {
		tb.Fatalf("%s: %s", name, err)
	}
	return n
}

// TestChaos upgrades a cluster under load, inflicts one round of faults while its nodes have
// two builds, destroys two backends, moves replicas, cuts a backend from its peers, and continues for DURATION.
func TestChaos(t *testing.T) {
	seed := env(t, "CHAOS_SEED", uint64(rand.Uint32()))
	length := time.Minute
	if v := os.Getenv("DURATION"); v != "" {
		var err error
		if length, err = time.ParseDuration(v); err != nil {
			t.Fatalf("DURATION: %s", err)
		}
	}
	if end, ok := t.Deadline(); ok && time.Until(end) < length+restTime {
		t.Fatalf("the test may take %s: give go test a longer -timeout", length+restTime)
	}
	t.Logf("CHAOS_SEED=%d", seed)
	checkNames(t)
	binaries := []string{cmp.Or(os.Getenv("CHAOS_BINARY"), "../bin/dorisgo")}
	if wanted(upgrade) {
		binaries = append(binaries, cmp.Or(os.Getenv("CHAOS_NEXT"), "../bin/dorisgo-next"))
	}
	c := startCluster(newDocker(t, length+restTime), binaries...)
	t.Logf("all nodes serve after %s", c.await(startTime, "a healthy cluster", c.healthy))
	createTable(t, c)
	w := startWorkload(t, c, seed)
	defer func() {
		t.Logf("loads:\n%s\nrefusals without their numbers:\n%s", w.summary(), strings.Join(w.reasons(12), "\n"))
	}()
	defer func() { // also after lateness, which must not hide a lost row
		if !t.Failed() {
			c.judge(w)
		}
	}()
	start := time.Now()
	c.recovered(w)
	r := rand.New(rand.NewPCG(seed, 0))
	first := func() {
		for _, s := range plan(r, true) {
			c.inflictAll(w, s)
		}
	}
	if wanted(upgrade) {
		c.upgrade(w, r, first)
	} else {
		first()
	}
	for _, s := range afterUpgrade(r) {
		c.inflictAll(w, s)
	}
	if wanted(partialCut) {
		c.outlastCut(w, pick(r, c.bes...))
	}
	for time.Since(start) < length {
		steps := plan(r, false)
		if len(steps) == 0 {
			break // only the upgrade or the partial cut was wanted
		}
		for _, s := range steps {
			if time.Since(start) < length {
				c.inflictAll(w, s)
			}
		}
	}
	c.recovered(w)
}

func createTable(tb testing.TB, c *cluster) {
	tb.Helper()
	db := c.open(anyFE, "", nil)
	defer db.Close()
	for _, stmt := range slices.Concat([]string{
		"CREATE DATABASE " + database,
		"CREATE TABLE " + database + "." + table + ` (id BIGINT NOT NULL, note VARCHAR(64) NULL) DUPLICATE KEY(id)
			DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "300")`,
		createContract,
	}, createAging, createKeyTables(), createProbes()) {
		if _, err := db.ExecContext(c.ctx, stmt); err != nil {
			tb.Fatalf("%s: %s", stmt, err)
		}
	}
}

// inflictAll runs a step's faults at the same time, and waits as the step says.
func (c *cluster) inflictAll(w *workload, s step) {
	c.tb.Helper()
	c.note("%s", s)
	ended := make(chan error, len(s.faults))
	for _, f := range s.faults {
		go func() { ended <- c.inflict(c.ctx, f) }()
	}
	var errs []error
	for range s.faults {
		errs = append(errs, <-ended)
	}
	c.must(errs...)
	if s.wait {
		c.note("   every kind of load is acknowledged again after %s", c.recovered(w).Round(time.Millisecond))
	}
}

// recovered waits until all BEs are alive and every kind of load was
// acknowledged since the call.
func (c *cluster) recovered(w *workload) time.Duration {
	c.tb.Helper()
	before := w.acked()
	return c.await(recoverTime, "all backends alive and every kind of load acknowledged", func(ctx context.Context) error {
		if err := c.healthy(ctx); err != nil {
			return err
		}
		now := w.acked()
		for _, g := range groups {
			if now[g.mode] == before[g.mode] {
				return fmt.Errorf("no %s load is acknowledged", g.mode)
			}
		}
		return nil
	})
}
