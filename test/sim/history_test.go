package sim

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// history is all that happened in a run. It is safe for concurrent use.
type history struct {
	mu    sync.Mutex
	began time.Time
	text  bytes.Buffer
	// names are pairs of an address and its node's name.
	names []string
	// seconds counts those of the fake clock, for the watchdog.
	seconds atomic.Int64
	// pause is a time that the watchdog is to count as one second.
	pause atomic.Int64
}

func (h *history) add(who, line string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	fmt.Fprintf(&h.text, "%10.4f %-8s %s\n", time.Since(h.began).Seconds(), who, line)
}

func (h *history) name(n *node) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.names = append(h.names, n.ip.String(), n.name)
}

func (h *history) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return strings.NewReplacer(h.names...).Replace(h.text.String())
}

// logger writes an incarnation's log into the history.
func (h *history) logger(l *incarnation) *slog.Logger {
	return slog.New(slog.NewTextHandler(incarnationLog{l}, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))
}

type incarnationLog struct{ *incarnation }

func (l incarnationLog) Write(b []byte) (int, error) {
	switch c, line := l.node.c, strings.TrimSpace(string(b)); {
	case l.over():
	case strings.Contains(line, "panic"):
		c.problem("%s has survived a panic: %s", l.node.name, line)
	default:
		c.history.add(l.node.name, line)
	}
	return len(b), nil
}

const (
	// stuckAfter is the real time in which the fake clock has to move. It is long, because
	// the machine may be busy.
	stuckAfter = 2 * time.Minute
	// longestRun is in fake time, without nights.
	longestRun = time.Hour
)

// watch ends the process if a run hangs. It runs outside the bubble, until done is closed.
func (h *history) watch(done <-chan struct{}, longest time.Duration) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	// Ticks are counted, since the whole process may have been paused.
	for last, still := int64(0), time.Duration(0); ; {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		now := h.seconds.Load()
		if still += time.Second; now != last {
			last, still = now, 0
		}
		if still > stuckAfter || time.Duration(now)*time.Second > longest {
			fmt.Fprint(os.Stderr, h)
			debug.SetTraceback("all")
			panic(fmt.Sprintf("the simulation hangs at second %d: a goroutine spins, never ends, or waits for a mutex whose holder sleeps", now))
		}
	}
}

// tick runs inside the bubble, until done is closed.
func (h *history) tick(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-time.After(max(time.Second, time.Duration(h.pause.Swap(0)))):
			h.seconds.Add(1)
		}
	}
}
