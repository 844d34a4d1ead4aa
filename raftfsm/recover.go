package raftfsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// Offline is a node's directory that no process uses, as far as its files can be read. Close it.
type Offline struct {
	// ClusterID is empty if no file names the cluster.
	ServerID, ClusterID string
	// Term and Index are those of the last entry, which together say who of several
	// has the longest log; At is when the leader wrote it.
	Term, Index uint64
	At          time.Time
	// State is what the metadata are after that entry.
	State *meta.State
	// Damage lists what cannot be read, or is missing.
	Damage []string

	id     identity
	found  *survey
	snaps  *snapshots
	unlock func() error
}

// Exists reports whether a frontend has ever used a directory.
func Exists(dir string) bool {
	for _, name := range []string{identityFile, logFile, tailFile, markFile} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return true
		}
	}
	snapshots, _ := os.ReadDir(filepath.Join(dir, snapshotDir)) // a missing folder has none
	return len(snapshots) > 0
}

// OpenOffline reads a directory up to its first damage, and changes none of its files. If the directory is
// empty or missing, cluster must name the cluster whose metadata it held.
func OpenOffline(dir, cluster string, logger *slog.Logger) (_ *Offline, err error) {
	if !Exists(dir) && cluster == "" {
		return nil, fmt.Errorf("%q is not the meta_dir of a frontend: it has no %s", dir, logFile)
	}
	o := &Offline{}
	if o.unlock, err = lockLog(dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, o.Close())
		}
	}()
	o.id, err = readIdentity(dir)
	if errors.Is(err, errIdentityLost) {
		o.Damage = []string{err.Error()}
	} else if err != nil {
		return nil, err
	}
	if o.snaps, err = openSnapshots(dir, &logWriter{logger: logger}); err != nil {
		return nil, err
	}
	if o.found, err = takeSurvey(dir, o.snaps); err != nil {
		return nil, err
	}
	if err := o.replay(); err != nil {
		return nil, err
	}
	o.Damage = append(o.Damage, o.found.findings(o.Index)...)
	o.ServerID, o.ClusterID = o.id.ServerID, cmp.Or(o.State.ClusterID(), o.id.ClusterID, cluster)
	if frontends := o.State.Frontends(); o.ServerID == "" && len(frontends) == 1 {
		o.ServerID = frontends[0].ID
	}
	if cluster != "" && cluster != o.ClusterID {
		return nil, fmt.Errorf("%q has the metadata of cluster %s, not of %s: move it away first", dir, o.ClusterID, cluster)
	}
	return o, nil
}

// replay builds the State from the newest snapshot that can be read, and the entries that follow it.
func (o *Offline) replay() error {
	var broken error
	f := newFSM(0, func(err error) { broken = err })
	// The state of a snapshot has checksums of its own, so the damage may be in its other files only.
	for _, name := range append(o.found.badSnapshots, o.found.snapshot) {
		if name.id == "" {
			break
		}
		state, err := os.Open(o.snaps.statePath(name.id))
		if err == nil {
			err = f.Restore(state)
		}
		if err == nil {
			o.Term, o.Index = name.term, name.index
			if o.found.skipsCommands(name, f.state.Index()) {
				o.Index = f.state.Index()
			}
			break
		}
		if name == o.found.snapshot {
			return err
		}
	}
	o.apply(f)
	if o.Index < o.found.reached || o.found.unsure {
		o.salvageTail()
		o.apply(f)
	}
	if last := o.found.entries[o.Index]; last != nil {
		o.At = last.AppendedAt
	}
	o.State = f.state
	return broken
}

func (o *Offline) apply(f *fsm) {
	for _, e := range o.found.after(o.Index) {
		f.Apply(e)
		o.Term, o.Index = e.Term, e.Index
	}
}

// salvageTail adds the newest frames of the tail, which a damaged or older raft.db does not name.
func (o *Offline) salvageTail() {
	data, err := os.ReadFile(filepath.Join(o.found.dir, tailFile))
	if err != nil || len(data) < pageBytes {
		return
	}
	entries, _, _ := decodeTail(data, frameGeneration(data)) // the entries before any damage are good
	for _, e := range entries {
		if e.Index > o.Index && e.Term >= o.Term {
			o.found.add(e)
		}
	}
}

// Commands returns those of an entry that is still in the log. Raft's own entries have none.
func (o *Offline) Commands(index uint64) ([]meta.Command, error) {
	e := o.found.entries[index]
	if e == nil {
		return nil, raft.ErrLogNotFound
	}
	if e.Type != raft.LogCommand {
		return nil, nil
	}
	return meta.DecodeEntry(e.Data)
}

// Recover makes the node the only member of its cluster, in a new epoch of the metadata (meta.State.StartEpoch) that is
// higher than afterEpoch too. Whatever this directory lacks is given up. It returns the folder that has the replaced files.
// After a crash it can be run again.
func (o *Offline) Recover(afterEpoch uint64) (kept string, err error) {
	if o.ClusterID == "" {
		return "", errors.New("no file names the cluster: give its id with --cluster-id. The file BACKEND in each storage root has it")
	}
	o.ServerID = cmp.Or(o.ServerID, uuid.NewString())
	for afterEpoch = max(afterEpoch, o.State.MetaEpoch(), o.id.RecoveredEpoch); o.State.MetaEpoch() <= afterEpoch; {
		o.State.StartEpoch(o.ServerID)
	}
	files := keepIn(o.found.dir)
	if err := o.store(files); err != nil {
		return "", fmt.Errorf("cannot recover: %w", err)
	}
	return files.folder, nil
}

// store replaces the directory's content with one snapshot of the State. That snapshot is written first, and lies beyond
// all entries that the log ever had, so no part of the old files can pass for its continuation.
func (o *Offline) store(kept *keptFiles) error {
	old, err := o.snaps.names()
	if err != nil {
		return err
	}
	// Raft removes all but the two newest snapshots, and the State may come from the third.
	for _, name := range old {
		if name.index > o.Index {
			if err := kept.moveSnapshot(name); err != nil {
				return err
			}
		}
	}
	term, index := max(o.found.term, o.found.number(currentTerm), 1), o.found.reached+1
	if err := o.writeSnapshot(term, index); err != nil {
		return err
	}
	if err := replaceBolt(kept, map[string][]byte{currentTerm: binary.BigEndian.AppendUint64(nil, term)}, nil); err != nil {
		return err
	}
	mark := logmark.File{FS: vfs.Default, Path: filepath.Join(kept.dir, markFile)}
	if err := errors.Join(mark.Lower(logmark.Mark{Index: index}), mark.Close(), kept.link(identityFile)); err != nil {
		return err
	}
	id := identity{
		Format: max(o.id.Format, formatAt(o.State.FeatureLevel())), ServerID: o.ServerID, ClusterID: o.ClusterID, Started: true, BootEpoch: max(o.id.BootEpoch, 1),
		RecoveredEpoch: o.State.MetaEpoch(), RecoveredIndex: index,
	}
	if f := o.State.Frontend(o.ServerID); f != nil {
		id.BootEpoch = max(id.BootEpoch, f.BootEpoch)
	}
	return id.save(kept.dir)
}

func (o *Offline) writeSnapshot(term, index uint64) error {
	_, trans := raft.NewInmemTransport(raft.ServerAddress(o.ServerID))
	alone := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(o.ServerID), Address: trans.LocalAddr()}}}
	sink, err := o.snaps.Create(raft.SnapshotVersionMax, index, term, alone, 1, trans)
	if err != nil {
		return err
	}
	return (&snapshot{o.State.Snapshot()}).Persist(sink)
}

// Close gives the directory back.
func (o *Offline) Close() error { return o.unlock() }
