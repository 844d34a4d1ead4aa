package page

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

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
	var backends []*meta.Backend
	v.Catalog.View(func(st *meta.State) { backends = st.Backends() })
	var silent atomic.Int32
	var wg sync.WaitGroup
	for _, b := range backends {
		wg.Go(func() {
			if !b.Alive || v.Backends.Reach(ctx, b) != nil {
				silent.Add(1)
			}
		})
	}
	wg.Wait()
	h := health{Silent: int(silent.Load())}
	switch leaderless := v.Show.Cluster.Leaderless; {
	case leaderless != nil && leaderless():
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
