package bench

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// usage is CPU time: on a shared machine it tells more of a server's work than
// the clock does.
type usage struct {
	at time.Time
	// client includes this process's children that have ended; server is 0 if it is unknown.
	client, server time.Duration
	// busy is what all processes used, and what the host took away.
	busy time.Duration
}

func readUsage(pids []int) usage {
	u := usage{at: time.Now(), busy: busy()}
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var r unix.Rusage
		if err := unix.Getrusage(who, &r); err == nil {
			u.client += time.Duration(r.Utime.Nano() + r.Stime.Nano())
		}
	}
	for _, pid := range pids {
		d, err := cpuOf(pid)
		if err != nil {
			u.server = 0
			break
		}
		u.server += d
	}
	return u
}

func (u usage) since(before usage) usage {
	return usage{client: u.client - before.client, server: u.server - before.server, busy: u.busy - before.busy}
}

// awaitIdle returns once cpu grows by at most a tenth of a core, or after ten seconds.
func awaitIdle(ctx context.Context, cpu func() time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		before := cpu()
		time.Sleep(10 * tick)
		if cpu()-before <= tick {
			return
		}
	}
}

// tick is the unit of CPU times in /proc.
const tick = 10 * time.Millisecond

// busy reads the CPU time of the whole machine that was not idle; 0 if it is
// not to be had.
func busy() time.Duration {
	b, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0
	}
	line, _, _ := strings.Cut(string(b), "\n")
	var sum time.Duration
	// user, nice, system, idle, iowait, irq, softirq, steal
	for i, f := range strings.Fields(strings.TrimPrefix(line, "cpu")) {
		n, err := strconv.ParseInt(f, 10, 64)
		if err == nil && i < 8 && i != 3 && i != 4 {
			sum += time.Duration(n) * tick
		}
	}
	return sum
}

// cpuOf reads a process's CPU time from /proc.
func cpuOf(pid int) (time.Duration, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// The name, in brackets, may contain blanks; utime and stime are fields 14
	// and 15 of the line, 12 and 13 behind it.
	_, rest, _ := strings.Cut(string(b), ") ")
	f := strings.Fields(rest)
	if len(f) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat has %d fields", pid, len(f))
	}
	var user, system int64
	if _, err := fmt.Sscan(f[11], &user); err != nil {
		return 0, err
	}
	if _, err := fmt.Sscan(f[12], &system); err != nil {
		return 0, err
	}
	return time.Duration(user+system) * tick, nil
}
