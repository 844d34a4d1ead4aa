package cooling

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// A folder is swept every sweepRounds rounds, and after a failure every retryRounds.
	sweepRounds, retryRounds = 12, 60
	// tokenLife is far below meta.ErasedGrace, so that two running clusters notice each other before either deletes.
	tokenLife = time.Hour
)

// folder is what a term remembers of the cluster's folder in a resource.
type folder struct {
	// While sweeping is set, only the sweep uses the times.
	sweeping         atomic.Bool
	sweepAt, renewAt time.Time
}

// keepFolders sweeps the folders of all resources until ctx ends. No sweep waits for another, since a service may hang.
func (c *Cooler) keepFolders(ctx context.Context) {
	var sweeps sync.WaitGroup
	defer sweeps.Wait()
	for known := map[int64]*folder{}; retry.Sleep(ctx, c.Every); {
		var resources []*meta.Resource
		c.Node.View(func(st *meta.State) {
			if c.knowsDirectory(st) {
				resources = st.Resources()
			}
		})
		kept := map[int64]*folder{}
		for _, r := range resources {
			f := cmp.Or(known[r.ID], &folder{})
			kept[r.ID] = f
			if f.sweeping.Load() || time.Now().Before(f.sweepAt) {
				continue
			}
			f.sweeping.Store(true)
			sweeps.Go(func() {
				defer f.sweeping.Store(false)
				f.sweepAt = time.Now().Add(sweepRounds * c.Every)
				if err := c.sweep(ctx, r, f); err != nil && ctx.Err() == nil {
					f.sweepAt = time.Now().Add(retryRounds * c.Every)
					c.Logger.Warn("cannot renew the owner's token or delete the objects of erased partitions, will try again", "resource", r.Name, "err", err)
				}
			})
		}
		known = kept
	}
}

// sweep keeps the cluster's token in a folder, and deletes there if no other cluster has a token. A cluster that
// is in doubt keeps a token too, so that the other one does not delete either.
func (c *Cooler) sweep(ctx context.Context, r *meta.Resource, f *folder) error {
	// This comes first, since renewals that cannot reach the folder would make the log forget the token that is there.
	if err := c.compareTokens(ctx, r); err != nil {
		return err
	}
	if now := time.Now(); !now.Before(f.renewAt) {
		token := now.UTC().Format("20060102T150405Z-") + rand.Text()
		if _, err := c.Node.Propose(ctx, &meta.RenewFolderToken{ResourceID: r.ID, Token: token}); err != nil {
			return err
		}
		f.renewAt = now.Add(tokenLife)
		if err := c.compareTokens(ctx, c.newest(r)); err != nil {
			return err
		}
	}
	c.mu.Lock()
	c.comparedAt[r.ID] = time.Now()
	c.mu.Unlock()
	return c.deleteErased(ctx, r)
}

// newest is the current state of a resource. A resource that was dropped counts as not owned.
func (c *Cooler) newest(r *meta.Resource) (now *meta.Resource) {
	c.Node.View(func(st *meta.State) { now, _ = st.Resource(r.Name) })
	if now == nil || now.ID != r.ID {
		now = new(*r)
		now.Ownership = meta.FolderUnproven
	}
	return now
}

// placeToken writes the cluster's newest token, removes its older tokens and the unwanted ones, and returns the tokens of other clusters.
func (c *Cooler) placeToken(ctx context.Context, r *meta.Resource, unwanted ...string) (others []string, err error) {
	q := &bepb.ResourceRequest{Action: bepb.ResourceRequest_PLACE_TOKEN, Replaced: unwanted}
	if len(r.Tokens) > 0 {
		q.Token, q.Replaced = r.Tokens[0], slices.Concat(r.Tokens[1:], unwanted)
	}
	reply, err := c.Use(ctx, r, q)
	return reply.GetOtherTokens(), err
}

// compareTokens is placeToken, and records in the log if another cluster has a token.
func (c *Cooler) compareTokens(ctx context.Context, r *meta.Resource) error {
	others, err := c.placeToken(ctx, r)
	if err != nil || r.Ownership != meta.FolderOwned {
		return err
	}
	for _, token := range others {
		c.Logger.Warn("another cluster uses the folder of a resource, so nothing is deleted there", "resource", r.Name, "its_token", token)
		if _, err := c.Node.Propose(ctx, &meta.MarkFolderShared{ResourceID: r.ID, Token: token}); err != nil {
			return err
		}
	}
	return nil
}

// deleteErased empties the folders of erased partitions. It begins no deletion after useTimeout, so that the tokens are compared again.
func (c *Cooler) deleteErased(ctx context.Context, r *meta.Resource) (failed error) {
	r = c.newest(r)
	var due, deleted []int64
	c.Node.View(func(st *meta.State) { due = st.Deletable(r) })
	start := time.Now()
	for _, id := range due {
		if ctx.Err() != nil || time.Since(start) >= useTimeout {
			break
		}
		if _, err := c.Use(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_ERASE, PartitionId: id}); err != nil {
			failed = cmp.Or(failed, err)
			continue
		}
		deleted = append(deleted, id)
		c.Logger.Info("the objects of an erased partition were deleted", "resource", r.Name, "partition_id", id)
	}
	if len(deleted) == 0 {
		return failed
	}
	_, err := c.Node.Propose(ctx, &meta.ForgetErased{ResourceID: r.ID, PartitionIDs: deleted})
	return cmp.Or(failed, err)
}

// Claim makes this cluster the owner of its folder in a resource, on any frontend. It returns the folders there that
// nothing will delete, since their partitions neither exist nor are recorded as erased.
func (c *Cooler) Claim(ctx context.Context, r *meta.Resource) (strays []int64, err error) {
	listed, err := c.Use(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_LIST})
	if err != nil {
		return nil, err
	}
	others, err := c.placeToken(ctx, r)
	if err == nil && len(others) > 0 {
		_, err = c.placeToken(ctx, r, others...)
	}
	if err != nil {
		return nil, err
	}
	if _, err := c.Change(ctx, &meta.ClaimFolder{ResourceID: r.ID}); err != nil {
		return nil, err
	}
	r = c.newest(r)
	c.Node.View(func(st *meta.State) {
		strays = slices.DeleteFunc(listed.PartitionIds, func(id int64) bool {
			_, recorded := r.ErasedAt[id]
			return recorded || st.Partition(id) != nil
		})
	})
	return strays, nil
}

func (c *Cooler) knowsDirectory(st *meta.State) bool {
	f := st.Frontend(c.Self.Frontend)
	return f != nil && f.Directory == c.Self.Directory
}

// RecordDirectory runs on every frontend, since any of them may come to lead a copy. It waits until the cluster has a resource.
func (c *Cooler) RecordDirectory(ctx context.Context, catalogChanged func() <-chan struct{}) {
	for ctx.Err() == nil {
		changed := catalogChanged()
		var known, needed bool
		c.Node.View(func(st *meta.State) {
			known, needed = c.knowsDirectory(st), len(st.Resources()) > 0
		})
		if known {
			return
		}
		if !needed {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, stateTimeout)
		_, err := c.Change(attempt, &c.Self)
		cancel()
		if err != nil && retry.Sleep(ctx, c.Every) {
			c.Logger.Warn("cannot record the fingerprint of meta_dir, will try again", "err", err)
		}
	}
}
