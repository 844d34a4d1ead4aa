package rpc

import (
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// hints are the newest of this FE as leader. It is safe for concurrent use.
type hints struct {
	mu      sync.Mutex
	now     *fepb.Hints
	changed chan struct{}
}

func (h *hints) get() (now *fepb.Hints, changed <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.now, h.changed
}

// hint sums up what BEs reported. When it returns, this FE routes by it.
func (s *Server) hint() {
	next := &fepb.Hints{Spread: s.pressure.Spread(time.Now()), Flight: map[int64]*fepb.FlightPort{}, Suspects: s.cfg.Router.Pinged()}
	next.Moved = s.active.sumUp(time.Now(), s.node).moved
	s.hints.mu.Lock()
	defer s.hints.mu.Unlock()
	for id, b := range s.cfg.Reports.LastBeats() {
		if b.Stopping && !s.hasRestarted(id, b.BootEpoch) {
			next.Stopping = append(next.Stopping, id)
		} else if b.Flight != nil {
			next.Flight[id] = b.Flight
		}
		if s.cfg.Full != nil && s.cfg.Full(b) {
			next.Full = append(next.Full, id)
		}
	}
	slices.Sort(next.Stopping)
	slices.Sort(next.Full)
	s.cfg.Router.Hint(next)
	if proto.Equal(next, s.hints.now) {
		return
	}
	s.hints.now = next
	close(s.hints.changed)
	s.hints.changed = make(chan struct{})
}

// addHints tells a BE what it needs to pace its groups, and to route the loads that it forwards.
func (s *Server) addHints(reply *fepb.HeartbeatReply) {
	now, _ := s.hints.get()
	active := s.active.sumUp(time.Now(), s.node)
	reply.ActiveTables = int32(active.tables)
	reply.Stopping = now.Stopping
	reply.Full = now.Full
	reply.Spread = maps.Clone(active.spread)
	for table, width := range now.Spread {
		reply.Spread[table] = max(reply.Spread[table], width)
	}
	reply.Moved = now.Moved
	reply.Busy = s.cfg.Router.Near(s.cfg.Zone).Busy
	reply.LeaderZone = s.cfg.Zone
}

// hasRestarted reports whether a BE has registered again since a boot epoch, perhaps with another leader.
func (s *Server) hasRestarted(backendID int64, bootEpoch uint64) bool {
	var be *meta.Backend
	s.node.View(func(st *meta.State) { be = st.Backend(backendID) })
	return be != nil && be.BootEpoch > bootEpoch
}

// notePressure counts what a committed group or draft brought.
func (s *Server) notePressure(t *txn.Txn, bytes int64) {
	if t == nil || t.Group == nil && t.DraftID == 0 || bytes <= 0 {
		return
	}
	var table *meta.Table
	s.node.View(func(st *meta.State) { table = st.Table(t.TableID) })
	if table == nil {
		return
	}
	now := time.Now()
	s.pressure.Add(table.ID, bytes, int32(table.GroupInterval().Milliseconds()), table.Props.GroupCommitDataBytes, now)
	if t.Group != nil && t.Group.Async {
		s.active.add(table, t, bytes, now)
	} else if t.Group != nil && t.DraftID != 0 { // it may stand for an async group
		s.active.count(table, t, now)
	}
}

// hintEvery is how often the hints are sent if they do not change: who waits hears
// that there is a leader.
const hintEvery = time.Second

// WatchHints implements fepb.FrontendServer: until the stream or the leader's term ends.
func (s *Server) WatchHints(_ *fepb.WatchHintsRequest, stream fepb.Frontend_WatchHintsServer) error {
	if now, _ := s.hints.get(); len(now.GetStopping()) > 0 && s.lead() == nil {
		s.hint() // the hints may be from an earlier term, and name a BE that is back
	}
	ticks := time.Tick(hintEvery)
	for {
		if err := s.lead(); err != nil {
			return err
		}
		now, changed := s.hints.get()
		if err := stream.Send(now); err != nil {
			return err
		}
		select {
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-changed:
		case <-ticks:
		}
	}
}
