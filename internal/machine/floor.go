package machine

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// FloorHeap lets Go's heap grow to 64 MiB, or a sixteenth of the memory if that is less, before
// it is collected. A node needs about 10 MB, and would else be collected many times a second
// while it answers small requests. It lasts as long as the process. GOGC overrules it, and so does
// a memory limit.
func FloorHeap() {
	if os.Getenv("GOGC") == "" {
		pace{floor: min(64<<20, Memory()/16), percent: 100}.adjust()
	}
}

// pace is the GOGC that is in force, and the floor in bytes that it serves.
type pace struct {
	floor   int64
	percent int
}

// adjust sets GOGC for the heap that is live, now and after each collection.
func (p pace) adjust() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if percent := gcPercent(int64(live[0].Value.Uint64()), p.floor); percent != p.percent {
		debug.SetGCPercent(percent)
		p.percent = percent
	}
	runtime.AddCleanup(new(*byte), pace.adjust, p)
}

// gcPercent is in whole hundreds, since a change stops the world.
func gcPercent(live, floor int64) int {
	const leastHeap = 4 << 20 // the runtime's, which GOGC multiplies too
	return 100 * int(max(floor/max(live, leastHeap)-1, 1))
}
