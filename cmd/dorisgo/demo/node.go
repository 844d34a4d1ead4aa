package demo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"dorisgo/internal/launch"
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
	process *launch.Process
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

func (n *node) runs() bool { return n.process != nil && n.process.Runs() }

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
	if err := os.MkdirAll(cmd.Dir, 0o700); err != nil {
		return err
	}
	if _, err := cmd.StdinPipe(); err != nil { // cmd keeps it open
		return err
	}
	p, err := launch.Start(cmd, filepath.Join(cmd.Dir, "log"))
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", n.name, err)
	}
	n.process = p
	return nil
}

// kill ends the node as a crash would.
func (n *node) kill() {
	if n.process != nil {
		n.process.Kill()
	}
}
