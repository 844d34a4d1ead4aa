package bench

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"dorisgo/internal/launch"
	"dorisgo/internal/retry"
)

// Peer is a kind of server that dorisgo is held against. It must be installed: nothing here
// fetches or builds one.
type Peer struct {
	// Name is for the command line.
	Name, title string
	// program is looked for in PATH, then by the patterns in places.
	program string
	places  []string
	does    work
	// syncs says that a write is on disk before it is answered.
	syncs bool
	// note says what makes its figures hard to compare.
	note string
	// start runs the program as a server on loopback.
	start func(ctx context.Context, s *Server, program string, sets []string) error
}

// Peers are all that are known.
var Peers = []*Peer{MariaDB, postgreSQL, clickHouse, victoriaLogs, influxDB}

// Find returns the path of the peer's program. given, unless it is empty, is where the user says it is.
func (p *Peer) Find(given string) (string, error) {
	if given != "" {
		path, err := exec.LookPath(given)
		if err != nil {
			return "", err
		}
		return filepath.Abs(path)
	}
	candidates := []string{p.program}
	for _, pattern := range p.places {
		dirs, _ := filepath.Glob(pattern) // the patterns are well-formed
		for _, dir := range slices.Backward(dirs) {
			candidates = append(candidates, filepath.Join(dir, p.program))
		}
	}
	for _, c := range candidates {
		if path, err := exec.LookPath(c); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is not in PATH", p.program)
}

// Contender is the peer with this program. It gets those of sets that are prefixed with its name.
func (p *Peer) Contender(program string, sets []string) Contender {
	return Contender{Name: p.title, peer: p, Start: func(ctx context.Context) (*Server, error) {
		return StartServer(p.title, func(s *Server) error { return p.start(ctx, s, program, of(p.Name+":", sets)) })
	}}
}

// DropRoot has the server's programs run as an account, or else as nobody, if this process is root's.
func (s *Server) DropRoot(account string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	u, err := user.Lookup(account)
	if err != nil { // Debian's mariadb-server-core has the server, but makes no account
		u, err = user.Lookup("nobody")
	}
	if err != nil {
		return fmt.Errorf("it does not run as root, so run this as another user: %w", err)
	}
	var uid, gid uint32
	if _, err := fmt.Sscan(u.Uid+" "+u.Gid, &uid, &gid); err != nil {
		return err
	}
	s.account = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: gid}}
	return os.Chown(s.Dir, int(uid), int(gid))
}

// Prepare runs a tool that makes the server's data directory. It lies beside the server's program, or in PATH.
func (s *Server) Prepare(ctx context.Context, program, tool string, args ...string) error {
	if beside, err := exec.LookPath(filepath.Join(filepath.Dir(program), tool)); err == nil {
		tool = beside
	}
	ctx, cancel := context.WithTimeout(ctx, 2*startTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, tool, args...)
	cmd.Dir, cmd.SysProcAttr, cmd.WaitDelay = s.Dir, s.account, endTimeout
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", tool, err, out[max(0, len(out)-2000):])
	}
	return nil
}

// Serve starts a program that does not say when it is ready, and asks until it is.
func (s *Server) Serve(ctx context.Context, end syscall.Signal, ready func(context.Context) error, program string, args ...string) error {
	name := filepath.Base(program)
	cmd := exec.Command(program, args...) //nolint:noctx // stopped by Stop
	cmd.Dir, cmd.SysProcAttr = s.Dir, s.account
	p, err := s.add(cmd, name, end)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(startTimeout); retry.Sleep(ctx, 50*time.Millisecond); {
		if !p.Runs() {
			return fmt.Errorf("%s ended: %s", name, p.Tail(20))
		}
		if err = ready(ctx); err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s is not ready after %s (%w): %s", name, startTimeout, err, p.Tail(20))
		}
	}
	return ctx.Err()
}

// FreePort is for servers that cannot choose one and report it. If there is none, the next process fails to start.
func (s *Server) FreePort(ctx context.Context) string {
	port, err := launch.FreePort(ctx)
	s.noPort = cmp.Or(s.noPort, err)
	return strconv.Itoa(port)
}

// MariaDBOptions are the options that every measured MariaDB server gets.
var MariaDBOptions = []string{
	"--bind-address=127.0.0.1", "--skip-name-resolve", "--max-connections=1000", "--back-log=1000",
	"--innodb-flush-log-at-trx-commit=1", "--innodb-buffer-pool-size=1G", "--innodb-log-file-size=1G",
	"--innodb-fast-shutdown=2", "--innodb-flush-method=fsync", "--max-prepared-stmt-count=1000000",
}

// MariaDB syncs its redo log for each group of commits. It keeps no binary log, which a server
// without replicas does not need to be durable, and like dorisgo reads through the page cache.
var MariaDB = &Peer{
	Name: "mariadb", title: "MariaDB", program: "mariadbd", places: []string{"/usr/sbin", "/usr/local/sbin"},
	does: inserts | upserts | manyTables | reads | readBeside, syncs: true,
	note: "has a buffer pool of 1 GB and no binary log. Pages that it writes at a later checkpoint are not counted.",
	start: func(ctx context.Context, s *Server, program string, sets []string) error {
		if err := s.DropRoot("mysql"); err != nil {
			return err
		}
		// A MariaDB that starts removes the temporary tables in its tmpdir, even those of another.
		data, temp := "--datadir="+filepath.Join(s.Dir, "data"), "--tmpdir="+s.Dir
		if err := s.Prepare(ctx, program, "mariadb-install-db", "--no-defaults", data, temp, "--auth-root-authentication-method=normal", "--skip-test-db"); err != nil {
			return err
		}
		port := s.FreePort(ctx)
		args := append([]string{"--no-defaults", data, temp, "--socket=" + filepath.Join(s.Dir, "s"), "--pid-file=" + filepath.Join(s.Dir, "pid"), "--port=" + port}, MariaDBOptions...)
		for _, set := range sets {
			args = append(args, "--"+set)
		}
		s.Login = Login{Addr: loopback(port), User: "root"}
		return s.Serve(ctx, syscall.SIGTERM, s.Login.Try, program, args...)
	},
}

// Try logs in and out again.
func (l Login) Try(ctx context.Context) error {
	c, err := Dial(ctx, l)
	if err != nil {
		return err
	}
	return c.Close()
}
