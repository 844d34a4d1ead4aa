package raftfsm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"

	"dorisgo/internal/fsutil"
	"dorisgo/meta"
)

// The files of a data directory (docs/internals/format/fe-dir.md).
const (
	identityFile = "identity.json"
	logFile      = "raft.db"
	tailFile     = "raft.tail"
	markFile     = "raft.mark"
	snapshotDir  = "snapshots"
)

const (
	firstFormat = 1
	// formatVersion is the newest format that this build opens.
	formatVersion = 3
)

// formatAt is a directory's format at a feature level. The format waits for the floor, so that a rollback works until then.
func formatAt(level uint32) int {
	if level < meta.MinLevel {
		return firstFormat
	}
	return formatVersion
}

// identity is what a directory remembers of itself: who it is, never by name
// or address, and which cluster it belongs to.
type identity struct {
	Format   int    `json:"format"`
	ServerID string `json:"server_id"`
	// ClusterID is empty until the node belongs to a cluster or is promised to one.
	ClusterID string `json:"cluster_id,omitempty"`
	// Founder is the server id of the node that founds ClusterID, until the first
	// metadata arrive.
	Founder string `json:"founder,omitempty"`
	// Dropped is set once the cluster has dropped this node.
	Dropped bool `json:"dropped,omitempty"`
	// Started is set once the log exists: a later start without it is a
	// damaged directory, not a new one.
	Started bool `json:"started"`
	// BootEpoch counts the starts.
	BootEpoch uint64 `json:"boot_epoch,omitempty"`
	// RecoveredEpoch is the meta epoch that the last recovery of this directory began, after the entry RecoveredIndex.
	RecoveredEpoch uint64 `json:"recovered_epoch,omitempty"`
	RecoveredIndex uint64 `json:"recovered_index,omitempty"`
	// MigratedEpoch is the meta epoch in which the metadata was found to need no more migration. A release that
	// could store old forms again does not know this field, and so drops it.
	MigratedEpoch uint64 `json:"migrated_epoch,omitempty"`
}

// directory keeps the identity of a node, on disk unless path is empty. It is
// safe for concurrent use.
type directory struct {
	path string
	mu   sync.Mutex
	id   identity
}

func (d *directory) identity() identity {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.id
}

// change makes a change durable before anybody sees it. An error of f is returned
// and changes nothing.
func (d *directory) change(f func(*identity) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.id
	if err := f(&next); err != nil || next == d.id {
		return err
	}
	if d.path != "" {
		if err := next.save(d.path); err != nil {
			return err
		}
	}
	d.id = next
	return nil
}

// raiseFormat closes the directory to the releases that do not know the format of a feature level.
func (d *directory) raiseFormat(level uint32) error {
	return d.change(func(id *identity) error {
		id.Format = max(id.Format, formatAt(level))
		return nil
	})
}

// errIdentityLost is the error for an identity file that is missing or damaged.
var errIdentityLost = errors.New(identityFile)

// openDirectory reads a directory's identity, or makes one for an empty directory, of serverID if that is set.
func openDirectory(dir, serverID string) (*directory, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("cannot create data directory: %w", err)
	}
	if !Exists(dir) {
		id := identity{Format: firstFormat, ServerID: cmp.Or(serverID, uuid.NewString())}
		return &directory{path: dir, id: id}, id.save(dir)
	}
	id, err := readIdentity(dir)
	return &directory{path: dir, id: id}, err
}

// readIdentity refuses a newer format, and a directory whose cluster has dropped it.
func readIdentity(dir string) (identity, error) {
	data, err := os.ReadFile(filepath.Join(dir, identityFile))
	if errors.Is(err, fs.ErrNotExist) {
		return identity{}, fmt.Errorf("%w is missing", errIdentityLost)
	}
	if err != nil {
		return identity{}, err
	}
	var id identity
	err = json.Unmarshal(data, &id)
	damaged := err != nil || id.Format < firstFormat || id.ServerID == "" || fsutil.FailsChecksum(data)
	switch {
	case damaged && id.Format > formatVersion:
		return identity{}, fmt.Errorf("%w is damaged: it has format %d, this build knows up to %d", errIdentityLost, id.Format, formatVersion)
	case damaged:
		return identity{}, fmt.Errorf("%w is damaged", errIdentityLost)
	case id.Format > formatVersion:
		return identity{}, fmt.Errorf("data directory %q has format %d, this build knows up to %d: start a newer build", dir, id.Format, formatVersion)
	case id.Dropped:
		return identity{}, droppedError(dir)
	}
	return id, nil
}

// save writes the identity so that a crash leaves the old one or the new one.
func (id *identity) save(dir string) error {
	data, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return fmt.Errorf("cannot encode identity: %w", err)
	}
	return fsutil.WriteFile(vfs.Default, filepath.Join(dir, identityFile), fsutil.WithChecksum(data))
}
