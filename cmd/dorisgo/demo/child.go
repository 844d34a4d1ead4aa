package demo

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

// A demo that is killed cannot clean up, and only Linux can have the kernel end a process with its parent.
// So the children watch pipes, which close however the demo ends. A node exits when its standard input ends.
// The cleaner owns the temporary directory, and removes it once the demo and every node have closed its
// standard input, so that no node can still write there.

// The children are this binary under other names.
const (
	nodeName    = "dorisgo-demo-node"
	cleanerName = "dorisgo-demo-cleaner"
)

// RunChild must be called first in main. It returns at once unless a demo has started this process.
func RunChild() {
	switch os.Args[0] {
	case nodeName:
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the pipe too
			os.Exit(0)
		}()
	case cleanerName:
		if err := clean(); err != nil {
			fmt.Fprintln(os.Stderr, "error: the demo's temporary directory:", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
}

func clean() error {
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGPIPE)
	dir, err := os.MkdirTemp("", "dorisgo-demo-")
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, dir)
	_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the pipe too
	return os.RemoveAll(dir)
}

// child returns a command that runs this binary in a session of its own, where Ctrl-C does not reach it.
func child(name string, args ...string) (*exec.Cmd, error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("cannot find the binary of dorisgo: %w", err)
	}
	// Variables that configure the user's own nodes must not reach these.
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "DORISGO_") })
	return &exec.Cmd{Path: binary, Args: append([]string{name}, args...), Env: env, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}, nil
}

// workDir holds the data and logs of the nodes.
type workDir struct {
	path string
	// cleaner removes the directory when all copies of inUse are closed. Both are nil if the user keeps it.
	cleaner *exec.Cmd
	inUse   *os.File
}

func openWorkDir(keep string) (*workDir, error) {
	if keep == "" {
		return temporaryDir()
	}
	if entries, _ := os.ReadDir(keep); len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: give --data-dir a new directory", keep)
	}
	return &workDir{path: keep}, os.MkdirAll(keep, 0o700)
}

func temporaryDir() (*workDir, error) {
	cleaner, err := child(cleanerName)
	if err != nil {
		return nil, err
	}
	in, inUse, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	cleaner.Stdin, cleaner.Stderr = in, os.Stderr
	out, err := cleaner.StdoutPipe()
	if err == nil {
		err = cleaner.Start()
	}
	if err != nil {
		return nil, errors.Join(err, inUse.Close())
	}
	d := &workDir{cleaner: cleaner, inUse: inUse}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		_ = d.close() // the cleaner has printed the reason
		return nil, errors.New("cannot make a temporary directory: set TMPDIR, or give --data-dir")
	}
	d.path = strings.TrimSuffix(line, "\n")
	return d, nil
}

// close waits until a temporary directory is removed. The nodes must have ended.
func (d *workDir) close() error {
	if d.cleaner == nil {
		return nil
	}
	return errors.Join(d.inUse.Close(), d.cleaner.Wait())
}
