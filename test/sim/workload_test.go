package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
)

// step is what a client of a storm does again and again. ctx ends its pauses, but not its requests.
type step func(ctx context.Context, cl *client, rng *rand.Rand)

// work starts a client for each step. stop returns when each has the answer to its last request.
func (c *cluster) work(steps []step) (stop func()) {
	ctx, cancel := context.WithCancel(c.users.ctx)
	var wg sync.WaitGroup
	for _, step := range steps {
		cl, rng := c.client(), c.random("client")
		cl.maxWait = oneOf(rng, time.Second, 3*time.Second, 20*time.Second)
		wg.Go(func() {
			for retry.Sleep(ctx, time.Millisecond+upTo(rng, time.Second)) {
				step(ctx, cl, rng)
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

// workload has the steps that use the tables of the database d.
func (c *cluster) workload(modes []mode) []step {
	// A key is written a few times, by any clients, and then never again: so each pair of
	// writes that change places leaves a trace.
	var writes atomic.Int64
	backends := slices.Clone(c.be)
	newLoad := func(rng *rand.Rand) *load {
		l := &load{mode: oneOf(rng, modes...), stream: rng.IntN(3) == 0, token: rng.IntN(3) == 0}
		if l.stream && rng.IntN(3) == 0 {
			l.at = oneOf(rng, backends...)
		}
		return l
	}
	add := func(ctx context.Context, cl *client, rng *rand.Rand) {
		l := newLoad(rng)
		l.rows = oneOf(rng, 1, 2, 5, 40)
		if rng.IntN(50) == 0 {
			l.rows = largeRows
		}
		cl.deliver(ctx, l)
	}
	upsert := func(ctx context.Context, cl *client, rng *rand.Rand) {
		l, n := newLoad(rng), writes.Add(1)
		l.keys = []int64{n, n + 1 + rng.Int64N(3)}
		cl.deliver(ctx, l)
	}
	loop := func(ctx context.Context, cl *client, rng *rand.Rand) {
		m, byKey := oneOf(rng, synced, ungroup), rng.IntN(2) == 0
		for range 6 {
			l := &load{mode: m}
			if byKey {
				l.keys = []int64{writes.Add(1)}
			}
			if ctx.Err() != nil || cl.send(l) != nil {
				break
			}
		}
		retry.Sleep(ctx, upTo(rng, 2*time.Second))
	}
	// The loads of a burst become the members of drafts. Some Stream Loads go to one backend, to meet there too.
	crowd := c.squad(5).clients
	burst := func(ctx context.Context, cl *client, rng *rand.Rand) {
		byKey, at := rng.IntN(2) == 0, oneOf(rng, backends...)
		var sent sync.WaitGroup
		for _, member := range crowd {
			member.maxWait = oneOf(rng, cl.maxWait, time.Second, 20*time.Second)
			l := &load{mode: ungroup, stream: rng.IntN(4) == 0, at: at, rows: oneOf(rng, 1, 5)}
			if !l.stream {
				l.at = nil
			}
			if byKey {
				n := writes.Add(1)
				l.keys = []int64{n, n + 1}
			}
			sent.Go(func() { _ = member.send(l) })
		}
		sent.Wait()
		retry.Sleep(ctx, upTo(rng, 4*time.Second))
	}
	long := func(ctx context.Context, cl *client, rng *rand.Rand) {
		cl.deliver(ctx, &load{mode: ungroup, stream: true, rows: 40, lasts: upTo(rng, 15*time.Second), secondPhase: oneOf(rng, 0, upTo(rng, 15*time.Second))})
	}
	// The ledger has the answers.
	read := func(_ context.Context, cl *client, rng *rand.Rand) {
		_, _ = cl.read(max(0, writes.Load()-rng.Int64N(8)))
	}
	count := func(ctx context.Context, cl *client, rng *rand.Rand) {
		_ = cl.increment(rng.Int64N(2))
		retry.Sleep(ctx, upTo(rng, 2*time.Second))
	}
	steps := []step{add, add, add, upsert, upsert, upsert, read, count, count, long, loop, burst}
	if c.readsAll {
		// Its pauses leave groups open for faults to find.
		readAll := func(ctx context.Context, cl *client, rng *rand.Rand) {
			_, _ = cl.readAll(c.ledger.lastAsyncKey())
			retry.Sleep(ctx, upTo(rng, 2*time.Second))
		}
		// This read finds a group with rows even if the interval is short. On the writer's connection, its own writes would hide a fault.
		writeAndReadAll := func(ctx context.Context, cl *client, rng *rand.Rand) {
			upsert(ctx, cl, rng)
			cl.turn()
			readAll(ctx, cl, rng)
		}
		steps = append(steps, readAll, writeAndReadAll)
	}
	k := c.feed(4, "")
	steps = append(steps, func(_ context.Context, _ *client, rng *rand.Rand) { k.produce(rng.Int32N(4), oneOf(rng, 1, 1, 3, 40)) })
	return steps
}
