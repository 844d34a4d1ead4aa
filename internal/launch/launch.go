// Package launch starts servers as local processes, for the demo, the benchmarks and the tests.
//
// It may import only the standard library, since the module test/nodes has it too, through a symbolic link.
package launch

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// outputWait is how long the children of a process that has ended may keep its output open.
const outputWait = 10 * time.Second

// Process is one run of a program. It is safe for concurrent use.
type Process struct {
	// Cmd has its ProcessState once the process has ended.
	*exec.Cmd
	log   string
	line  readyLine
	ended chan struct{}
}

// Start runs cmd, and appends its standard error to the file log. So it does with the standard output, unless cmd has one.
func Start(cmd *exec.Cmd, log string) (*Process, error) {
	return StartBy((*exec.Cmd).Start, cmd, log)
}

// StartBy is Start with a stand-in for cmd.Start, such as one that enters a network namespace first.
func StartBy(start func(*exec.Cmd) error, cmd *exec.Cmd, log string) (*Process, error) {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	p := &Process{Cmd: cmd, log: log, line: readyLine{seen: make(chan struct{})}, ended: make(chan struct{})}
	cmd.Stdout = io.MultiWriter(cmp.Or[io.Writer](cmd.Stdout, file), &p.line)
	cmd.Stderr = file
	cmd.WaitDelay = outputWait
	if err := start(cmd); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go func() {
		defer close(p.ended)
		defer file.Close()
		_ = cmd.Wait() // ProcessState has the outcome
	}()
	return p, nil
}

// readyLine watches an output for the line "ready key=value …", by which a node says that it serves.
type readyLine struct {
	unfinished []byte
	// fields are set before seen is closed.
	fields map[string]string
	seen   chan struct{}
}

// Write implements io.Writer.
func (r *readyLine) Write(b []byte) (int, error) {
	for part := range bytes.Lines(b) {
		if r.fields != nil {
			break
		}
		r.unfinished = append(r.unfinished, part...)
		if !bytes.HasSuffix(part, []byte("\n")) {
			break
		}
		if line, ok := strings.CutPrefix(string(r.unfinished), "ready "); ok {
			r.fields = map[string]string{}
			for field := range strings.FieldsSeq(line) {
				key, value, _ := strings.Cut(field, "=")
				r.fields[key] = value
			}
			close(r.seen)
		}
		r.unfinished = nil
	}
	return len(b), nil
}

// Ready is closed when the process has printed its ready line.
func (p *Process) Ready() <-chan struct{} { return p.line.seen }

// Field returns a value of the ready line, such as a port. The process must be ready.
func (p *Process) Field(key string) string { return p.line.fields[key] }

// Ended is closed when the process has exited.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Runs reports whether the process has not ended yet.
func (p *Process) Runs() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Await waits for the ready line. Its error continues a sentence that begins with the name of the process.
func (p *Process) Await(ctx context.Context, limit time.Duration) error {
	select {
	case <-p.Ready():
		return nil
	case <-p.ended:
		return fmt.Errorf("has ended before it was ready (%s). Its log ends with: %s", p.ProcessState, p.Tail(3))
	case <-time.After(limit):
		return fmt.Errorf("is not ready after %s. Its log ends with: %s", limit, p.Tail(3))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Kill ends the process as a crash would, and waits for that.
func (p *Process) Kill() {
	_ = p.Process.Kill() // it may have ended by itself
	<-p.ended
}

// Tail returns the last lines of the log.
func (p *Process) Tail(lines int) string { return Tail(p.log, lines) }

// Tail returns the last lines of a file, or why it cannot be read.
func Tail(path string, lines int) string {
	b, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	all := strings.Split(strings.TrimRight(string(b), "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// givenPorts has the results of FreePort, since their servers may not listen yet.
var givenPorts sync.Map

// FreePort returns a port of 127.0.0.1 that nothing listens on, and that no other call has returned. It lies below the
// ports that the kernel hands out, which an outgoing connection could take before the server listens.
func FreePort(ctx context.Context) (int, error) {
	var why error
	for range 1000 {
		port := 12000 + rand.IntN(20000)
		if _, given := givenPorts.LoadOrStore(port, true); given {
			continue
		}
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprint("127.0.0.1:", port))
		if err == nil {
			return port, l.Close()
		}
		why = err
	}
	return 0, errors.Join(errors.New("cannot find a free port"), why)
}
