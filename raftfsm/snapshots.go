package raftfsm

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"dorisgo/internal/fsutil"
)

// syncEvery is how many bytes of a snapshot are synced at a time. The one sync of a
// large file at its end would hold up the log on the same disk for seconds, which
// looks like a disk that hangs.
const syncEvery = 8 << 20

// snapshots are those in a data directory, written so that the log continues beside.
type snapshots struct {
	*raft.FileSnapshotStore
	dir string
	// replace, if it is set, asks for a new snapshot in place of one that cannot be read.
	replace func()
}

func openSnapshots(dir string, log *logWriter) (*snapshots, error) {
	files, err := raft.NewFileSnapshotStore(dir, 2, log)
	if err != nil {
		return nil, fmt.Errorf("cannot open the snapshots in %s: %w", dir, err)
	}
	return &snapshots{files, filepath.Join(dir, snapshotDir), nil}, nil
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, at uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(v, index, term, c, at, t)
	if err != nil {
		return nil, err
	}
	unfinished := sink.ID() + ".tmp"
	sum := snapshotSum(&raft.SnapshotMeta{Version: v, Configuration: c, ConfigurationIndex: at})
	if err := fsutil.WriteFile(vfs.Default, filepath.Join(s.dir, unfinished, snapshotSumFile), sum); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	file := s.statePath(unfinished)
	return &syncedSink{SnapshotSink: sink, sync: func() error { return syncFile(file) }}, nil
}

func (s *snapshots) statePath(id string) string { return filepath.Join(s.dir, id, "state.bin") }

// snapshotSumFile has a checksum for the fields of raft's meta.json that nothing else confirms.
// Snapshots of releases up to 0.5.0 lack it.
const snapshotSumFile = "meta.crc"

func snapshotSum(m *raft.SnapshotMeta) []byte {
	fields := fmt.Appendf(nil, "%d %d", m.Version, m.ConfigurationIndex)
	for _, s := range m.Configuration.Servers {
		fields = fmt.Appendf(fields, " %d %s %s", s.Suffrage, s.ID, s.Address)
	}
	return fmt.Appendf(nil, "%08x\n", crc32.Checksum(fields, castagnoli))
}

// snapshotName is the name of a snapshot's folder, with what raft has written into that name.
type snapshotName struct {
	id          string
	term, index uint64
}

// names lists the finished snapshots, newest first. Unlike List, it includes the damaged ones.
func (s *snapshots) names() ([]snapshotName, error) {
	folders, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, fmt.Errorf("cannot list the snapshots: %w", err)
	}
	var names []snapshotName
	for _, folder := range folders {
		name := snapshotName{id: folder.Name()}
		_, err := fmt.Sscanf(name.id, "%d-%d-", &name.term, &name.index)
		if err == nil && !strings.HasSuffix(name.id, ".tmp") {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b snapshotName) int {
		return cmp.Or(cmp.Compare(b.term, a.term), cmp.Compare(b.index, a.index), strings.Compare(b.id, a.id))
	})
	return names, nil
}

// removeUnfinished removes the snapshots that a crash has cut off, and makes the names of the others durable.
func (s *snapshots) removeUnfinished() error {
	folders, err := os.ReadDir(s.dir)
	for _, folder := range folders {
		if strings.HasSuffix(folder.Name(), ".tmp") {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, folder.Name())))
		}
	}
	return errors.Join(err, fsutil.SyncDir(vfs.Default, s.dir))
}

// check reads a snapshot's files, and returns their damage.
func (s *snapshots) check(name snapshotName) error {
	m, state, err := s.FileSnapshotStore.Open(name.id)
	if err != nil {
		return err
	}
	info, err := os.Stat(s.statePath(name.id))
	if err = errors.Join(err, state.Close()); err != nil {
		return err
	}
	sum, err := os.ReadFile(filepath.Join(s.dir, name.id, snapshotSumFile))
	if errors.Is(err, fs.ErrNotExist) {
		sum = snapshotSum(m)
	} else if err != nil {
		return err
	}
	if (snapshotName{m.ID, m.Term, m.Index}) != name || m.Size != info.Size() || !bytes.Equal(sum, snapshotSum(m)) {
		return errors.New("meta.json does not match its checksum")
	}
	return nil
}

func syncFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Open implements raft.SnapshotStore. Raft reads the newest one only, however often that fails.
func (s *snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, r, err := s.FileSnapshotStore.Open(id)
	if err != nil && s.replace != nil {
		s.replace()
	}
	return meta, r, err
}

// syncedSink is a snapshot that is being written.
type syncedSink struct {
	raft.SnapshotSink
	sync    func() error
	written int // since the last sync
}

// Write implements io.Writer.
func (s *syncedSink) Write(b []byte) (n int, err error) {
	for err == nil && n < len(b) {
		var part int
		part, err = s.SnapshotSink.Write(b[n:min(len(b), n+syncEvery-s.written)])
		n += part
		if s.written += part; s.written == syncEvery && err == nil {
			s.written = 0
			err = s.sync()
		}
	}
	return n, err
}
