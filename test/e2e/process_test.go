package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"dorisgo/internal/launch"
)

const (
	// readyTime is how long a node may take to serve.
	readyTime = time.Minute
	// stopTime is the grace of an orderly stop.
	stopTime = time.Minute
)

// process is one node: a command line that can be run again and again. Its
// methods belong to the test's goroutine unless they say otherwise.
type process struct {
	tb   testing.TB
	name string
	args []string
	// exe is the binary, and env what it gets beside the test's environment.
	exe string
	env []string
	// workDir is where it runs, if not where the test does.
	workDir string
	// log is the file with the standard error of all runs.
	log string
	// spawn starts a run.
	spawn func(*exec.Cmd) error

	// running is the last run, and out its standard output.
	running *launch.Process
	out     *output
	// endExpected is set once the test has waited for the end of this run, or has brought it about.
	endExpected bool
}

// newProcess does not start anything yet. The process is killed at the end of
// the test, whatever became of it.
func newProcess(tb testing.TB, name, dir string, args ...string) *process {
	tb.Helper()
	if err := readSources(); err != nil {
		tb.Fatal(err)
	}
	p := &process{tb: tb, name: name, args: args, exe: binary, spawn: startForGood, log: filepath.Join(dir, name+".log")}
	tb.Cleanup(func() {
		p.kill()
		if crash := crashIn(p.log); crash != "" {
			tb.Errorf("%s has crashed:\n%s", name, crash)
		}
		if tb.Failed() || isLate(tb) {
			fmt.Fprintf(reportOf(tb), "the log of %s ends with\n%s\n", name, launch.Tail(p.log, 60))
			keepLog(tb, p.log)
		}
	})
	return p
}

// crashStart is the first line of what Go's runtime prints about a crash.
var crashStart = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG(SEGV|BUS|ABRT|ILL|FPE): )`)

// crashIn is the first crash in a log of all runs. A restart must not hide one.
func crashIn(path string) string {
	log, _ := os.ReadFile(path) // there is none before the first start
	at := crashStart.FindIndex(log)
	if at == nil {
		return ""
	}
	return string(log[at[0]:min(len(log), at[0]+4000)])
}

// keepLog copies a log of a failed test to the directory E2E_LOGS, if that is
// set.
func keepLog(tb testing.TB, path string) {
	tb.Helper()
	dir := os.Getenv("E2E_LOGS")
	if dir == "" {
		return
	}
	b, err := os.ReadFile(path)
	if err == nil {
		if err = os.MkdirAll(dir, 0o755); err == nil {
			err = os.WriteFile(filepath.Join(dir, strings.ReplaceAll(tb.Name(), "/", "_")+"."+filepath.Base(path)), b, 0o644)
		}
	}
	if err != nil {
		tb.Log(err)
	}
}

// launch starts the process without waiting until it serves.
func (p *process) launch() {
	p.tb.Helper()
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		p.tb.Fatal(err)
	}
	defer log.Close()
	fmt.Fprintf(log, "---- start: %s\n", strings.Join(p.args, " "))
	p.out = &output{}
	cmd := exec.Command(p.exe, p.args...)
	cmd.Dir, cmd.Env = p.workDir, append(os.Environ(), p.env...)
	cmd.Stdout, cmd.SysProcAttr = p.out, diesWithTests()
	if p.running, err = launch.StartBy(p.spawn, cmd, p.log); err != nil {
		p.tb.Fatalf("%s does not start: %s", p.name, err)
	}
	p.endExpected = false
}

// start starts the process and waits until it serves.
func (p *process) start() {
	p.tb.Helper()
	p.launch()
	p.waitReady()
}

func (p *process) waitReady() {
	p.tb.Helper()
	select {
	case <-p.running.Ready():
	case <-p.running.Ended():
		p.endExpected = true
		p.tb.Fatalf("%s ended before it was ready: %s\n%s", p.name, p.running.ProcessState, launch.Tail(p.log, 60))
	case <-time.After(readyTime):
		late(p.tb, "%s is not ready after %s", p.name, readyTime)
		p.tb.SkipNow()
	}
}

// kill is kill -9, and the end of the process. A process that does not run is left alone, but
// one that has ended unexpectedly fails the test.
func (p *process) kill() {
	if p.running == nil {
		return
	}
	p.running.Kill()
	if status := p.running.ProcessState.Sys().(syscall.WaitStatus); !p.endExpected && status.Signal() != syscall.SIGKILL {
		p.tb.Errorf("%s has ended by itself: %s", p.name, p.running.ProcessState)
	}
	p.endExpected = true
}

// signal sends a signal.
func (p *process) signal(s os.Signal) {
	p.tb.Helper()
	if err := p.running.Process.Signal(s); err != nil {
		p.tb.Fatalf("%s: %s", p.name, err)
	}
}

// wait gives the exit code; -1 is a process that a signal ended.
func (p *process) wait(within time.Duration) int {
	p.tb.Helper()
	p.endExpected = true
	select {
	case <-p.running.Ended():
	case <-time.After(within):
		p.tb.Fatalf("%s still runs %s after it should have ended\n%s", p.name, within, launch.Tail(p.log, 60))
	}
	return p.running.ProcessState.ExitCode()
}

// stop is an orderly stop that has to succeed.
func (p *process) stop() {
	p.tb.Helper()
	p.signal(syscall.SIGTERM)
	if code := p.wait(stopTime); code != 0 {
		p.tb.Fatalf("%s: exit code %d after SIGTERM\n%s", p.name, code, launch.Tail(p.log, 60))
	}
}

// fails runs the process, which has to end by itself with an exit code, and
// returns what it wrote to standard error.
func (p *process) fails(code int) string {
	p.tb.Helper()
	before, _ := os.ReadFile(p.log) //nolint:errcheck // there is none at the first start
	p.launch()
	if got := p.wait(readyTime); got != code {
		p.tb.Errorf("%s: exit code %d, want %d\n%s", p.name, got, code, launch.Tail(p.log, 20))
	}
	after, err := os.ReadFile(p.log)
	if err != nil {
		p.tb.Fatal(err)
	}
	return string(after[len(before):])
}

// output is a standard output that may be read while it is written.
type output struct {
	mu  sync.Mutex
	buf strings.Builder
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.Write(b)
}

func (o *output) text() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.String()
}

// spawner starts all processes from one thread that never ends: Linux sends
// Pdeathsig at the end of the thread that started a process.
var spawner = sync.OnceValue(func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range work {
			f()
		}
	}()
	return work
})

func startForGood(cmd *exec.Cmd) error {
	done := make(chan error)
	spawner() <- func() { done <- cmd.Start() }
	return <-done
}

// freePort stays free over a restart.
func freePort(tb testing.TB) int {
	tb.Helper()
	port, err := launch.FreePort(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return port
}
