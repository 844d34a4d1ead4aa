package rpc

import (
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// longestFlight is how late a request may arrive. It also bounds the wait of a backend whose clock was set back.
const longestFlight = 30 * time.Second

// noteStart reports a known backend that wants to register. Followers do so too, since it may be unable to reach the leader.
func (s *Server) noteStart(uuid string) {
	var known *meta.Backend
	s.node.View(func(st *meta.State) { known = st.BackendByUUID(uuid) })
	if known != nil && s.cfg.NoteStart != nil {
		s.cfg.NoteStart(known.ID)
	}
}

// registrations has the last registration of each backend at this frontend. The request of a process that has died may
// arrive after that of its successor. It would get the newer boot epoch, and the running process would have to end.
type registrations struct {
	last sync.Map // of registration, by UUID
}

type registration struct {
	startedMs int64
	at        time.Time
}

func (all *registrations) note(r *fepb.RegisterRequest) {
	all.last.Store(r.Uuid, registration{r.StartedMs, time.Now()})
}

// check puts off the request of a process that is older than one that has just registered.
func (all *registrations) check(r *fepb.RegisterRequest) error {
	found, _ := all.last.Load(r.Uuid)
	if last, ok := found.(registration); ok && r.StartedMs > 0 && r.StartedMs < last.startedMs && time.Since(last.at) < longestFlight {
		return doriserr.New(doriserr.Blocked, "a process that started later has just registered as this backend: if the clock was set back, this passes within %s", longestFlight)
	}
	return nil
}
