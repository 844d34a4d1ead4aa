package router

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Health says what each backend may be given besides loads, which Router places itself.
//
// Whether a backend is alive is in the catalog, whether it answers pings is known only to each frontend, and whether
// its disk is full only to the leader. A job that looks at one of these alone waits for a backend that cannot
// answer, or fills a disk that others spare. So all jobs ask here. The zero Health knows only the catalog.
type Health struct {
	suspects Suspects
	full     []int64
}

// Health is that of this moment. A nil Router gives the zero value.
func (r *Router) Health() Health {
	if r == nil {
		return Health{}
	}
	return Health{r.Suspects(), r.hints.Load().GetFull()}
}

// MayRunJob reports whether a backend can be expected to finish some work. b may be nil.
func (h Health) MayRunJob(b *meta.Backend) bool {
	return b != nil && b.Alive && !h.suspects.Broken(b.ID)
}

// Answers reports whether a backend also has answered the last pings. It is for calls that can as well go to another one.
func (h Health) Answers(b *meta.Backend) bool {
	return h.MayRunJob(b) && h.suspects[b.ID] < fepb.Suspicion_SILENT
}

// HasRoom reports whether a live backend should get new replicas.
func (h Health) HasRoom(id int64) bool { return !h.suspects.Broken(id) && !slices.Contains(h.full, id) }

// Workers are those of some backends that may run a job, or else all that are alive. They keep their order, so that
// a long job stays on a backend that is only slow.
func (h Health) Workers(backends []*meta.Backend) []*meta.Backend {
	if sound := slices.DeleteFunc(slices.Clone(backends), func(b *meta.Backend) bool { return !h.MayRunJob(b) }); len(sound) > 0 {
		return sound
	}
	return slices.DeleteFunc(slices.Clone(backends), func(b *meta.Backend) bool { return !b.Alive })
}

// Ranked are the live ones of some backends, the least suspected first.
func (h Health) Ranked(backends []*meta.Backend) []*meta.Backend {
	live := Health{}.Workers(backends)
	slices.SortStableFunc(live, func(a, b *meta.Backend) int { return cmp.Compare(h.suspects[a.ID], h.suspects[b.ID]) })
	return live
}

// Ask calls one worker after the other until one has answered, and returns the last error.
func (h Health) Ask(ctx context.Context, backends []*meta.Backend, call func(*meta.Backend) error) error {
	var err error = doriserr.New(doriserr.NoBackend, "No alive backend")
	for _, b := range h.Ranked(h.Workers(backends)) {
		if err = call(b); !Unanswered(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// Unanswered reports whether a call ended without the backend's verdict.
func Unanswered(err error) bool {
	return err != nil && slices.Contains([]doriserr.Kind{doriserr.Unknown, doriserr.Canceled, doriserr.Timeout, doriserr.NoBackend}, doriserr.KindOf(err))
}
