package raftfsm

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"dorisgo/meta"
)

// Offline is a node's directory that no process uses. Close it.
type Offline struct {
	ServerID, ClusterID string
	// Term and Index are those of the last entry, which together say who of several
	// has the longest log; At is when the leader wrote it.
	Term, Index uint64
	At          time.Time
	// State is what the metadata are after that entry.
	State *meta.State

	dir   *directory
	log   *diskStore
	snaps raft.SnapshotStore
}

// OpenOffline reads a directory. It changes nothing.
func OpenOffline(dir string, logger *slog.Logger) (_ *Offline, err error) {
	if _, err := os.Stat(filepath.Join(dir, logFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%q is not the meta_dir of a frontend: it has no %s", dir, logFile)
	}
	o := &Offline{}
	if o.dir, err = openDirectory(dir, ""); err != nil {
		return nil, err
	}
	o.ServerID, o.ClusterID = o.dir.id.ServerID, o.dir.id.ClusterID
	if o.log, err = openLog(dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, o.Close())
		}
	}()
	if o.snaps, err = openSnapshots(dir, &logWriter{logger: logger}); err != nil {
		return nil, err
	}
	var broken error
	f := newFSM(0, func(err error) { broken = err })
	list, err := o.snaps.List()
	if err != nil {
		return nil, fmt.Errorf("cannot list the snapshots: %w", err)
	}
	if len(list) > 0 {
		_, in, err := o.snaps.Open(list[0].ID)
		if err != nil {
			return nil, fmt.Errorf("cannot open the newest snapshot: %w", err)
		}
		if err := f.Restore(in); err != nil {
			return nil, err
		}
		o.Term, o.Index = list[0].Term, list[0].Index
	}
	last, err := o.log.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("cannot read the log: %w", err)
	}
	for i := o.Index + 1; i <= last; i++ {
		var l raft.Log
		if err := o.log.GetLog(i, &l); err != nil {
			return nil, fmt.Errorf("cannot read entry %d of the log: %w", i, err)
		}
		f.Apply(&l)
		o.Term, o.Index, o.At = l.Term, l.Index, l.AppendedAt
	}
	o.State = f.state
	return o, broken
}

// Commands returns those of an entry that is still in the log. Raft's own entries have none.
func (o *Offline) Commands(index uint64) ([]meta.Command, error) {
	var l raft.Log
	if err := o.log.GetLog(index, &l); err != nil || l.Type != raft.LogCommand {
		return nil, err
	}
	return meta.DecodeEntry(l.Data)
}

// Recover makes the node the only member of its cluster, in a new epoch of the metadata
// (meta.State.StartEpoch). Whatever others have that this directory lacks is given up.
// A crash leaves the old state or the new one.
func (o *Offline) Recover(logger *slog.Logger) error {
	cfg := DefaultConfig()
	rc := cfg.raftConfig(o.ServerID, logger)
	_, trans := raft.NewInmemTransport(raft.ServerAddress(o.ServerID))
	alone := raft.Configuration{Servers: []raft.Server{{ID: rc.LocalID, Address: trans.LocalAddr()}}}
	f := &recovered{newFSM(0, func(error) {}), o.ServerID}
	if err := raft.RecoverCluster(rc, f, o.log, o.log, o.snaps, trans, alone); err != nil {
		return fmt.Errorf("cannot recover: %w", err)
	}
	o.State = f.state
	return nil
}

// Close gives the directory back.
func (o *Offline) Close() error { return o.log.Close() }

// recovered is the state machine of a node that continues alone. raft keeps the snapshot
// that it takes at the end, and nothing else.
type recovered struct {
	*fsm
	serverID string
}

// Snapshot implements raft.FSM.
func (r *recovered) Snapshot() (raft.FSMSnapshot, error) {
	r.mu.Lock()
	r.state.StartEpoch(r.serverID)
	r.mu.Unlock()
	return r.fsm.Snapshot()
}

// currentTerm is where raft keeps its term.
var currentTerm = []byte("CurrentTerm")

func openLog(dir string) (*diskStore, error) {
	path := filepath.Join(dir, logFile)
	opts := &bbolt.Options{Timeout: time.Second, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
	base, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: opts})
	if err != nil {
		return nil, fmt.Errorf("cannot open %s (is another process using it?): %w", path, err)
	}
	log := &diskStore{baseStore: base, fs: vfs.Default, path: filepath.Join(dir, tailFile)}
	if err := log.load(); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	if err := undoFounding(log); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot read %s: %w", path, err), log.Close())
	}
	return log, nil
}

// undoFounding takes back the term of a founding that a crash cut off before its first
// entry: raft would never found again. Only a founding writes term 1; who votes is in a
// later one.
func undoFounding(log store) error {
	term, err := log.GetUint64(currentTerm)
	switch {
	case err != nil && !absent(err):
		return err
	case term != 1:
		return nil
	}
	last, err := log.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	return log.SetUint64(currentTerm, 0)
}
