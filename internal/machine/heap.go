package machine

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"dorisgo/internal/retry"
)

// usage is the memory of the process at one moment, in bytes.
type usage struct {
	// resident is all of it, without pages of files.
	resident int64
	// held is what Go has, and needed what it cannot give back.
	held, needed int64
}

// heapLimit leaves Go half of what C does not have, so that both can grow until the next poll.
// Go always gets room above its needs: a collector that runs all the time frees nothing more.
func (u usage) heapLimit(limit int64) int64 {
	outside := max(u.resident-u.held, 0)
	return max((limit-outside)/2, u.needed+max(u.needed/4, limit/32))
}

// ShareMemory keeps garbage from taking the process beyond limit, until ctx ends. Go and C
// both keep what they have freed, and neither knows of the other. release makes C give it back.
// Far from the limit it only gives free memory back when the process rests. A lower GOMEMLIMIT stays in force.
func ShareMemory(ctx context.Context, limit int64, release func()) {
	const every = 100 * time.Millisecond
	given := debug.SetMemoryLimit(-1)
	defer debug.SetMemoryLimit(given)
	statm, err := os.Open("/proc/self/statm")
	if err != nil {
		debug.SetMemoryLimit(min(given, limit/2))
		<-ctx.Done()
		return
	}
	defer statm.Close()
	var collected time.Time
	resting := rest{looked: time.Now()}
	// left is what stayed after the last release: a full process is not swept at each poll.
	var left int64
	for range retry.NowAndEvery(ctx, every) {
		u := readUsage(statm)
		debug.SetMemoryLimit(min(given, u.heapLimit(limit)))
		if left = min(left, u.resident); u.resident > max(limit/3*2, left+limit/32) {
			release()
			if u.held-u.needed > limit/16 {
				debug.FreeOSMemory() // an idle heap is not collected
			}
			left = readUsage(statm).resident
		}
		// What the last collection found alive may be garbage by now. Go would not look again for
		// two minutes if it allocates little, as it does while queries are refused.
		if u.resident > limit/8*7 && u.held > limit/4 && time.Since(collected) > time.Second {
			debug.FreeOSMemory()
			collected = time.Now()
		}
		if resting.due(time.Now(), u.resident, CPUTime) {
			runtime.GC() // pools let go only at the second collection
			debug.FreeOSMemory()
			release()
		}
	}
}

func readUsage(statm *os.File) usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	get := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	u := usage{held: get(0) - get(1)}
	u.needed = u.held - get(2) - get(3) + get(4)
	var text [128]byte
	var all, resident, files int64
	n, _ := statm.ReadAt(text[:], 0) // it ends early; what cannot be read counts as nothing
	_, _ = fmt.Sscan(string(text[:n]), &all, &resident, &files)
	u.resident = (resident - files) * int64(os.Getpagesize())
	return u
}
