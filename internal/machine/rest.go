package machine

import (
	"syscall"
	"time"
)

const (
	// A process rests if it takes less than a tenth of a core for restTime.
	restTime = 2 * time.Second
	// It then gives memory back if it has grown by restBytes, but only once in restPause: work that
	// comes every few seconds would fetch the same pages again and again.
	restBytes = 16 << 20
	restPause = 30 * time.Second
)

// rest notices when a process has finished its work. Go would keep twice its live heap from then on, and C all that it has freed.
type rest struct {
	// worked is the CPU time of the process at the last look.
	looked, released time.Time
	worked           time.Duration
	// least is the smallest size since the last release.
	least int64
}

// due reports whether a process of a size should give its free memory back now.
func (r *rest) due(now time.Time, resident int64, cpuTime func() time.Duration) bool {
	r.least = min(r.least, resident)
	passed, before := now.Sub(r.looked), r.worked
	if passed < restTime {
		return false
	}
	r.looked, r.worked = now, cpuTime()
	if r.worked-before > passed/10 || resident < r.least+restBytes || now.Sub(r.released) < restPause {
		return false
	}
	r.released, r.least = now, resident
	return true
}

// CPUTime is what this process has used so far.
func CPUTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for wrong arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
