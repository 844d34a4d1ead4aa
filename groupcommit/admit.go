package groupcommit

import (
	"context"
	"time"
)

// lightShare: a table that holds at most one such part of the memory budget does not wait for the tables that fill it.
const lightShare = 64

// admitLoad waits until a load may join: for its table's throttle if it is async, and for memory. settle must follow.
func (t *table) admitLoad(ctx context.Context, l *Load) error {
	m := t.m
	if l.Async && !t.throttle.tryAdmit(l.work()) {
		start := time.Now()
		err := t.throttle.admit(ctx, l.work(), m.running.Done())
		t.throttled.Add(int64(time.Since(start)))
		if err != nil {
			return err
		}
	}
	if !t.tryMemory(l.bytes()) {
		if err := m.mem.acquire(ctx, l.bytes(), m.running.Done()); err != nil {
			t.cancelWork(l)
			return err
		}
	}
	t.held.Add(l.bytes())
	return nil
}

// tryAdmitLoad is admitLoad for an async load, without a wait.
func (t *table) tryAdmitLoad(l *Load) bool {
	if !t.throttle.tryAdmit(l.work()) {
		return false
	}
	if !t.tryMemory(l.bytes()) {
		t.cancelWork(l)
		return false
	}
	t.held.Add(l.bytes())
	return true
}

func (t *table) tryMemory(n int64) bool {
	return t.m.mem.tryAcquire(n) || t.light(n) && t.m.mem.overtake(n)
}

// light reports whether the table holds little of the memory budget, even with n more bytes.
func (t *table) light(n int64) bool { return t.held.Load()+n <= t.m.mem.limit.Load()/lightShare }

// settle gives back what an admitted load did not hand to a group. j is zero if it found no place.
func (t *table) settle(l *Load, j *Joined) {
	switch {
	case j.g == nil || j.repeat:
		t.releaseMemory(l.bytes())
		t.cancelWork(l)
	case !j.g.async:
		t.cancelWork(l)
	default:
		j.delay = t.throttle.delay(l.work())
	}
}

func (t *table) cancelWork(l *Load) {
	if l.Async {
		t.throttle.cancel(l.work())
	}
}

func (t *table) releaseMemory(n int64) {
	t.held.Add(-n)
	t.m.mem.release(n)
}
