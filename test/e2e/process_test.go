package e2e

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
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

	cmd   *exec.Cmd
	out   *readyLine
	ended chan struct{}
	// state is valid after ended.
	state *os.ProcessState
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
			fmt.Fprintf(reportOf(tb), "the log of %s ends with\n%s\n", name, tail(p.log, 60))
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
	p.out = &readyLine{seen: make(chan struct{})}
	p.cmd = exec.Command(p.exe, p.args...)
	p.cmd.Dir, p.cmd.Env = p.workDir, append(os.Environ(), p.env...)
	p.cmd.Stdout, p.cmd.Stderr = p.out, log
	p.cmd.SysProcAttr = diesWithTests()
	if err := p.spawn(p.cmd); err != nil {
		p.tb.Fatalf("%s does not start: %s", p.name, err)
	}
	p.ended, p.endExpected = make(chan struct{}), false
	go func(cmd *exec.Cmd, ended chan struct{}) {
		_ = cmd.Wait() // the state says it all
		p.state = cmd.ProcessState
		close(ended)
	}(p.cmd, p.ended)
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
	case <-p.out.seen:
	case <-p.ended:
		p.endExpected = true
		p.tb.Fatalf("%s ended before it was ready: %s\n%s", p.name, p.state, tail(p.log, 60))
	case <-time.After(readyTime):
		late(p.tb, "%s is not ready after %s", p.name, readyTime)
		p.tb.SkipNow()
	}
}

// kill is kill -9, and the end of the process. A process that does not run is left alone, but
// one that has ended unexpectedly fails the test.
func (p *process) kill() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // it may have ended by itself
	<-p.ended
	if status := p.state.Sys().(syscall.WaitStatus); !p.endExpected && status.Signal() != syscall.SIGKILL {
		p.tb.Errorf("%s has ended by itself: %s", p.name, p.state)
	}
	p.endExpected = true
}

// signal sends a signal.
func (p *process) signal(s os.Signal) {
	p.tb.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.tb.Fatalf("%s: %s", p.name, err)
	}
}

// wait gives the exit code; -1 is a process that a signal ended.
func (p *process) wait(within time.Duration) int {
	p.tb.Helper()
	p.endExpected = true
	select {
	case <-p.ended:
	case <-time.After(within):
		p.tb.Fatalf("%s still runs %s after it should have ended\n%s", p.name, within, tail(p.log, 60))
	}
	return p.state.ExitCode()
}

// stop is an orderly stop that has to succeed.
func (p *process) stop() {
	p.tb.Helper()
	p.signal(syscall.SIGTERM)
	if code := p.wait(stopTime); code != 0 {
		p.tb.Fatalf("%s: exit code %d after SIGTERM\n%s", p.name, code, tail(p.log, 60))
	}
}

// fails runs the process, which has to end by itself with an exit code, and
// returns what it wrote to standard error.
func (p *process) fails(code int) string {
	p.tb.Helper()
	before, _ := os.ReadFile(p.log) //nolint:errcheck // there is none at the first start
	p.launch()
	if got := p.wait(readyTime); got != code {
		p.tb.Errorf("%s: exit code %d, want %d\n%s", p.name, got, code, tail(p.log, 20))
	}
	after, err := os.ReadFile(p.log)
	if err != nil {
		p.tb.Fatal(err)
	}
	return string(after[len(before):])
}

// readyLine is a standard output that waits for the line that starts with
// "ready". It is safe for concurrent use.
type readyLine struct {
	mu   sync.Mutex
	buf  []byte
	line string
	seen chan struct{}
}

func (r *readyLine) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.buf = append(r.buf, b...)
	if r.line != "" {
		return len(b), nil
	}
	for line := range bytes.Lines(r.buf) {
		if bytes.HasPrefix(line, []byte("ready ")) && bytes.HasSuffix(line, []byte("\n")) {
			r.line = strings.TrimSpace(string(line))
			close(r.seen)
			break
		}
	}
	return len(b), nil
}

// text is all that was written.
func (r *readyLine) text() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return string(r.buf)
}

// tail is the last lines of a file.
func tail(path string, lines int) string {
	b, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	all := strings.Split(strings.TrimRight(string(b), "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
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

var (
	portsMu sync.Mutex
	ports   = map[int]bool{}
)

// freePort is a port that nothing listens on and that no other call gave. It
// lies below the ports that the kernel hands out, so it stays free over a
// restart.
func freePort(tb testing.TB) int {
	tb.Helper()
	portsMu.Lock()
	defer portsMu.Unlock()
	for range 1000 {
		port := 12000 + rand.IntN(20000)
		if ports[port] {
			continue
		}
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			continue
		}
		l.Close()
		ports[port] = true
		return port
	}
	tb.Fatal("no free port")
	return 0
}
