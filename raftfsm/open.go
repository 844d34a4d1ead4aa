package raftfsm

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// openStores opens the log, votes and snapshots.
func (n *Node) openStores() (store, raft.SnapshotStore, error) {
	if m := n.cfg.Memory; n.cfg.InMemory {
		n.dir = &m.dir
		return m.Log, m.Snapshots, n.dir.change(func(id *identity) error {
			id.ServerID = n.cfg.ServerID
			id.BootEpoch++
			return nil
		})
	}
	var err error
	n.dir, err = openDirectory(n.cfg.Dir, n.cfg.ServerID)
	if errors.Is(err, errIdentityLost) {
		return nil, nil, n.Lost(err.Error())
	}
	if err != nil {
		return nil, nil, err
	}
	n.id = n.dir.id.ServerID
	snaps, err := openSnapshots(n.cfg.Dir, &logWriter{logger: n.cfg.Logger})
	if err != nil {
		return nil, nil, err
	}
	snaps.replace = n.fsm.wantSnapshot
	if n.dir.id.Started {
		if err := n.checkFiles(snaps); err != nil {
			return nil, nil, err
		}
	}
	disk, err := openLog(n.cfg.Dir)
	if err != nil {
		return nil, nil, err
	}
	n.disk, disk.allowTail = disk, n.allowTail
	err = n.dir.change(func(id *identity) error {
		id.Started = true
		id.BootEpoch++
		return fsutil.SyncDir(vfs.Default, n.cfg.Dir)
	})
	return disk, snaps, err
}

// checkFiles refuses a directory that has lost entries or votes, and repairs any other damage.
func (n *Node) checkFiles(snaps *snapshots) (err error) {
	unlock, err := lockLog(n.cfg.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	s, err := takeSurvey(n.cfg.Dir, snaps)
	if err != nil {
		return err
	}
	if loss := s.loss(); loss != "" && s.ioError != nil {
		return fmt.Errorf("cannot read %s: %w. Start again once the disk works. If the error stays, %w", n.cfg.Dir, s.ioError, n.Lost(loss))
	} else if loss != "" {
		return n.Lost(loss)
	}
	if len(s.damage) > 0 {
		n.cfg.Logger.Warn("meta_dir has damage, but no acknowledged entry is known to be lost: the frontend continues without the damaged parts", "damage", strings.Join(s.damage, "; "))
	}
	if err := errors.Join(s.heal(keepIn(n.cfg.Dir)), snaps.removeUnfinished()); err != nil {
		return err
	}
	// bbolt commits by writing one of these two pages, and the fsync of that may have failed.
	return fsutil.Rewrite(vfs.Default, filepath.Join(n.cfg.Dir, logFile), 2*int64(os.Getpagesize()))
}

// allowTail reports whether the log may have a tail. If so, it first closes the directory to
// earlier releases, which would overlook those entries.
func (n *Node) allowTail() (bool, error) {
	if n.fsm.level.Load() < meta.MinLevel {
		return false, nil
	}
	return true, n.dir.raiseFormat(meta.MinLevel)
}

// followLevel raises the directory's format. A failure only warns, because a full disk must not stop the node.
func (n *Node) followLevel(level uint32) {
	if err := n.dir.raiseFormat(level); err != nil {
		n.cfg.Logger.Warn("cannot record the new format in "+identityFile+", which keeps older releases out of meta_dir: remove the cause, and restart this frontend", "err", err)
	}
}

func openLog(dir string) (*diskStore, error) {
	path := filepath.Join(dir, logFile)
	base, err := openBolt(path)
	if err != nil {
		return nil, err
	}
	log := &diskStore{
		baseStore: base, fs: vfs.Default, path: filepath.Join(dir, tailFile),
		mark: logmark.File{FS: vfs.Default, Path: filepath.Join(dir, markFile)},
	}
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
	term, err := log.GetUint64([]byte(currentTerm))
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
	return log.SetUint64([]byte(currentTerm), 0)
}
