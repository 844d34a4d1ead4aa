package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/internal/retry"
)

// relayHost is what nodes advertise. They listen on 127.0.0.1, and so reach each other through the relay.
const relayHost = "127.0.0.2"

// linkRelay carries the connections among nodes, and can delay them. Gossip always passes.
type linkRelay struct {
	tb testing.TB
	// nodes has the *process of each process id.
	nodes sync.Map
	fault atomic.Pointer[slowLinks]
}

// slowLinks are those between a sick node and others, in both directions.
type slowLinks struct {
	sick   *process
	others []*process
	delay  time.Duration
}

func (f *slowLinks) between(a, b *process) time.Duration {
	if f != nil && (a == f.sick && slices.Contains(f.others, b) || b == f.sick && slices.Contains(f.others, a)) && a != b {
		return f.delay
	}
	return 0
}

var portLine = regexp.MustCompile(`_port = (\d+)`)

// add takes a node that has not started, and whose last argument is its configuration file.
func (r *linkRelay) add(p *process) {
	conf, err := os.ReadFile(p.args[len(p.args)-1])
	if err != nil {
		r.tb.Fatal(err)
	}
	p.args = append(p.args, "--set", "advertise_host="+relayHost)
	spawn := p.spawn
	p.spawn = func(cmd *exec.Cmd) error {
		err := spawn(cmd)
		if err == nil {
			r.nodes.Store(cmd.Process.Pid, p)
		}
		return err
	}
	for _, m := range portLine.FindAllStringSubmatch(string(conf), -1) {
		front, back := relayHost+":"+m[1], netip.MustParseAddrPort("127.0.0.1:"+m[1])
		tcp, tcpErr := net.Listen("tcp", front)
		udp, udpErr := net.ListenPacket("udp", front)
		if err := errors.Join(tcpErr, udpErr); err != nil {
			r.tb.Fatal(err)
		}
		r.tb.Cleanup(func() { tcp.Close(); udp.Close() })
		go func() {
			for conn, err := tcp.Accept(); err == nil; conn, err = tcp.Accept() {
				go r.carry(conn, p, back)
			}
		}()
		go func() {
			packet := make([]byte, 64<<10)
			for n, _, err := udp.ReadFrom(packet); err == nil; n, _, err = udp.ReadFrom(packet) {
				udp.WriteTo(packet[:n], net.UDPAddrFromAddrPort(back))
			}
		}()
	}
}

// carry returns when both directions have ended, at the latest with the processes.
func (r *linkRelay) carry(near net.Conn, acceptor *process, addr netip.AddrPort) {
	defer near.Close()
	far, err := net.Dial("tcp", addr.String())
	if err != nil {
		return
	}
	defer far.Close()
	dialer := r.dialerOf(near)
	delay := func() time.Duration { return r.fault.Load().between(dialer, acceptor) }
	var both sync.WaitGroup
	both.Go(func() { r.pass(near, far, delay) })
	both.Go(func() { r.pass(far, near, delay) })
	both.Wait()
}

// dialerOf finds the node that has the other end of a connection, or nil.
func (r *linkRelay) dialerOf(conn net.Conn) *process {
	table, _ := os.ReadFile("/proc/net/tcp")
	socket := fmt.Sprintf(`:%04X \w+:%04X 01(?: +\S+){5} (\d+)`, conn.RemoteAddr().(*net.TCPAddr).Port, conn.LocalAddr().(*net.TCPAddr).Port)
	inode := regexp.MustCompile(socket).FindSubmatch(table)
	for pid, p := range r.nodes.Range {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
		for _, f := range files {
			if to, _ := os.Readlink(f); inode != nil && to == fmt.Sprintf("socket:[%s]", inode[1]) {
				return p.(*process)
			}
		}
	}
	return nil
}

// pass copies one direction.
func (r *linkRelay) pass(from, to net.Conn, delay func() time.Duration) {
	type segment struct {
		due  time.Time
		data []byte
	}
	queue := make(chan segment, 4096)
	go func() {
		defer close(queue)
		buf := make([]byte, 32<<10)
		for {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			queue <- segment{time.Now().Add(delay()), slices.Clone(buf[:n])}
		}
	}()
	for s := range queue {
		retry.Sleep(r.tb.Context(), time.Until(s.due))
		to.Write(s.data) // the other direction notices a broken connection
	}
	retry.Sleep(r.tb.Context(), delay())
	to.Close()
}
