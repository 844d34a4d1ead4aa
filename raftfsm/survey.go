package raftfsm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// survey is what can be read in a directory whose files may be damaged. Taking it changes nothing.
type survey struct {
	dir string
	// snapshot is the newest intact one, the zero value if there is none. The newer ones are in badSnapshots.
	snapshot     snapshotName
	badSnapshots []snapshotName
	// entries are the intact ones, by index. votes are raft's other keys.
	entries map[uint64]*raft.Log
	votes   map[string][]byte
	// reached and term are the highest index and term of which any file has a trace.
	reached, term uint64
	marked        bool
	// badBolt is set if raft.db has to be written again before bbolt may open it.
	badBolt bool
	// damage lists all that was found. unsure is set if some of it may hide entries or votes.
	damage []string
	unsure bool
	// ioError is set if some of the damage may only be a disk that fails for a moment.
	ioError error
	// torn says that the tail ends in an incomplete frame, as it may after a power cut.
	torn bool
}

// takeSurvey reads a directory.
func takeSurvey(dir string, snaps *snapshots) (*survey, error) {
	s := &survey{dir: dir, entries: map[uint64]*raft.Log{}, votes: map[string][]byte{}}
	mark, marked := logmark.Read(vfs.Default, filepath.Join(dir, markFile))
	s.reached, s.marked = mark.Index, marked
	for _, read := range []func() error{s.readBolt, s.readTail, func() error { return s.readSnapshots(snaps) }} {
		if err := read(); err != nil {
			return nil, err
		}
	}
	s.checkVotes()
	return s, nil
}

func (s *survey) note(file string, damage any) {
	s.damage = append(s.damage, fmt.Sprintf("%s: %v", file, damage))
	if err, ok := damage.(error); ok && errors.Is(err, syscall.EIO) {
		s.ioError = fmt.Errorf("%s: %w", file, err)
	}
}

func (s *survey) readSnapshots(snaps *snapshots) error {
	names, err := snaps.names()
	if err != nil {
		return err
	}
	for _, name := range names {
		s.reached, s.term = max(s.reached, name.index), max(s.term, name.term)
		err := s.checkSnapshot(snaps, name)
		if err == nil {
			s.snapshot = name
			break
		}
		if fsutil.Starved(err) || errors.Is(err, fs.ErrPermission) {
			return err // the snapshot may well be intact
		}
		s.note(filepath.Join(snapshotDir, name.id), err)
		s.badSnapshots = append(s.badSnapshots, name)
	}
	return nil
}

// checkSnapshot says why a snapshot cannot be used. The log has been read.
func (s *survey) checkSnapshot(snaps *snapshots, name snapshotName) error {
	if err := snaps.check(name); err != nil {
		return err
	}
	state, err := os.Open(snaps.statePath(name.id))
	if err != nil {
		return err
	}
	defer state.Close()
	// A snapshot in a newer format is not damaged, so keep it. Restore then reports why it cannot be loaded.
	if applied, ok := meta.SnapshotIndex(state); ok && s.skipsCommands(name, applied) {
		return fmt.Errorf("it lacks the commands after entry %d, which an older release could not read", applied)
	}
	return nil
}

// skipsCommands reports whether the log has a command that a snapshot's name covers, and that its state has not applied.
// Releases up to 0.6.0 can take such a snapshot after they have stopped at an entry of a newer release.
func (s *survey) skipsCommands(name snapshotName, applied uint64) bool {
	e := s.entries[name.index]
	if e == nil || e.Term != name.term { // the snapshot has replaced this log
		return false
	}
	for e != nil && e.Type != raft.LogCommand {
		e = s.entries[e.Index-1]
	}
	return e != nil && e.Index > applied
}

func (s *survey) readBolt() error {
	f, err := os.Open(filepath.Join(s.dir, logFile))
	if errors.Is(err, fs.ErrNotExist) {
		s.noteBolt("it is missing")
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var badEntry error
	err = readBolt(f, info.Size(), map[string]boltVisitor{
		votesBucket: func(key, value []byte) { s.votes[string(key)] = bytes.Clone(value) },
		entriesBucket: func(key, value []byte) {
			e, err := decodeBoltEntry(key, value)
			badEntry = cmp.Or(badEntry, err)
			if err == nil {
				s.add(e)
			}
		},
	})
	if err := cmp.Or(err, badEntry); err != nil {
		s.noteBolt(err)
	}
	return nil
}

// noteBolt records damage in raft.db. Only the mark can show that it has hit no entry that is needed.
func (s *survey) noteBolt(damage any) {
	s.note(logFile, damage)
	s.badBolt, s.unsure = true, s.unsure || !s.marked || s.ioError != nil // an unread page may have a newer vote
}

func (s *survey) add(e *raft.Log) {
	s.entries[e.Index] = e
	s.reached, s.term = max(s.reached, e.Index), max(s.term, e.Term)
}

// number returns the value of one of raft's keys, 0 if the key is absent or damaged.
func (s *survey) number(key string) uint64 {
	if len(s.votes[key]) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(s.votes[key])
}

func (s *survey) readTail() error {
	generation := s.number(tailGeneration)
	if generation == 0 {
		return nil
	}
	data, err := os.ReadFile(filepath.Join(s.dir, tailFile))
	if errors.Is(err, syscall.EIO) {
		s.note(tailFile, err) // and it is too short now
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, end, err := decodeTail(data, generation)
	for _, e := range entries {
		s.add(e)
	}
	switch {
	case err != nil:
		s.note(tailFile, err)
		s.unsure = true
	case !s.marked && bytes.Count(data, []byte{0}) == len(data):
		s.note(tailFile, "it has nothing but zeros")
		s.unsure = true
	case end < len(data) && frameGeneration(data[end:]) == generation:
		s.torn = true
	}
	return nil
}

// checkVotes notes if the node may have forgotten a term or a vote, and could therefore vote twice.
func (s *survey) checkVotes() {
	intact := s.number(currentTerm) >= max(s.term, s.number(lastVoteTerm))
	for key, value := range s.votes {
		intact = intact && (key == lastCandidate || slices.Contains([]string{currentTerm, lastVoteTerm, tailGeneration}, key) && len(value) == 8)
	}
	if s.badBolt && s.votes[currentTerm] == nil {
		s.unsure = true
	} else if !intact {
		s.note(logFile, "its term and vote are damaged, or older than the log")
		s.badBolt, s.unsure = true, true
	}
}

// after returns the entries that follow an index without a gap.
func (s *survey) after(index uint64) (run []*raft.Log) {
	for e := s.entries[index+1]; e != nil; e = s.entries[e.Index+1] {
		run = append(run, e)
	}
	return run
}

// findings describes the damage, and the entries that are missing after the last one that can be used.
func (s *survey) findings(last uint64) []string {
	if last >= s.reached {
		return s.damage
	}
	damage := slices.Clone(s.damage)
	if s.torn {
		damage = append(damage, tailFile+": its last frame is incomplete or damaged")
	}
	return append(damage, fmt.Sprintf("the log in %s and %s ends at entry %d, but it had reached entry %d", logFile, tailFile, last, s.reached))
}

// loss says why the directory may lack something that the node has promised to keep. It is empty if nothing is lost.
func (s *survey) loss() string {
	last := s.snapshot.index + uint64(len(s.after(s.snapshot.index)))
	if last >= s.reached && !s.unsure {
		return ""
	}
	return strings.Join(s.findings(last), "; ")
}

// heal replaces the damaged files of a directory that has lost nothing.
func (s *survey) heal(kept *keptFiles) error {
	if s.badBolt {
		if err := replaceBolt(kept, s.votes, s.after(s.snapshot.index)); err != nil {
			return err
		}
	}
	for _, name := range s.badSnapshots {
		if err := kept.moveSnapshot(name); err != nil {
			return err
		}
	}
	return nil
}

// replaceBolt atomically replaces raft.db with a file that has the votes and entries, and needs no tail.
func replaceBolt(kept *keptFiles, votes map[string][]byte, entries []*raft.Log) error {
	path := filepath.Join(kept.dir, logFile)
	if err := os.RemoveAll(path + ".tmp"); err != nil {
		return err
	}
	db, err := openBolt(path + ".tmp")
	if err != nil {
		return err
	}
	errs := []error{db.StoreLogs(entries)}
	for _, key := range slices.Sorted(maps.Keys(votes)) {
		if key != tailGeneration {
			errs = append(errs, db.Set([]byte(key), votes[key]))
		}
	}
	if err := errors.Join(append(errs, db.Close(), kept.link(logFile), kept.link(tailFile))...); err != nil {
		return fmt.Errorf("cannot replace %s: %w", path, err)
	}
	if err := fsutil.Rename(vfs.Default, path+".tmp", path); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(kept.dir, tailFile)) // the next tail must not overwrite the one that was kept
}

// keptFiles is a folder in the node's directory for the files that a repair or a recovery replaces.
// The folder is created with its first file.
type keptFiles struct{ dir, folder string }

func keepIn(dir string) *keptFiles {
	return &keptFiles{dir, filepath.Join(dir, fmt.Sprintf("replaced-%d", time.Now().UnixMilli()))}
}

func (k *keptFiles) create() error {
	return errors.Join(os.MkdirAll(k.folder, 0o700), fsutil.SyncDir(vfs.Default, k.dir))
}

// link keeps a file, if it exists.
func (k *keptFiles) link(name string) error {
	if err := k.create(); err != nil {
		return err
	}
	if err := fsutil.Keep(vfs.Default, filepath.Join(k.dir, name), filepath.Join(k.folder, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (k *keptFiles) moveSnapshot(name snapshotName) error {
	if err := k.create(); err != nil {
		return err
	}
	return fsutil.Rename(vfs.Default, filepath.Join(k.dir, snapshotDir, name.id), filepath.Join(k.folder, name.id))
}

// lockLog keeps other processes from using a directory's log until unlock is called. It takes the lock that bbolt
// takes on raft.db, so releases of any age respect it.
func lockLog(dir string) (unlock func() error, err error) {
	f, err := os.Open(filepath.Join(dir, logFile))
	if errors.Is(err, fs.ErrNotExist) {
		return func() error { return nil }, nil
	}
	if err != nil {
		return nil, err
	}
	// A process that has just been killed may hold the lock a moment longer.
	for range 20 {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return f.Close, nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return nil, errors.Join(fmt.Errorf("cannot open %s (is another process using it?): %w", f.Name(), err), f.Close())
}
