package be

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// leaving is this BE's way out of its cluster: heartbeats ask for it.
type leaving struct {
	asked atomic.Bool
	// stays is why the cluster still needs this BE, as last heard.
	stays string
	once  sync.Once
	left  chan struct{}
}

// observe notes what the leader said. It is for the goroutine of the heartbeats.
func (l *leaving) observe(r *fepb.HeartbeatReply, log *slog.Logger) {
	if r.Left {
		l.once.Do(func() { close(l.left) })
	}
	if r.Stays != l.stays {
		if l.stays = r.Stays; r.Stays != "" {
			log.Warn("this backend cannot leave its cluster yet", "err", r.Stays)
		}
	}
}

// Leave has this BE decommissioned and serves until its replicas are on others; then it
// returns true. Once that has begun it runs to the end. Before, the cluster may need this
// BE, and Leave returns false when gone says that it is wanted again.
func (n *Node) Leave(ctx context.Context, gone func() bool) (left bool, err error) {
	defer n.leaving.asked.Store(false)
	ticks := time.Tick(5 * n.cfg.Heartbeat)
	for n.Catalog.Decommissioned(n.ID) || gone() {
		n.leaving.asked.Store(true)
		select {
		case <-n.leaving.left:
			return true, nil
		case err := <-n.failed:
			return false, err
		case <-ctx.Done():
			return false, ctx.Err()
		case <-ticks:
		}
	}
	return false, nil
}

// MayStop asks the leader which hosts must be back before a majority can do without this backend.
// remaining is how much longer the backend would wait for them.
func (n *Node) MayStop(ctx context.Context, remaining time.Duration) (awaited []string, err error) {
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.MayStop, &fepb.MayStopRequest{BackendId: n.ID, RemainingMs: remaining.Milliseconds()})
	return reply.GetAwaited(), err
}

// Discard empties the directories of a BE that has left its cluster and was stopped, so that
// the next one there is new. It leaves the directories, which may be mounted, and WAL files
// that wait for an operator: they may have the only copy of acknowledged rows.
func (n *Node) Discard() error {
	if len(n.doubts.all()) > 0 {
		return errors.New("the directories are not emptied: they have rows whose commit is in doubt")
	}
	var kept []string
	for _, dir := range n.cfg.WALDirs {
		files, err := wal.List(context.Background(), n.cfg.FS, dir)
		if err != nil {
			return fmt.Errorf("cannot look through the WAL directory: %w", err)
		}
		for _, f := range files {
			if f.Quarantined.Waits() {
				n.log.Warn("a quarantined WAL file is kept, since its rows may be nowhere else: save them with dorisgo wal export", "path", f.Path)
				kept = append(kept, f.Path)
			}
		}
	}
	var errs []error
	for _, dir := range slices.Concat(n.cfg.Roots, n.cfg.WALDirs, []string{n.cfg.Duck.TempDir, n.errorLogDir(), n.spoolDir()}) {
		errs = append(errs, n.empty(dir, kept))
	}
	return errors.Join(errs...)
}

// empty removes what is in a directory but for some files.
func (n *Node) empty(dir string, kept []string) error {
	names, err := n.cfg.FS.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	errs := []error{err}
	for _, name := range names {
		path := n.cfg.FS.PathJoin(dir, name)
		switch {
		case slices.Contains(kept, path):
		case slices.ContainsFunc(kept, func(k string) bool { return strings.HasPrefix(k, path+"/") }):
			errs = append(errs, n.empty(path, kept))
		default:
			errs = append(errs, n.cfg.FS.RemoveAll(path))
		}
	}
	return errors.Join(errs...)
}
