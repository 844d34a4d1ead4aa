package fe

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// comparer finds frontends whose metadata differ, on the leader.
type comparer struct {
	node upkeep.Node
	// ask calls StateHash at any frontend, this one too.
	ask   func(ctx context.Context, f *meta.Frontend, r *fepb.StateHashRequest) (*fepb.StateHashReply, error)
	every time.Duration
	log   *slog.Logger
}

func (n *Node) comparer() *comparer {
	return &comparer{node: n.Raft, every: n.cfg.CompareEvery, log: n.log, ask: func(ctx context.Context, f *meta.Frontend, r *fepb.StateHashRequest) (*fepb.StateHashReply, error) {
		if f.ID == n.Raft.ID() {
			return n.rpc.StateHash(ctx, r)
		}
		return n.clientOf(f).StateHash(ctx, r)
	}}
}

// hashBound is how long frontends may take to hash their metadata.
const hashBound = time.Minute

// Lead compares at each interval until the term ends.
func (c *comparer) Lead(ctx context.Context, _ uint64) {
	for retry.Sleep(ctx, c.every) {
		var fes []*meta.Frontend
		c.node.View(func(st *meta.State) { fes = slices.DeleteFunc(st.Frontends(), (*meta.Frontend).Expected) })
		if len(fes) < 2 {
			continue
		}
		res, err := c.node.Propose(ctx, &meta.CompareState{})
		if err != nil {
			continue // who leads now will ask
		}
		c.stopDiverged(ctx, res.Index, fes, c.hashes(ctx, res.Index, fes))
	}
}

// hashes are those of the frontends that have one after the command at index. Who does not
// answer in time is left out.
func (c *comparer) hashes(ctx context.Context, index uint64, fes []*meta.Frontend) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, hashBound)
	defer cancel()
	out, passed := map[string]string{}, map[string]bool{}
	for b := (retry.Backoff{Min: 10 * time.Millisecond, Max: time.Second}); len(passed) < len(fes) && b.Wait(ctx); {
		for _, f := range fes {
			if passed[f.ID] {
				continue
			}
			call, cancel := context.WithTimeout(ctx, 2*time.Second)
			r, err := c.ask(call, f, &fepb.StateHashRequest{})
			cancel()
			if err != nil || r.Index < index {
				continue // it is away, behind or still at work
			}
			passed[f.ID] = true
			if r.Index == index {
				out[f.ID] = string(r.Hash)
			}
		}
	}
	return out
}

// stopDiverged stops frontends that are alone with their hash while others agree.
func (c *comparer) stopDiverged(ctx context.Context, index uint64, fes []*meta.Frontend, hashes map[string]string) {
	have, most := map[string]int{}, ""
	for _, h := range hashes {
		if have[h]++; have[h] > have[most] {
			most = h
		}
	}
	if len(have) < 2 {
		return
	}
	for _, f := range fes {
		h, ok := hashes[f.ID]
		if !ok || h == most && have[most] > 1 {
			continue
		}
		alone := have[h] == 1 && have[most] > 1
		c.log.Error("the metadata of frontends differ", "index", index, "frontend", f.ID, "host", f.Host, "stops", alone)
		if !alone {
			continue
		}
		call, cancel := context.WithTimeout(ctx, 2*time.Second)
		if _, err := c.ask(call, f, &fepb.StateHashRequest{Index: index, Most: []byte(most)}); err != nil {
			c.log.Warn("cannot stop a frontend whose metadata differ", "frontend", f.ID, "err", err)
		}
		cancel()
	}
}
