//go:build powercut

package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// realDisk is the tests' side of a drive.
type realDisk struct {
	tb    testing.TB
	drive *rpc.Client
	// dir is where its file system is mounted.
	dir string
}

func mountDisk(tb testing.TB) *realDisk {
	tb.Helper()
	const needs = "this test needs root, /dev/fuse, loop devices and mkfs.ext4"
	base := tb.TempDir()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		tb.Fatal(err)
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "drive"), os.NewFile(uintptr(pair[1]), "tests")
	d := &realDisk{tb, rpc.NewClient(ours), filepath.Join(base, "mnt")}
	var said strings.Builder
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.ExtraFiles, cmd.Stderr = append(os.Environ(), driveVariable+"="+base), []*os.File{theirs}, &said
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // it outlives Ctrl-C, and then unmounts
	if err := errors.Join(cmd.Start(), theirs.Close()); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		d.drive.Close()
		defer time.AfterFunc(3*driveTime, func() { cmd.Process.Kill() }).Stop()
		if err := cmd.Wait(); err != nil {
			tb.Errorf("the drive: %s: %s", err, &said)
		}
	})
	if err := d.drive.Call("drive.Failed", 0, new(int)); err != nil {
		tb.Fatal("the drive did not start: " + needs)
	}
	return d
}

// order calls a method of the drive.
func (d *realDisk) order(method string, argument any) (answer int) {
	d.tb.Helper()
	select {
	case call := <-d.drive.Go("drive."+method, argument, &answer, nil).Done:
		if call.Error != nil {
			d.tb.Fatalf("the drive's %s: %s", method, call.Error)
		}
	case <-time.After(3 * driveTime):
		d.tb.Fatalf("the drive's %s hangs", method)
	}
	return answer
}

// extents are where the files that match some patterns lie on the drive. See ioctl FS_IOC_FIEMAP.
func (d *realDisk) extents(patterns ...string) (all []extent) {
	d.tb.Helper()
	const fiemap = 0xC020660B
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(filepath.Join(d.dir, pattern))
		for _, path := range paths {
			f, err := os.Open(path)
			if err != nil {
				d.tb.Fatal(err)
			}
			defer f.Close()
			m := struct {
				_, length          int64
				_, found, limit, _ uint32
				extents            [256]struct{ _, start, length, _, _, _, _ int64 }
			}{length: driveBytes, limit: 256}
			if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), fiemap, uintptr(unsafe.Pointer(&m))); errno != 0 {
				d.tb.Fatalf("the extents of %s: %s", path, errno)
			}
			for _, e := range m.extents[:m.found] {
				if e.start > 0 { // otherwise it has no place yet
					all = append(all, extent{e.start, e.start + e.length})
				}
			}
		}
	}
	if len(patterns) > 0 && len(all) == 0 {
		d.tb.Fatalf("nothing of %s is on the drive", patterns)
	}
	return all
}

// TestPowerCutLosesUnsyncedData shows that the rig could notice a missing fsync.
func TestPowerCutLosesUnsyncedData(t *testing.T) {
	d := mountDisk(t)
	synced, unsynced := filepath.Join(d.dir, "synced"), filepath.Join(d.dir, "unsynced")
	f, err := os.Create(synced)
	if err != nil {
		t.Fatal(err)
	}
	write := func(s string) error { _, err := f.WriteAt([]byte(s), 0); return err }
	// The second write leaves the page cache, so only the drive's cache can lose it.
	if err := errors.Join(write("old"), f.Sync(), write("new"), unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT),
		f.Close(), os.WriteFile(unsynced, []byte("new"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if d.order("Reboot", Survivors{}) == 0 {
		t.Error("the drive's cache was empty")
	}
	for path, want := range map[string]string{synced: "old", unsynced: ""} {
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("%s has %q (%v), want %q", path, got, err, want)
		}
	}
}

// outage is a standalone on a drive of its own, and all that was sent to it.
type outage struct {
	*alone
	disk    *realDisk
	rand    *rand.Rand
	ledgers []*ledger
}

// TestPowerCut puts a standalone through some trouble. Then it must start without help, take
// more loads, and have every acknowledged row once after a power cut.
func TestPowerCut(t *testing.T) {
	const pebble = "data/be/storage/meta/"
	troubles := []struct {
		name string
		run  func(*outage)
	}{
		{"writes", func(o *outage) { o.failUnderLoad(Fault{Writes: true}, false) }},
		{"flushes", func(o *outage) { o.failUnderLoad(Fault{Flushes: true}, false) }},
		{"raft-writes", func(o *outage) { o.failUnderLoad(Fault{Writes: true}, true, "data/fe/raft.tail", "data/fe/raft.db") }},
		{"manifest-reads", func(o *outage) { o.failStart(pebble + "MANIFEST-*") }},
		{"log-reads", func(o *outage) { o.failStart(pebble + "*.log") }},
		{"recovery", (*outage).cutRecovery},
		{"first-start", (*outage).cutFirstStarts},
	}
	s := seed(t)
	for round := range rounds(t) {
		for i, trouble := range troubles {
			t.Run(fmt.Sprint(trouble.name, "-", round), func(t *testing.T) {
				o := &outage{disk: mountDisk(t), rand: rand.New(rand.NewPCG(s, uint64(round*len(troubles)+i)))}
				o.alone = newAloneAt(t, "standalone", t.TempDir(), filepath.Join(o.disk.dir, "data"), noFaults)
				trouble.run(o)
				o.cutUnderLoad()
				o.start()
				c := &crashed{tb: t, address: o.address("crash"), wals: o.wals, quarantined: o.quarantined, http: func() []int { return []int{o.beHTTP} }}
				for i, l := range o.ledgers {
					c.converge(i, l)
				}
				c.finish()
				o.stop()
			})
		}
	}
}

// load starts the node and its clients, and returns when they have been at work for a moment.
func (o *outage) load() *workload {
	o.start()
	if len(o.ledgers) == 0 {
		createCrashTables(connect(o.tb, o.address("")), 2, 1)
	}
	w := startWorkload(o.tb, o.rand.Uint64(), len(o.ledgers), o.address("crash"), []int{o.beHTTP}, false, crashTables...)
	o.ledgers = append(o.ledgers, w.ledger)
	w.runFor(o.tb, 200*time.Millisecond+upTo(o.rand, time.Second))
	return w
}

// strike sets a fault, and waits until it has failed a request.
func (o *outage) strike(f Fault) {
	o.disk.order("Fail", f)
	eventually(o.tb, statementTime, "the drive fails a request", func() (bool, string) { return o.disk.order("Failed", 0) > 0, "" })
}

// failUnderLoad has the drive fail for a while, or until the node stops if it must. With
// patterns, only those files fail.
func (o *outage) failUnderLoad(f Fault, mustStop bool, patterns ...string) {
	w := o.load()
	f.Within, f.Spare = o.disk.extents(patterns...), o.rand.IntN(8)
	o.strike(f)
	if mustStop {
		o.wait(stopTime)
	} else {
		time.Sleep(upTo(o.rand, time.Second)) // how long the fault lasts
	}
	failed := o.disk.order("Fail", Fault{})
	time.Sleep(upTo(o.rand, 500*time.Millisecond)) // a node that still runs goes on with what it believes
	o.end()
	w.stop()
	w.wait(o.tb)
	// The page cache stays if it can, since it has pages that never reached the drive. But ext4
	// turns read-only when its journal fails.
	probe, err := os.Create(filepath.Join(o.disk.dir, "probe"))
	if err == nil {
		err = errors.Join(probe.Sync(), probe.Close())
	}
	o.tb.Logf("%d requests failed; the node: %s; the file system: %v", failed, o.running.ProcessState, err)
	if err != nil {
		o.disk.order("Remount", 0)
	}
}

// failStart makes some files unreadable during one start.
func (o *outage) failStart(pattern string) {
	o.cutUnderLoad() // which also empties the page cache
	o.disk.order("Fail", Fault{Reads: true, Within: o.disk.extents(pattern)})
	o.attempt()
	o.end()
	if o.disk.order("Fail", Fault{}) == 0 {
		o.tb.Fatalf("the start did not read %s", pattern)
	}
}

// cutUnderLoad cuts the power at a flush, when the drive's cache has most to lose.
func (o *outage) cutUnderLoad() {
	w := o.load()
	o.strike(Fault{Flushes: true, Spare: o.rand.IntN(20), Cut: true})
	o.reboot()
	w.stop()
	w.wait(o.tb)
}

// cutStart cuts the power during a start, after some flushes. If the node serves before that, it
// cuts the power then and returns false.
func (o *outage) cutStart(flushes int) bool {
	o.disk.order("Fail", Fault{Flushes: true, Spare: flushes, Cut: true})
	o.attempt()
	during := o.disk.order("Failed", 0) > 0
	o.tb.Logf("a start with power for %d flushes; cut short: %t", flushes, during)
	o.reboot()
	return during
}

// cutRecovery cuts the power under load, and again during the next two starts.
func (o *outage) cutRecovery() {
	o.cutUnderLoad()
	for range 2 {
		o.cutStart(o.rand.IntN(60)) // about as many as a start has
	}
}

// cutFirstStarts cuts a very first start at every tenth flush, each time in a new directory.
func (o *outage) cutFirstStarts() {
	for flushes := o.rand.IntN(10); flushes < 300 && o.cutStart(flushes); flushes += 10 {
		o.start()
		o.kill()
		if err := os.RemoveAll(o.dir); err != nil {
			o.tb.Fatal(err)
		}
		o.disk.order("Remount", 0) // so that no cut brings the directory back
	}
}

// attempt starts the node, and waits until it serves or has given up.
func (o *outage) attempt() {
	o.launch()
	select {
	case <-o.running.Ready():
	case <-o.running.Ended():
	case <-time.After(readyTime):
		o.tb.Fatalf("the node neither serves nor ends within %s", readyTime)
	}
}

// end kills the node, unless it has stopped for its disk.
func (o *outage) end() {
	o.endExpected = true
	o.kill()
	if o.running.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL && o.running.ProcessState.ExitCode() != 3 {
		o.tb.Errorf("the node has stopped for its disk with %s, want exit status 3", o.running.ProcessState)
	}
}

// reboot ends the node and the power. Of the drive's cache, nothing, all, some pages or some sectors are left.
func (o *outage) reboot() {
	o.end()
	s := []Survivors{{}, {Bytes: 4096, Chance: 1}, {Bytes: 4096, Chance: 0.5}, {Bytes: 512, Chance: 0.5}}[o.rand.IntN(4)]
	s.Seed = o.rand.Uint64()
	o.tb.Logf("a power cut with %d writes in the cache leaves %+v", o.disk.order("Reboot", s), s)
}
