//go:build !race

// The race detector empties pools at random, and turns off optimizations that spare allocations.

package standalone

import (
	"math"
	"runtime"
	"testing"
)

// The cheapest of many tries counts, since background work and late timers can only add to a try.
// So the limits leave out flushes and the checkpoints of the raft log.
func TestALoneInsertAllocatesLittle(t *testing.T) {
	const (
		maxBytes, maxObjects = 22 << 10, 345
		tries, insertsPerTry = 50, 4
	)
	c := dialMySQL(t, start(t, nil))
	c.query("CREATE DATABASE d")
	c.query("CREATE TABLE d.t (device INT, at DATETIME, note VARCHAR(60))")
	insert := statement("INSERT INTO d.t VALUES (1, '2026-01-01 10:00:00', 'a reading')")
	var bytes, objects uint64 = math.MaxUint64, math.MaxUint64
	for range tries {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range insertsPerTry {
			must(t, c.exchange(insert, 0))
		}
		runtime.ReadMemStats(&after)
		bytes = min(bytes, (after.TotalAlloc-before.TotalAlloc)/insertsPerTry)
		objects = min(objects, (after.Mallocs-before.Mallocs)/insertsPerTry)
		if bytes <= maxBytes && objects <= maxObjects {
			return
		}
	}
	t.Errorf("an INSERT allocates %d bytes in %d objects, want at most %d in %d", bytes, objects, maxBytes, maxObjects)
}
