package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dorisgo/internal/launch"
)

// Server is a dorisgo or a peer, of one or more processes, that a measurement started
// itself, on loopback, with data in a directory of its own.
type Server struct {
	Target
	procs []*process
	// account, if set, is whom a peer runs as.
	account *syscall.SysProcAttr
	// noPort is the first error of FreePort.
	noPort error
}

const (
	startTimeout = 60 * time.Second
	endTimeout   = 45 * time.Second
)

// StartServer makes a temporary directory, in which start runs the server's programs. For a peer it calls Serve, and
// sets Login or calls Speak.
func StartServer(name string, start func(*Server) error) (*Server, error) {
	dir, err := os.MkdirTemp("", "dorisgo-bench-")
	if err != nil {
		return nil, err
	}
	s := &Server{Target: Target{Name: name, Dir: dir}}
	if err := start(s); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot start %s: %w", name, err), s.Stop())
	}
	for _, p := range s.procs {
		s.PIDs = append(s.PIDs, p.Cmd.Process.Pid)
	}
	return s, nil
}

// StartOurs starts a cluster, or without backends a standalone. Keys of sets go to the role that they are prefixed
// with: fe:key=value, be:key=value.
func StartOurs(ctx context.Context, binary string, frontends, backends int, sets []string) (*Server, error) {
	// A temporary directory needs no reserve.
	sets = append([]string{"be:storage_ballast_bytes=-1"}, sets...)
	return StartServer("dorisgo", func(s *Server) error {
		s.Doris = true
		s.Login.User = "root"
		if backends > 0 {
			return s.startCluster(ctx, binary, frontends, backends, sets)
		}
		return s.startStandalone(ctx, binary, sets)
	})
}

func (s *Server) startStandalone(ctx context.Context, binary string, sets []string) error {
	p, err := s.start(ctx, binary, "standalone", append(of("fe:", sets), of("be:", sets)...),
		"standalone", "--data-dir", filepath.Join(s.Dir, "data"), "--mysql-port", "0", "--fe-http-port", "0", "--be-http-port", "0")
	if err != nil {
		return err
	}
	s.Login.Addr = loopback(p.Field("mysql"))
	s.HTTP, s.Frontend = loopback(p.Field("be_http")), loopback(p.Field("fe_http"))
	s.Metrics = []string{s.HTTP}
	return nil
}

// startCluster starts some FEs and BEs, each as a process. Clients go to the first FE, whether it leads or not.
func (s *Server) startCluster(ctx context.Context, binary string, frontends, backends int, sets []string) error {
	common := []string{"listen_host=127.0.0.1", "advertise_host=127.0.0.1", "cluster_token=" + rand.Text()}
	fe, err := s.startFrontends(ctx, binary, frontends, slices.Concat(common, of("fe:", sets)))
	if err != nil {
		return err
	}
	s.Login.Addr, s.Frontend = loopback(fe.Field("mysql")), loopback(fe.Field("http"))
	for i := range backends {
		own := []string{
			"webserver_port=0", "be_port=0", "be_gossip_port=0",
			fmt.Sprintf("heartbeat_service_port=%d", 9050+i), // no two BEs of a host have the same
			"storage_root_path=" + filepath.Join(s.Dir, fmt.Sprint("storage", i+1)),
			"frontends=" + loopback(fe.Field("rpc")), "gossip_seeds=" + loopback(fe.Field("gossip")),
		}
		be, err := s.start(ctx, binary, fmt.Sprint("be", i+1), slices.Concat(own, common, of("be:", sets)), "be", "start")
		if err != nil {
			return err
		}
		s.HTTP = loopback(be.Field("http"))
		s.Metrics = append(s.Metrics, s.HTTP)
	}
	return nil
}

// startFrontends returns the first. Several must know each other's ports beforehand, and none is ready alone.
func (s *Server) startFrontends(ctx context.Context, binary string, n int, sets []string) (*process, error) {
	ports := []string{"0"}
	if n > 1 {
		ports = nil
		for range n {
			ports = append(ports, s.FreePort(ctx))
		}
		sets = append(sets, "frontends=127.0.0.1:"+strings.Join(ports, ",127.0.0.1:"))
	}
	for i, port := range ports {
		node := fmt.Sprint("fe", i+1)
		own := []string{"query_port=0", "http_port=0", "rpc_port=" + port, "edit_log_port=0", "fe_gossip_port=0", "meta_dir=" + filepath.Join(s.Dir, node)}
		if _, err := s.run(binary, node, append(own, sets...), "fe", "start"); err != nil {
			return nil, err
		}
	}
	for _, fe := range s.procs {
		if err := fe.await(ctx); err != nil {
			return nil, err
		}
		s.Metrics = append(s.Metrics, loopback(fe.Field("http")))
	}
	return s.procs[0], nil
}

// Stop ends the processes, the last started first, and removes the data.
func (s *Server) Stop() error {
	var errs []error
	for _, p := range slices.Backward(s.procs) {
		errs = append(errs, p.stop())
	}
	return errors.Join(append(errs, os.RemoveAll(s.Dir))...)
}

func loopback(port string) string { return net.JoinHostPort("127.0.0.1", port) }

func of(role string, sets []string) []string {
	var mine []string
	for _, s := range sets {
		if key, ok := strings.CutPrefix(s, role); ok {
			mine = append(mine, key)
		}
	}
	return mine
}

// process is a child.
type process struct {
	*launch.Process
	name string
	// end asks it to stop.
	end syscall.Signal
}

func (s *Server) start(ctx context.Context, binary, name string, sets []string, args ...string) (*process, error) {
	p, err := s.run(binary, name, sets, args...)
	if err != nil {
		return nil, err
	}
	return p, p.await(ctx)
}

func (s *Server) run(binary, name string, sets []string, args ...string) (*process, error) {
	for _, set := range sets {
		args = append(args, "--set", set)
	}
	// Not CommandContext: it kills, and a server is to stop gracefully.
	return s.add(exec.Command(binary, args...), name, syscall.SIGTERM) //nolint:noctx // stopped by Stop
}

// add starts one more process of the server.
func (s *Server) add(cmd *exec.Cmd, name string, end syscall.Signal) (*process, error) {
	if s.noPort != nil {
		return nil, s.noPort
	}
	started, err := launch.Start(cmd, filepath.Join(s.Dir, fmt.Sprintf("%s-%d.log", name, len(s.procs))))
	if err != nil {
		return nil, err
	}
	p := &process{Process: started, name: name, end: end}
	s.procs = append(s.procs, p)
	return p, nil
}

func (p *process) await(ctx context.Context) error {
	if err := p.Await(ctx, startTimeout); err != nil {
		return fmt.Errorf("%s %w", p.name, err)
	}
	return nil
}

// stop asks the process to end, and kills it if it does not.
func (p *process) stop() error {
	_ = p.Cmd.Process.Signal(p.end) // it may have ended by itself
	select {
	case <-p.Ended():
		if !p.ProcessState.Success() && p.end != syscall.SIGKILL {
			return fmt.Errorf("%s: %s", p.name, p.ProcessState)
		}
		return nil
	case <-time.After(endTimeout):
		p.Kill()
		return fmt.Errorf("%s did not end in %s and was killed", p.name, endTimeout)
	}
}
