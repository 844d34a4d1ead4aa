package be

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/retry"
	"dorisgo/rpc/peer"
)

// identityFile is in every storage root: who this BE is and which cluster it
// belongs to. The roots have identities of their own beside it.
const identityFile = "BACKEND"

// identityVersion is the newest form of the file.
const identityVersion = 1

// identity is the file's content, as JSON.
type identity struct {
	Version   int    `json:"version"`
	UUID      string `json:"uuid"`
	ClusterID string `json:"cluster_id,omitempty"`
	MetaEpoch uint64 `json:"meta_epoch,omitempty"`
	// OldWALs are the labels of the groups whose WALs were there when the loss of a directory
	// was last accepted: they may have been committed long ago.
	OldWALs []string `json:"old_wals,omitempty"`
	// OldTxns are the transactions that had pending rowsets here when MetaEpoch last rose.
	OldTxns []int64 `json:"old_txns,omitempty"`
	// Converted are the UUIDs of the storage roots when convertFiles last succeeded. A release that would
	// take in old files as they are does not know this field, and so drops it.
	Converted []string `json:"converted,omitempty"`
}

// who is this BE as other nodes know it.
func (id identity) who() peer.Identity {
	return peer.Identity{UUID: id.UUID, Cluster: id.ClusterID, MetaEpoch: id.MetaEpoch}
}

// errIdentityDamaged is the error of a file that is no JSON, or fails its checksum.
var errIdentityDamaged = errors.New("its content is damaged")

// readIdentity finds this BE's identity in its roots; one that no root has is made. Roots that
// disagree stop the start. If there are only damaged files, the UUID is empty: the frontends
// know it by the roots, and a BE that they do not know must not join as a new one.
func readIdentity(fsys vfs.FS, roots []string, log *slog.Logger) (identity, error) {
	id, from, damaged := identity{Version: identityVersion}, "", false
	for _, root := range roots {
		path := fsys.PathJoin(root, identityFile)
		got, err := readIdentityFile(fsys, path)
		if errors.Is(err, errIdentityDamaged) {
			log.Error("the file with this backend's identity is damaged, and is written again: check the disk", "err", err)
			damaged = true
			continue
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return identity{}, err
		}
		if from != "" && (got.UUID != id.UUID || got.ClusterID != "" && id.ClusterID != "" && got.ClusterID != id.ClusterID) {
			return identity{}, fmt.Errorf("%s belongs to backend %s of cluster %q, %s to backend %s of cluster %q: these directories are not of one backend",
				from, id.UUID, id.ClusterID, path, got.UUID, got.ClusterID)
		}
		if from == "" || id.ClusterID == "" {
			id = got
		}
		from = path
	}
	if from == "" && !damaged {
		var b [16]byte
		rand.Read(b[:])
		id.UUID = hex.EncodeToString(b[:])
	}
	return id, nil
}

// ClusterOf returns the cluster that a backend's storage roots belong to, and the last meta epoch that they have seen.
// The id is empty if the roots name no cluster, or cannot be read.
func ClusterOf(roots []string) (clusterID string, metaEpoch uint64) {
	id, _ := readIdentity(vfs.Default, roots, slog.New(slog.DiscardHandler)) // the backend's start reports any damage
	return id.ClusterID, id.MetaEpoch
}

func readIdentityFile(fsys vfs.FS, path string) (id identity, err error) {
	b, err := fsutil.ReadFile(fsys, path)
	if err != nil {
		return id, fmt.Errorf("cannot read %s: %w", path, err)
	}
	parsed, changed := json.Unmarshal(b, &id) == nil, fsutil.FailsChecksum(b)
	switch {
	case parsed && id.Version > identityVersion && changed:
		return id, fmt.Errorf("%s has format version %d, newer than %d, but fails its checksum. If no newer dorisgo has used these directories, have the file restored: rm %[1]s",
			path, id.Version, identityVersion)
	case parsed && id.Version > identityVersion:
		return id, fmt.Errorf("%s has format version %d, newer than %d: start a newer dorisgo on these directories", path, id.Version, identityVersion)
	case !parsed || changed || id.UUID == "":
		return id, fmt.Errorf("cannot read %s: %w: %.200q", path, errIdentityDamaged, b)
	}
	return id, nil
}

// writeIdentity puts the identity into every root, durably, once its UUID is known.
func writeIdentity(fsys vfs.FS, roots []string, id identity) error {
	if id.UUID == "" {
		return nil
	}
	b, err := json.Marshal(id)
	if err != nil {
		return fmt.Errorf("cannot encode this backend's identity: %w", err)
	}
	content := fsutil.WithChecksum(b)
	for _, root := range roots {
		path := fsys.PathJoin(root, identityFile)
		old, err := fsutil.ReadFile(fsys, path)
		if err == nil && bytes.Equal(old, content) {
			continue
		}
		if _, unread := readIdentityFile(fsys, path); errors.Is(unread, errIdentityDamaged) {
			if err := fsutil.KeepDamaged(fsys, path); err != nil {
				return err
			}
		}
		lacksOnlyChecksum := bytes.Equal(bytes.TrimSpace(old), b)
		err = fsutil.WriteFile(fsys, path, bytes.Clone(content))
		if err != nil && !lacksOnlyChecksum { // an upgrade starts on a full disk too
			return err
		}
	}
	return nil
}

// advanceEvery is how often the boot epoch of a BE that writes advances.
const advanceEvery = time.Minute

// advanceBootEpoch raises the boot epoch in the directories, once in each minute in which this BE
// wrote. They have it before a heartbeat tells the log, so a directory whose epoch is below the
// log's was restored from an older copy, even from one of this incarnation.
func (n *Node) advanceBootEpoch(ctx context.Context) {
	last, next := n.published(), n.Epoch+1
	for range retry.Every(ctx, advanceEvery) {
		now := n.published()
		if now == last && len(n.WALs.Counts()) == 0 {
			continue
		}
		if err := errors.Join(n.Engine.SetBootEpoch(ctx, next), n.WALs.SetBootEpoch(next)); err != nil {
			n.log.Warn("cannot advance the boot epoch of the directories: restoring an older copy of them would go unnoticed", "err", err)
			continue
		}
		n.counted.Store(next)
		last, next = now, next+1
	}
}

// published changes with each publish.
func (n *Node) published() (sum int64) {
	for _, p := range n.Engine.Partitions() {
		sum += p.Published
	}
	return sum
}
