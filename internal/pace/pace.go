// Package pace slows down writes that leave something in memory for a while, so that all of it fits, and writes that
// outrun a replica.
package pace

import (
	"sync"
	"time"
)

const (
	// MaxWait bounds the wait of one caller.
	MaxWait = 3 * time.Second
	// A caller waits for its own items, and as long again for each debtStep that its table owes. So that
	// factor settles at the number of the table's callers, and one with few items waits less than the others.
	debtStep = 20 * time.Millisecond
	maxDebt  = 256 * debtStep
)

// Budget is room for items that each stay for the same time. A quarter of it is for a burst, and the
// rest sets a steady rate: to wait until it is full would stop everybody until the first items go.
//
// Once the burst is used up, a table's items become its debt, measured as their time at the steady rate.
// The tables in debt share that rate equally, as in fair queueing, so one that needs less than its share never waits.
//
// It is safe for concurrent use. A nil Budget has no limit.
type Budget struct {
	perItem, burst time.Duration

	mu sync.Mutex
	// credit is what is left of the burst.
	credit time.Duration
	// paid grows by what each table in debt pays off. A table's debt is due[table] - paid.
	paid           time.Duration
	due            map[int64]time.Duration
	updated, swept time.Time
}

// New returns a Budget for so many items, or nil if that or their stay is not positive.
func New(items int64, stay time.Duration) *Budget {
	if items <= 0 || stay <= 0 {
		return nil
	}
	return &Budget{
		perItem: stay * 4 / 3 / time.Duration(items), burst: stay / 3, credit: stay / 3,
		due: map[int64]time.Duration{}, updated: time.Now(),
	}
}

// Take counts n new items of a table, and returns how long their writer should wait for the table's earlier ones.
func (b *Budget) Take(table int64, n int) time.Duration {
	if b == nil {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.payUntil(time.Now())
	own := time.Duration(n) * b.perItem
	debt := own - b.credit
	if due, ok := b.due[table]; ok {
		debt += due - b.paid
	}
	b.credit = min(max(-debt, 0), b.burst)
	if debt <= 0 {
		delete(b.due, table)
		return 0
	}
	b.due[table] = b.paid + min(debt, maxDebt)
	earlier := max(debt-own, 0)
	return min(min(earlier, own*(1+earlier/debtStep))*time.Duration(len(b.due)), MaxWait)
}

// payUntil divides the time since the last call among the tables in debt. What they do not need refills the burst.
func (b *Budget) payUntil(now time.Time) {
	passed := now.Sub(b.updated)
	b.updated = now
	if len(b.due) == 0 {
		b.credit = min(b.credit+passed, b.burst)
		return
	}
	b.paid += passed / time.Duration(len(b.due))
	if now.Sub(b.swept) < debtStep { // thousands of tables may be in debt
		return
	}
	b.swept = now
	for table, due := range b.due {
		if due <= b.paid {
			b.credit = min(b.credit+b.paid-due, b.burst)
			delete(b.due, table)
		}
	}
}
