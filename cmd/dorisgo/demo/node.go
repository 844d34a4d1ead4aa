package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	host = "127.0.0.1"
	// MaxPortOffset keeps all ports below 65536.
	MaxPortOffset = 56000
	// startTime bounds the start of a node, also on a very busy machine.
	startTime = 2 * time.Minute
)

// node is a frontend or a backend, whether or not it runs. Its methods belong to the goroutine of the commands.
type node struct {
	name, role string
	// address is how the page and the status name the node.
	address string
	// ports are those that it listens on, by key.
	ports    map[string]int
	settings []string
	// otherPorts is the command to try if one of the ports is taken.
	otherPorts string
	// process is nil before the first start.
	process *process
}

type process struct {
	cmd *exec.Cmd
	log string
	// ready is closed when the node serves, and ended when it has exited.
	ready, ended chan struct{}
}

// newNode describes frontend or backend number i, from 1.
func (d *demo) newNode(role string, i int) *node {
	offset := d.offset
	n := &node{name: role + strconv.Itoa(i), role: role}
	n.otherPorts = fmt.Sprintf("%s demo --port-offset %d", d.program, (offset+100)%MaxPortOffset)
	at := func(port int) string { return net.JoinHostPort(host, strconv.Itoa(port+offset)) }
	n.settings = []string{"listen_host=" + host, "advertise_host=" + host, "frontends=" + at(9021) + "," + at(9022) + "," + at(9023)}
	base := offset + i
	if role == "fe" {
		n.address = at(9010 + i)
		n.ports = map[string]int{"query_port": 9029 + base, "http_port": 8029 + base, "edit_log_port": 9010 + base, "rpc_port": 9020 + base}
		n.settings = append(n.settings, "fe_gossip_port=0", "meta_dir=meta")
		return n
	}
	n.address = at(9050 + i)
	n.ports = map[string]int{"webserver_port": 8040 + base, "be_port": 9060 + base}
	n.settings = append(n.settings, "be_gossip_port=0", "heartbeat_service_port="+strconv.Itoa(9050+base),
		"storage_root_path=storage", "storage_ballast_bytes=-1", "mem_limit=512M")
	return n
}

func (n *node) runs() bool {
	if n.process == nil {
		return false
	}
	select {
	case <-n.process.ended:
		return false
	default:
		return true
	}
}

// checkPorts finds a port that is taken, which the node itself would report only in its log.
func (n *node) checkPorts(ctx context.Context) error {
	for _, port := range slices.Sorted(maps.Values(n.ports)) {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if errors.Is(err, syscall.EADDRINUSE) {
			return fmt.Errorf("port %d, which %s needs, is taken, perhaps by another dorisgo: stop that program, or move the demo's ports, as in %s", port, n.name, n.otherPorts)
		}
		if err == nil {
			err = l.Close()
		}
		if err != nil {
			return fmt.Errorf("%s cannot listen on port %d: %w", n.name, port, err)
		}
	}
	return nil
}

// start does not wait until the node is ready, since a frontend never is by itself.
func (n *node) start(ctx context.Context, dir *workDir) error {
	if err := n.checkPorts(ctx); err != nil {
		return err
	}
	cmd, err := child(nodeName, n.role, "start")
	if err != nil {
		return err
	}
	for _, setting := range n.settings {
		cmd.Args = append(cmd.Args, "--set", setting)
	}
	for key, port := range n.ports {
		cmd.Args = append(cmd.Args, "--set", key+"="+strconv.Itoa(port))
	}
	cmd.Dir = filepath.Join(dir.path, n.name)
	home, err := filepath.Abs(dir.path) // for the cluster token
	if err != nil {
		return err
	}
	cmd.Env = append(cmd.Env, "HOME="+home, "XDG_CONFIG_HOME=")
	if dir.inUse != nil {
		cmd.ExtraFiles = []*os.File{dir.inUse}
	}
	p, err := launch(cmd)
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", n.name, err)
	}
	n.process = p
	return nil
}

func launch(cmd *exec.Cmd) (*process, error) {
	if err := os.MkdirAll(cmd.Dir, 0o700); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, log: filepath.Join(cmd.Dir, "log"), ready: make(chan struct{}), ended: make(chan struct{})}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stderr = log
	if _, err := cmd.StdinPipe(); err != nil { // cmd keeps it open
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	go func() {
		defer close(p.ended)
		if line, _ := bufio.NewReader(out).ReadString('\n'); strings.HasPrefix(line, "ready ") {
			close(p.ready)
		}
		_, _ = io.Copy(io.Discard, out) // until the node ends
		_ = cmd.Wait()                  // ProcessState has the outcome
	}()
	return p, nil
}

// kill ends the node as a crash would.
func (n *node) kill() {
	if n.runs() {
		_ = n.process.cmd.Process.Kill() // it may just have ended
		<-n.process.ended
	}
}

// awaitReady returns an error that continues the name of the node.
func (p *process) awaitReady(ctx context.Context) error {
	select {
	case <-p.ready:
		return nil
	case <-p.ended:
		return fmt.Errorf("has ended before it was ready (%s). Its last log line: %s", p.cmd.ProcessState, p.lastLogLine())
	case <-time.After(startTime):
		return fmt.Errorf("is not ready after %s. Its last log line: %s", startTime, p.lastLogLine())
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *process) lastLogLine() string {
	b, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	text := strings.TrimSpace(string(b))
	return text[strings.LastIndexByte(text, '\n')+1:]
}
