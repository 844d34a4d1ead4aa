package page

import (
	"context"
	"fmt"

	"dorisgo/internal/parallel"
	"dorisgo/meta"
)

// health is what every user may know of an outage. The status says more, but only to operators, and only once the leader has noticed.
type health struct {
	// Trouble is empty if this frontend knows of none. Stopped says that no write can succeed.
	Trouble string `json:"trouble,omitempty"`
	Stopped bool   `json:"stopped"`
	// Silent counts the backends that do not answer.
	Silent int `json:"silent"`
}

func pollHealth(ctx context.Context, v viewer) (any, error) {
	backends := meta.Read(v.Catalog, (*meta.State).Backends)
	var h health
	for _, answers := range parallel.Map(backends, func(b *meta.Backend) bool { return b.Alive && v.Backends.Reach(ctx, b) == nil }) {
		if !answers {
			h.Silent++
		}
	}
	switch {
	case v.Show.Cluster.Leaderless():
		h.Stopped = true
		h.Trouble = "Writes have stopped: too few frontends answer."
	case h.Silent == len(backends):
		h.Stopped = true
		h.Trouble = "Reads and writes have stopped: no backend answers."
	case h.Silent > 0:
		h.Trouble = fmt.Sprintf("Only %d of %d backends can be reached, so reads and writes may fail.", len(backends)-h.Silent, len(backends))
	}
	return h, nil
}
