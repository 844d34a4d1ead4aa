package be

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/groupcommit/wal"
	"dorisgo/storage"
)

// TestDiscardKeepsQuarantinedWALs: a WAL file that was quarantined may have the only copy
// of acknowledged rows. Everything else goes, and a new backend can begin there.
func TestDiscardKeepsQuarantinedWALs(t *testing.T) {
	fs := vfs.NewMem()
	n := &Node{cfg: Config{FS: fs, Roots: []string{"/disk"}, WALDirs: []string{"/disk/wal"}}, log: slog.New(slog.DiscardHandler)}
	n.cfg.Duck.TempDir = "/disk.spill"
	m, err := wal.Open(fs, n.cfg.WALDirs, wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	quarantined := map[wal.Reason]string{}
	for i, reason := range []wal.Reason{wal.Unknown, wal.Torn} {
		w, err := m.Create(t.Context(), &wal.Header{Label: "group_commit_" + string(reason), DBID: 1, TableID: int64(i)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		w.Seal()
		<-w.Finished()
		if quarantined[reason], err = m.Quarantine(w.Path(), reason); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(m.Close(), fs.MkdirAll("/disk/data/1", 0o755), n.Discard()); err != nil {
		t.Fatal(err)
	}
	for path, stays := range map[string]bool{quarantined[wal.Unknown]: true, quarantined[wal.Torn]: false, "/disk/data": false, "/disk/wal/IDENTITY": false} {
		if _, err := fs.Stat(path); (err == nil) != stays {
			t.Errorf("%s: %v, want it to stay: %t", path, err, stays)
		}
	}
	e, err := storage.Open(t.Context(), storage.Options{FS: fs, Roots: []storage.Root{{Path: "/disk"}}, BallastBytes: -1})
	if err != nil {
		t.Fatalf("a new backend: %v", err)
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
	if m, err = wal.Open(fs, n.cfg.WALDirs, wal.Options{}); err != nil {
		t.Fatalf("a new backend: %v", err)
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
}
