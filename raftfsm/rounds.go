package raftfsm

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/internal/batch"
)

// rounds has callers share a question. Its answer may be older than a caller who comes
// while it is asked, so that one waits for the next round. It is safe for concurrent
// use.
type rounds struct {
	stop    <-chan struct{}
	batches *batch.Batcher[struct{}, round]
}

// round is one question, and its answer.
type round struct {
	strong bool // somebody wants the leader to prove that it leads
	index  uint64
	err    error
}

// newRounds returns rounds that call ask until ctx ends. ask must have a bound of its own.
func newRounds(ctx context.Context, ask func(strong bool) (uint64, error)) *rounds {
	return &rounds{stop: ctx.Done(), batches: batch.New[struct{}](batch.Options[round]{Run: func(r *round) {
		if ctx.Err() != nil {
			r.err = stopping()
			return
		}
		r.index, r.err = ask(r.strong)
	}})}
}

// join waits for the answer to a question that is asked from now on.
func (r *rounds) join(ctx context.Context, strong bool) (uint64, error) {
	b, first := r.batches.Join(struct{}{}, func(next *round) bool {
		next.strong = next.strong || strong
		return true
	})
	if first {
		r.batches.Go(b)
	}
	select {
	case <-b.Done():
		return b.Value.index, b.Value.err
	case <-ctx.Done():
		return 0, doriserr.Wrap(doriserr.KindOf(ctx.Err()), ctx.Err(), "no answer")
	case <-r.stop:
		return 0, stopping()
	}
}

// wait returns once the rounds have been stopped, and the last one has ended.
func (r *rounds) wait() {
	<-r.stop
	r.batches.Close()
}
