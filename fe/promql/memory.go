package promql

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
)

// About what a request and the engine need, in bytes. A point is a series' value at one step.
const (
	seriesBytes = 400
	textBytes   = 64
	sampleBytes = 16
	pointBytes  = 24
)

// budget is a user's part of mysql_statement_mem_limit.
type budget interface {
	Limit() int64
	Take(n int) error
	Give(n int)
}

// memory is a request's share of a budget. Its waits end with ctx.
type memory struct {
	ctx    context.Context
	budget budget
	queue  *queue
	user   string

	slot  slotSize
	leave func()
	// held is what the request has for certain, and expected what the engine may have made of the samples so far.
	held, expected int
	// charged is what the request has taken from the budget for both.
	charged atomic.Int64
	// atRisk is what the engine may need beyond the estimates, because the engine makes room for all steps in each series
	// that an operator or count_values returns. Most queries need far less, so those bytes are watched and not taken (heap.go).
	atRisk   atomic.Int64
	isolated bool
	// starved says that ctx ended during a wait.
	starved bool
}

// limit is the most that one request may need.
func (m *memory) limit() int { return largeSlot.bytes(m.budget.Limit()) }

func (m *memory) take(n int) error {
	if n > m.limit()-m.held {
		return m.tooLarge()
	}
	return m.resize(m.held+n, m.expected)
}

// expect refuses no request, since the engine frees an operand without notice, and enforces the limit on its points itself.
func (m *memory) expect(n int) error { return m.resize(m.held, min(m.expected+n, m.limit())) }

func (m *memory) give(n int) {
	m.held -= n
	m.charge(min(int(m.charged.Load()), m.held+m.expected))
}

func (m *memory) resize(held, expected int) error {
	want := min(held+expected, m.limit())
	if err := m.admit(want); err != nil {
		return err
	}
	if more := want - int(m.charged.Load()); more > 0 {
		const pollEvery = 20 * time.Millisecond
		for m.budget.Take(more) != nil { // other statements, or answers on their way, fill the budget
			if !retry.Sleep(m.ctx, pollEvery) {
				return m.starve()
			}
		}
	}
	m.held, m.expected = held, expected
	m.charge(want)
	return nil
}

// charge sets m.charged. It gives a surplus back to the budget, whereas the caller must have taken an increase.
func (m *memory) charge(bytes int) {
	more := int64(bytes) - m.charged.Swap(int64(bytes))
	m.queue.charged.Add(more)
	if more < 0 {
		m.budget.Give(int(-more))
	}
}

// admit waits until the request has a slot for so many bytes, or the largest.
func (m *memory) admit(bytes int) error {
	for m.slot < largeSlot && bytes > m.slot.bytes(m.budget.Limit()) {
		next := m.slot + 1
		leave, err := m.queue.enter(m.ctx, m.user, next)
		if err != nil {
			return m.starve()
		}
		m.leaveSlot()
		m.slot, m.leave = next, leave
	}
	return nil
}

func (m *memory) starve() error {
	m.starved = true
	return context.Cause(m.ctx)
}

// leaveSlot is for a request that will take no more. So a client that reads its answer slowly keeps no slot.
func (m *memory) leaveSlot() {
	if m.slot != 0 {
		m.leave()
		m.slot = 0
	}
}

// reset gives everything back.
func (m *memory) reset() {
	m.held, m.expected = 0, 0
	m.atRisk.Store(0)
	m.charge(0)
	m.leaveSlot()
}

func (m *memory) tooLarge() error {
	return fmt.Errorf("the query needs more than %d MiB of memory, which is half of mysql_statement_mem_limit: select fewer series, or use a shorter range or a longer step", m.limit()>>20)
}
