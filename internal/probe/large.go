package probe

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"
)

const (
	// A large question is asked this often, and has this long.
	largeEvery, largeTimeout = 4 * time.Second, 3 * time.Second
	// It fills an Ethernet packet, and every jumboEvery times a jumbo frame.
	packetBytes, jumboBytes = 2 << 10, 10 << 10
	jumboEvery              = 5
)

// padding is random, since links between zones are compressed.
var padding = sync.OnceValue(func() []byte {
	b := make([]byte, jumboBytes)
	rand.Read(b)
	return b
})

// largeTracker finds a link that passes small packets but drops full ones, as with a wrong MTU. Pings alone would
// call such a link sound, while every load on it hangs. Only a large question that times out while the small ones
// are answered counts, so a target that is down, restarts or is paused never looks narrow.
type largeTracker struct {
	pending chan error
	asked   int
	due     time.Time
	// polls counts those since the question under way was asked, and answers the small questions that were answered
	// meanwhile. It is -1 if the target was not answering all that time.
	polls, answers int
}

// pollLarge follows listen.
func (s *Prober[K, A]) pollLarge(ctx context.Context, target K, p *tracker[A]) {
	l := &p.large
	l.polls++
	if !p.connected || p.Silent && !p.Narrow {
		l.answers = -1
	}
	select {
	case err := <-l.pending:
		l.pending = nil
		if err == nil {
			p.Narrow, p.wasNarrow = false, false
		} else if errors.Is(err, context.DeadlineExceeded) && l.answers >= 2 && !p.Narrow {
			p.Narrow = true
			p.wasNarrow = true
			p.Quiet = l.polls
		}
	default:
	}
	if l.pending != nil || !p.connected || !p.Narrow && time.Now().Before(l.due) {
		return
	}
	size := packetBytes
	l.asked++
	if p.Narrow || l.asked%jumboEvery == 1 {
		size = jumboBytes
	}
	pending := make(chan error, 1)
	*l = largeTracker{pending: pending, asked: l.asked, due: time.Now().Add(largeEvery)}
	s.asking.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, largeTimeout)
		defer cancel()
		err := s.AskLarge(ctx, target, padding()[:size])
		if deadline, _ := ctx.Deadline(); err != nil && !time.Now().Before(deadline) {
			err = context.DeadlineExceeded
		}
		pending <- err
	})
}
