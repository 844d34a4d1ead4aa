package bench

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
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

// CPU is the time that the server's processes have used.
func (s *Server) CPU() time.Duration { return readUsage(s.PIDs).server }

func (u usage) since(before usage) usage {
	return usage{client: u.client - before.client, server: u.server - before.server, busy: u.busy - before.busy}
}

// awaitIdle returns once cpu grows by at most a tenth of a core for each process, or after ten seconds.
func awaitIdle(ctx context.Context, processes int, cpu func() time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		before := cpu()
		time.Sleep(10 * tick)
		if cpu()-before <= time.Duration(processes)*tick {
			return
		}
	}
}

// tick is the unit of CPU times in /proc.
const tick = 10 * time.Millisecond

// busy reads the CPU time of the whole machine that was not idle; 0 if it is
// not to be had.
func busy() time.Duration {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	stat, _ := proc.Stat() // a failure leaves zeros
	cpu := stat.CPUTotal
	return time.Duration((cpu.User + cpu.Nice + cpu.System + cpu.IRQ + cpu.SoftIRQ + cpu.Steal) * float64(time.Second))
}

// children are those of a process' first thread. PostgreSQL has one for each connection.
func children(pid int) (pids []int) {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid)) // without the file there are none to be known
	for f := range strings.FieldsSeq(string(b)) {
		if child, err := strconv.Atoi(f); err == nil {
			pids = append(pids, child)
		}
	}
	return pids
}

// cpuOf reads the CPU time of a process and of its children, living or not.
func cpuOf(pid int) (time.Duration, error) {
	var ticks int
	for _, member := range append([]int{pid}, children(pid)...) {
		p, err := procfs.NewProc(member)
		var stat procfs.ProcStat
		if err == nil {
			stat, err = p.Stat()
		}
		if err != nil && member == pid {
			return 0, err
		}
		ticks += int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
	}
	return time.Duration(ticks) * tick, nil
}

// rssOf reads the resident memory of a process and its children. Of what they may share, it
// counts only the largest part that one of them has.
func rssOf(pid int) int64 {
	var own, shared uint64
	for _, member := range append([]int{pid}, children(pid)...) {
		if p, err := procfs.NewProc(member); err == nil {
			status, _ := p.NewStatus() // one that has ended has no memory
			own, shared = own+status.RssAnon, max(shared, status.RssFile+status.RssShmem)
		}
	}
	return int64(own + shared)
}
