package member

import (
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/raftfsm"
)

// maxVoters is how many frontends vote: more make every change slower and survive no
// failure that is likely.
const maxVoters = 5

// replacedAfter is how long a member may be silent once another frontend has its
// address, before it counts as lost.
const replacedAfter = time.Minute

// Lead keeps raft's members as the metadata have them, while this frontend leads and
// until ctx ends: who has caught up votes, who was dropped or replaced goes. One change
// at a time, and none that would leave those that answer without a majority.
func (m *Members) Lead(ctx context.Context, _ uint64) {
	caughtUp := map[string]int{} // polls in a row
	before := m.cfg.Node.AppliedIndex()
	for range retry.Every(ctx, pollInterval) {
		members := m.cfg.Node.Members()
		now := m.cfg.Node.AppliedIndex()
		for _, r := range members {
			if s, alive := m.Seen(r.ID); alive && s.Applied >= before {
				caughtUp[r.ID]++
			} else {
				delete(caughtUp, r.ID)
			}
		}
		before = now
		if err := m.apply(ctx, m.plan(members, caughtUp)); err != nil && ctx.Err() == nil {
			m.cfg.Logger.Warn("cannot change the members of the cluster yet", "err", err)
		}
		if err := m.apply(ctx, m.newSite(members)); err != nil && ctx.Err() == nil {
			m.cfg.Logger.Warn("cannot record a frontend's site yet", "err", err)
		}
	}
}

// newSite records the site of a frontend that tells of another one than the metadata have. It is nil if none does.
func (m *Members) newSite(members []raftfsm.Member) *change {
	for _, r := range members {
		seen, alive := m.Seen(r.ID)
		site, due := meta.Site{Zone: seen.Site.GetZone(), Machine: seen.Site.GetMachine()}, false
		m.cfg.Node.View(func(st *meta.State) {
			f := st.Frontend(r.ID)
			due = alive && f != nil && f.Site != site
		})
		if due {
			return &change{"records the zone and machine of a frontend", r.ID, func(ctx context.Context, id string) error {
				_, err := m.cfg.Node.Propose(ctx, &meta.SetSite{Frontend: id, Site: site})
				return err
			}}
		}
	}
	return nil
}

// change is one of the members.
type change struct {
	what string
	id   string
	do   func(ctx context.Context, id string) error
}

// plan is what to change next, nil if all is as it should be.
func (m *Members) plan(members []raftfsm.Member, caughtUp map[string]int) *change {
	node := m.cfg.Node
	frontends, dropped := map[string]meta.Frontend{}, map[string]bool{}
	node.View(func(st *meta.State) {
		for _, f := range st.Frontends() {
			frontends[f.ID] = *f
		}
		for _, r := range members {
			dropped[r.ID] = st.FrontendDropped(r.ID)
		}
	})
	voters, ready, replaced := 0, []string{}, ""
	for _, r := range members {
		f, known := frontends[r.ID]
		switch {
		case dropped[r.ID] && r.ID == node.ID():
			return &change{"hands over, since it was dropped", r.ID, func(ctx context.Context, _ string) error { return node.HandOver(ctx) }}
		case dropped[r.ID]:
			if !r.Voter || m.spare(members, r.ID) {
				return &change{"removes a frontend that was dropped", r.ID, node.Remove}
			}
		case r.Named && r.Voter:
			return &change{"names a frontend by its id", r.ID, node.AddVoter}
		case known && f.RaftAddr == "" && !r.Voter && m.silent(r.ID) > replacedAfter:
			return &change{"drops a frontend whose address another one has", r.ID, func(ctx context.Context, id string) error {
				_, err := node.Propose(ctx, &meta.DropFrontend{ID: id})
				return err
			}}
		case known && f.RaftAddr == "" && r.Voter && m.silent(r.ID) > aliveFor && m.spare(members, r.ID):
			replaced = r.ID
		}
		switch {
		case r.Voter:
			voters++
		case known && !f.Observer && caughtUp[r.ID] >= 3:
			ready = append(ready, r.ID)
		}
	}
	if replaced != "" && len(ready) > 0 {
		// It may have moved and come back: only who is there and can vote takes its vote.
		return &change{"takes the vote of a frontend whose address another one has", replaced, node.RemoveVote}
	}
	// Two voters survive less than one, and four no more than three.
	if next := voters + 1 + voters%2; len(ready) > 0 && next <= maxVoters && voters+len(ready) >= next {
		return &change{"lets a frontend vote", ready[0], node.AddVoter}
	}
	return nil
}

func (m *Members) apply(ctx context.Context, c *change) error {
	if c == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := c.do(ctx, c.id); err != nil {
		return doriserr.Wrap(doriserr.KindOf(err), err, "the leader %s (%s)", c.what, c.id)
	}
	m.cfg.Logger.Info("the leader "+c.what, "frontend", c.id)
	return nil
}

// silent is how long a frontend has not answered, as far as this one knows: whoever leads
// has asked before, so that a change of leader does not start the time again.
func (m *Members) silent(id string) time.Duration {
	last := m.begun
	if s, _ := m.Seen(id); s.At.After(last) {
		last = s.At
	}
	return time.Since(last)
}

// MayDrop refuses to drop a frontend that the others need for a majority.
func (m *Members) MayDrop(id string) error {
	members := m.cfg.Node.Members()
	if !slices.ContainsFunc(members, func(r raftfsm.Member) bool { return r.ID == id && r.Voter }) || m.spare(members, id) {
		return nil
	}
	return doriserr.New(doriserr.Blocked, "without this frontend too few of the others answer to decide anything: start them first")
}

// spare reports whether the voters that answer are a majority without one of them.
func (m *Members) spare(members []raftfsm.Member, id string) bool {
	voters, alive := 0, 0
	for _, r := range members {
		if !r.Voter || r.ID == id {
			continue
		}
		voters++
		if _, ok := m.Seen(r.ID); ok {
			alive++
		}
	}
	return voters > 0 && alive > voters/2
}
