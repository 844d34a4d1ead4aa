package sim

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// twoHosts has incarnations without a process: a fault that did nothing would make any run pass.
func twoHosts(t *testing.T) (c *cluster, a, b *incarnation) {
	c = &cluster{settings: defaults, t: t, history: &history{}, streams: map[string]uint64{}}
	c.net = newNetwork(c.random("network"), c.delay)
	a, b = newIncarnation(c.newNode("a", 1)), newIncarnation(c.newNode("b", 2))
	a.node.incarnation, b.node.incarnation = a, b
	return c, a, b
}

func TestNetworkFaults(t *testing.T) {
	timeout := os.ErrDeadlineExceeded
	for _, test := range []struct {
		name  string
		fault func(c *cluster, a, b *node)
		// What a's reads end with, during the fault and after it; nil is b's byte.
		during, after error
	}{
		{"none", func(*cluster, *node, *node) {}, nil, timeout},
		{"cut", func(c *cluster, a, b *node) { c.cut(b, a) }, timeout, nil},
		{"cut the other way", func(c *cluster, a, b *node) { c.cut(a, b) }, nil, timeout},
		{"stall", func(c *cluster, a, b *node) { c.stall(1500*time.Millisecond, b, a) }, timeout, nil},
		{"reset", func(c *cluster, _, b *node) { c.reset(b) }, syscall.ECONNRESET, syscall.ECONNRESET},
		{"refused", func(c *cluster, a, b *node) { c.refuse(a, b) }, syscall.ECONNRESET, syscall.ECONNRESET},
		{"refused the other way", func(c *cluster, a, b *node) { c.refuse(b, a) }, nil, timeout},
		{"lost", func(c *cluster, _, _ *node) { c.before(1, event{kind: reply}, (*op).lose) }, timeout, timeout},
		{"killed", func(_ *cluster, _, b *node) { b.kill() }, io.EOF, io.EOF},
		{"killed after its reply", func(c *cluster, _, b *node) { c.after(1, event{node: b}, func(*op) { b.kill() }) }, nil, io.EOF},
		{"without power", func(_ *cluster, _, b *node) { b.powerOff() }, timeout, syscall.ECONNRESET},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, a, b := twoHosts(t)
			port := b.listen(mysqlPort)
			near, err := a.dial(context.Background(), "tcp", port.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			far, err := port.Accept()
			if err != nil {
				t.Fatal(err)
			}
			read := func(c net.Conn) error {
				_ = c.SetReadDeadline(time.Now().Add(time.Second))
				_, err := c.Read(make([]byte, 1))
				return err
			}
			test.fault(c, a.node, b.node)
			_, _ = near.Write([]byte("?")) // the reads tell
			_, _ = far.Write([]byte("!"))
			during := read(near)
			c.mend()
			c.net.powerOn(b.node)
			if after := read(near); !errors.Is(during, test.during) || !errors.Is(after, test.after) {
				t.Errorf("%s: reads end with %v, then with %v", test.name, during, after)
			}
		})
	}
}

// After a failed write, gRPC retries a call without a pause until the connection's reader has failed
// too. No timer of the bubble fires meanwhile, so this test hangs if the reader needs one.
func TestABrokenConnectionWakesItsReader(t *testing.T) {
	for _, fault := range []func(*cluster, *node){(*cluster).reset, func(_ *cluster, n *node) { n.kill() }} {
		synctest.Test(t, func(t *testing.T) {
			c, a, b := twoHosts(t)
			near, err := a.dial(context.Background(), "tcp", b.listen(mysqlPort).Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			_ = near.SetReadDeadline(time.Now().Add(time.Hour)) // only a timer that is already set fires late
			read := make(chan error, 1)
			go func() {
				_, err := near.Read(make([]byte, 1))
				read <- err
			}()
			synctest.Wait()
			fault(c, a.node)
			for len(read) == 0 {
				runtime.Gosched()
			}
			if <-read == nil {
				t.Error("the read succeeded")
			}
		})
	}
}

func TestDiskFaults(t *testing.T) {
	const name = walDir + "/db/table/file"
	left := func(crash func(*node)) (sizes []int) {
		for seed := range uint64(40) {
			synctest.Test(t, func(t *testing.T) {
				c, l, _ := twoHosts(t)
				c.seed, l.disk = seed, &disk{MemFS: vfs.NewCrashableMem(), incarnation: l}
				if err := l.disk.MkdirAll(walDir+"/db/table", 0o755); err != nil {
					t.Fatal(err)
				}
				f, err := l.disk.Create(name, vfs.WriteCategoryUnspecified)
				if err != nil {
					t.Fatal(err)
				}
				for dir := name; dir != "/"; {
					dir = path.Dir(dir)
					if d, err := l.disk.OpenDir(dir); err != nil || d.Sync() != nil {
						t.Fatal("cannot sync", dir)
					}
				}
				c.before(1, event{kind: walSync}, func(o *op) { crash(o.node) })
				for _, text := range []string{"head", "ab", "too late"} {
					if _, err := f.Write([]byte(text)); err != nil || f.Sync() != nil {
						t.Fatal("cannot write", text)
					}
				}
				data, err := readFile(l.node.files, name)
				if err != nil {
					t.Fatal(err)
				}
				sizes = append(sizes, len(bytes.TrimRight(data, "\x00")))
			})
		}
		slices.Sort(sizes)
		return slices.Compact(sizes)
	}
	if sizes := left((*node).kill); !slices.Equal(sizes, []int{6}) {
		t.Errorf("a kill leaves files of %v bytes", sizes)
	}
	if sizes := left((*node).powerOff); !slices.Equal(sizes, []int{4, 5, 6}) {
		t.Errorf("a power failure leaves files of %v bytes", sizes)
	}
}

func TestATornFileHasWholeBlocks(t *testing.T) {
	written := bytes.Repeat([]byte{1}, 3*blockBytes)
	for seed := range uint64(20) {
		fs := vfs.NewMem()
		f, err := fs.Create("wal", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(f.Close(), tear(fs, "wal", written, rand.New(rand.NewPCG(seed, 0)))); err != nil {
			t.Fatal(err)
		}
		if data, err := readFile(fs, "wal"); err != nil || len(data)%blockBytes != 0 {
			t.Errorf("seed %d leaves %d bytes: %v", seed, len(data), err)
		}
	}
}
