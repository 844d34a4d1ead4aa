package e2e

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// The addresses of the two machines. The second ones are reserved for documentation, and count as public.
const (
	nearAddress, farAddress = "10.77.0.1", "10.77.0.2"
	nearPublic, farPublic   = "203.0.113.1", "203.0.113.2"
)

// nobody is another user of a machine.
const nobody = 65534

// machine is a network namespace with no way out but to its peer, and a home directory.
type machine struct {
	t    *testing.T
	home string
	// work is done by a thread that lives in the namespace.
	work   chan func()
	thread int
}

// twoMachines joins two new machines by a cable. All their ports are free.
func twoMachines(t *testing.T) (near, far *machine) {
	if _, err := exec.LookPath("ip"); err != nil || os.Geteuid() != 0 {
		t.Skip("network namespaces and other users need root and the command ip")
	}
	near, far = newMachine(t), newMachine(t)
	near.must("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", fmt.Sprint(far.thread))
	for m, addresses := range map[*machine][2]string{near: {nearAddress, nearPublic}, far: {farAddress, farPublic}} {
		m.must("sh", "-ec", fmt.Sprintf("ip link set lo up; ip link set eth0 up; ip addr add %s/24 dev eth0; ip addr add %s/24 dev eth0", addresses[0], addresses[1]))
	}
	return near, far
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, home: t.TempDir(), work: make(chan func())}
	// Only the node itself may keep other users out.
	if err := cmp.Or(os.Chmod(m.home, 0o755), os.Chmod(filepath.Dir(m.home), 0o755)); err != nil {
		t.Fatal(err)
	}
	go func() {
		runtime.LockOSThread() // for good, so that the thread ends with the goroutine
		for f := range m.work {
			f()
		}
	}()
	t.Cleanup(func() { close(m.work) })
	if err := m.do(func() error { m.thread = unix.Gettid(); return unix.Unshare(unix.CLONE_NEWNET) }); err != nil {
		t.Skipf("this root may not make a network namespace: %v", err)
	}
	return m
}

func (m *machine) do(f func() error) error {
	done := make(chan error)
	m.work <- func() { done <- f() }
	return <-done
}

func (m *machine) env() []string { return []string{"HOME=" + m.home, "XDG_CONFIG_HOME="} }

// node is a process of the machine that has not started.
func (m *machine) node(name string, args ...string) *process {
	p := newProcess(m.t, name, m.t.TempDir(), args...)
	p.workDir, p.spawn = m.home, func(cmd *exec.Cmd) error { return m.do(cmd.Start) }
	p.env = append(m.env(), "DORISGO_STORAGE_BALLAST_BYTES=-1", "DORISGO_MAX_BACKEND_HEARTBEAT_FAILURE_TOLERANCE_COUNT=1000")
	return p
}

// runAs returns what a command prints, and its error behind that.
func (m *machine) runAs(user uint32, command ...string) string {
	var out strings.Builder
	cmd := exec.CommandContext(m.t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.home, &out, &out
	cmd.Env = append(m.env(), "PATH="+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
	err := m.do(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		fmt.Fprint(&out, failedMark, err)
	}
	return out.String()
}

const failedMark = "\nfailed: "

func (m *machine) must(command ...string) string {
	m.t.Helper()
	out := m.runAs(0, command...)
	if strings.Contains(out, failedMark) {
		m.t.Fatalf("%q: %s", command, out)
	}
	return out
}

// want runs a command as root, which has to print a text.
func (m *machine) want(text string, command ...string) {
	m.t.Helper()
	if out := m.runAs(0, command...); !strings.Contains(out, text) {
		m.t.Errorf("%q prints %q, want %q", command, out, text)
	}
}

// capture returns the packets that pass the cable during f.
func (m *machine) capture(f func()) string {
	var socket int
	if err := m.do(func() (err error) {
		const allProtocols = unix.ETH_P_ALL << 8 // in network byte order
		if socket, err = unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, allProtocols); err != nil {
			return err
		}
		return unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20)
	}); err != nil {
		m.t.Fatal(err)
	}
	defer unix.Close(socket)
	f()
	var seen []byte
	for packet := make([]byte, 1<<17); ; {
		n, from, err := unix.Recvfrom(socket, packet, 0)
		if err != nil {
			break
		}
		if from.(*unix.SockaddrLinklayer).Hatype != unix.ARPHRD_LOOPBACK {
			seen = append(seen, packet[:n]...)
		}
	}
	if len(seen) == 0 {
		m.t.Error("nothing was captured")
	}
	return string(seen)
}
