package main

import (
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"
)

const (
	// stopTimeout is how long a node that stops waits for its clients.
	stopTimeout = 30 * time.Second
	// failedStopTimeout is that of a frontend that cannot continue: it decides nothing any
	// more, and its clients are better served elsewhere.
	failedStopTimeout = 2 * time.Second
	// stopLimit is how long the whole stop may take.
	stopLimit = stopTimeout + 10*time.Second
)

// stopWatch abandons a stop that waits for what nothing interrupts, such as DuckDB's planner or a
// disk that hangs. It belongs to one goroutine.
type stopWatch struct {
	abandon func()
	timer   *time.Timer
}

// begin gives the stop stopLimit from now.
func (w *stopWatch) begin() { w.timer = time.AfterFunc(stopLimit, w.abandon) }

// cancel undoes begin, if that was called.
func (w *stopWatch) cancel() {
	if w.timer != nil {
		w.timer.Stop()
	}
}

// abortOnPanic has a panic end the process with SIGABRT. Go would exit with 2, which supervisors take for a wrong
// configuration and do not restart. A core file would hold rows and secrets, so one is written only if GOTRACEBACK asks for it.
func abortOnPanic() {
	if os.Getenv("GOTRACEBACK") != "crash" {
		_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) // lowering a limit cannot fail
		// Linux ignores that limit if it pipes cores to a program. Other systems lack this file.
		_ = os.WriteFile("/proc/self/coredump_filter", []byte("0"), 0o600)
	}
	debug.SetTraceback("crash")
}

// abandonStop ends the process. That is as safe as a crash.
func abandonStop() {
	time.AfterFunc(time.Second, func() { os.Exit(1) }) // the log may be what hangs
	fmt.Fprintf(os.Stderr, "error: the node was still busy %s after it began to stop, and ends now: the next start recovers as after a crash\n", stopLimit)
	os.Exit(1)
}
