package be

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/meta"
)

// TestAnOlderCopyOfTheDirectoriesIsRefused: the volume of a backend is put back to a
// snapshot that was taken in the same incarnation, and lacks rows that were acknowledged
// since.
func TestAnOlderCopyOfTheDirectoriesIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startFirstIncarnation(t)
		load := func(i int) {
			t.Helper()
			if _, err := send(t.Context(), l.f, l.n, meta.AsyncMode, i, 1); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2*advanceEvery + l.n.cfg.Heartbeat)
		}
		load(1)
		older := l.disk.CrashClone(vfs.CrashCloneCfg{})
		load(2)
		idle := l.disk.CrashClone(vfs.CrashCloneCfg{})
		time.Sleep(time.Hour)
		kill(l.n)
		_, err := startNode(t.Context(), l.f, older, secondPort)
		if !doriserr.Is(err, doriserr.Conflict) || !strings.Contains(err.Error(), "is an older copy") {
			t.Errorf("a start from the older copy: %v", err)
		}
		// Nothing was written since this one.
		l.disk, l.port = idle, secondPort
		l.start()
		l.want(1000, 2000)
		l.end()
	})
}

// TestNoFlippedBitChangesTheIdentity: a changed file is read as it was, counts as damaged, or is refused with a way out.
func TestNoFlippedBitChangesTheIdentity(t *testing.T) {
	disk, roots := vfs.NewMem(), []string{"/"}
	want := identity{Version: identityVersion, UUID: "0123", ClusterID: "c", MetaEpoch: 1}
	if err := writeIdentity(disk, roots, want); err != nil {
		t.Fatal(err)
	}
	intact, _ := fsutil.ReadFile(disk, "/BACKEND")
	for bit := range 8 * len(intact) {
		flipped := bytes.Clone(intact)
		flipped[bit/8] ^= 1 << (bit % 8)
		fsutil.WriteFile(disk, "/BACKEND", bytes.Clone(flipped))
		got, err := readIdentity(disk, roots, slog.New(slog.DiscardHandler))
		if err != nil && !strings.HasSuffix(err.Error(), "rm /BACKEND") || err == nil && got.UUID != "" && got.who() != want.who() {
			t.Errorf("%q is read as %+v: %v", flipped, got, err)
		}
	}
}

// TestABackendIsRecognizedByItsRoot: it stays the same backend without its identity, at another address too.
func TestABackendIsRecognizedByItsRoot(t *testing.T) {
	for name, damage := range map[string]func(vfs.FS) error{
		"removed": func(fs vfs.FS) error { return fs.Remove("/storage/BACKEND") },
		"zeroed":  func(fs vfs.FS) error { return fsutil.WriteFile(fs, "/storage/BACKEND", make([]byte, 90)) },
	} {
		synctest.Test(t, func(t *testing.T) {
			l := startFirstIncarnation(t)
			if _, err := send(t.Context(), l.f, l.n, meta.AsyncMode, 1, 1); err != nil {
				t.Fatal(err)
			}
			before, disk := l.n, l.disk.CrashClone(vfs.CrashCloneCfg{})
			kill(before)
			_, err := l.f.Propose(t.Context(), &meta.SetBackendAlive{ID: before.ID, BootEpoch: before.Epoch})
			if err := errors.Join(err, damage(disk)); err != nil {
				t.Fatal(err)
			}
			l.n, err = startAt(t.Context(), l.f, disk, "be-2", firstPort, l.f.pipes.Listen(net.JoinHostPort("be-2", strconv.Itoa(firstPort))))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			stored, err := readIdentityFile(disk, "/storage/BACKEND")
			if l.n.ID != before.ID || stored.who() != before.identity.who() {
				t.Errorf("%s: backend %d has become %d, with %+v: %v", name, before.ID, l.n.ID, stored, err)
			}
			l.end()
		})
	}
}
