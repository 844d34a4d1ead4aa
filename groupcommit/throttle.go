package groupcommit

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/meta"
)

// A WAL takes rows faster than they can be committed. This file keeps the async rows that are not yet
// visible to what their table can commit in a second or two (docs/internals/protocol/groups.md#backpressure).

const (
	// Work is measured in bytes. Each row counts for rowWork more, since sorting it and looking up its key
	// cost the same however short it is.
	rowWork = 128
	// A table is assumed to commit firstCapacity of work a second until it is measured. Only slow commits
	// take the estimate below that, and never below minCapacity.
	firstCapacity, minCapacity = 4 << 20, 256 << 10
	// If more than parallelTables are busy, each gets only a part of the backend.
	parallelTables = 2
	// The horizon is how long the pending work may take. It is well below the 3 s that are promised, so that
	// commits can become much slower without warning. A long interval adds to it: a group that is sealed early has time to spare.
	minHorizon, maxHorizon = 800 * time.Millisecond, 2500 * time.Millisecond
	// throttleFrom is the part of the window from which loads are slowed down.
	throttleFrom = 0.75
	// minShare of the capacity is admitted even while nothing is committed, so that light loads outlast an outage.
	minShare = 0.1
	// throttleStep is how often the first waiter looks at the rate again, and how much unused rate is saved up.
	throttleStep = 10 * time.Millisecond
	// yieldTime is how long compaction's limit on the rate holds if no later group renews or lifts it.
	yieldTime = 10 * time.Second
)

func (l *Load) work() int64 { return l.bytes() + rowWork*int64(l.Rows) }

// throttle admits the async loads of one table at the rate at which they become visible.
type throttle struct {
	// first is held by the load that is admitted next. The others wait for it in the order of their arrival.
	first chan struct{}
	// busy counts the busy tables of the backend.
	busy *atomic.Int64

	mu sync.Mutex
	// capacity is the work that the table commits in a second while few others are busy, and horizon is in seconds.
	capacity, horizon float64
	// floor is the least capacity for now. Where fixed costs dominate, smaller groups measure a lower capacity,
	// which would make them smaller still.
	floor float64
	// pending is the work that was admitted and is neither visible nor parked. committed is all that became visible so far.
	pending, committed int64
	// sealed is the part of pending that is being committed. counted is 1 while that makes the table busy.
	sealed, counted int64
	// ahead is how far the admitted work was ahead of the rate, at the time of the last look.
	ahead  float64
	looked time.Time
	// mergeRate is the most work that is admitted in a second because compaction is behind, or 0. It holds until mergeRateEnds.
	mergeRate     float64
	mergeRateEnds time.Time
}

func newThrottle(busy *atomic.Int64) *throttle {
	return &throttle{first: make(chan struct{}, 1), busy: busy, capacity: firstCapacity, floor: firstCapacity, horizon: minHorizon.Seconds()}
}

// follow takes the horizon from the table's interval and from Options.Pace. Commits into thousands of tablets
// have such a fixed cost that the usual horizon would leave no time for their rows.
func (th *throttle) follow(tb *meta.Table, pace time.Duration) {
	th.mu.Lock()
	defer th.mu.Unlock()
	th.horizon = min(minHorizon+fixedInterval(tb)/8+min(5*pace, minHorizon), maxHorizon).Seconds()
}

// fixedInterval is how long a table's rows are meant to wait in an open group: not at all if its interval is automatic.
func fixedInterval(tb *meta.Table) time.Duration {
	if tb.AutoInterval() {
		return 0
	}
	return tb.GroupInterval()
}

// contention is how many times slower a table commits because others are busy.
func (th *throttle) contention() float64 { return max(1, float64(th.busy.Load())/parallelTables) }

// available is the part of the capacity that the table has now. Many busy tables each keep a quarter of their floor. th.mu is held.
func (th *throttle) available() float64 { return max(th.capacity/th.contention(), th.floor/4) }

// window is the pending work at which writers are as fast as the commits. th.mu is held.
func (th *throttle) window() float64 { return th.available() * th.horizon }

// rate is the work that is admitted in a second now. It is infinite unless commits or compaction are behind. th.mu is held.
func (th *throttle) rate() float64 {
	rate := math.Inf(1)
	if full := float64(th.pending) / th.window(); full > throttleFrom {
		rate = th.available() * max(math.Pow(full, -4), minShare)
	}
	if th.mergeRate > 0 && time.Now().Before(th.mergeRateEnds) {
		return min(rate, th.mergeRate)
	}
	return rate
}

// Saturated reports whether a table's loads would have to wait because this backend is behind with its commits.
func (m *Manager) Saturated(tableID int64) bool {
	found, ok := m.tables.Load(tableID)
	if !ok {
		return false
	}
	t := found.(*table)
	if m.mem.pressed() && !t.light(0) {
		return true
	}
	t.throttle.mu.Lock()
	defer t.throttle.mu.Unlock()
	return float64(t.throttle.pending) > throttleFrom*t.throttle.window()
}

// yield limits the rate to that of groups which wait so long for compaction, two at a time. No wait lifts the limit.
func (th *throttle) yield(work int64, wait time.Duration) {
	th.mu.Lock()
	defer th.mu.Unlock()
	th.mergeRate = 0
	if wait > 0 {
		th.mergeRate, th.mergeRateEnds = max(2*float64(work)/wait.Seconds(), minCapacity), time.Now().Add(yieldTime)
	}
}

// take admits work and returns 0, or returns how long it has to wait at the present rate.
func (th *throttle) take(work int64) time.Duration {
	th.mu.Lock()
	defer th.mu.Unlock()
	if rate := th.rate(); !math.IsInf(rate, 1) {
		now := time.Now()
		th.ahead = max(th.ahead-rate*now.Sub(th.looked).Seconds(), -rate*throttleStep.Seconds())
		th.looked = now
		if th.ahead > 0 {
			return seconds(th.ahead/rate) + time.Millisecond
		}
		th.ahead += float64(work)
	} else {
		th.ahead = 0
	}
	th.pending += work
	return 0
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// tryAdmit is admit without a wait.
func (th *throttle) tryAdmit(work int64) bool { return len(th.first) == 0 && th.take(work) == 0 }

// admit waits until the work may be added. Then it is pending until cancel, or the end of its group.
func (th *throttle) admit(ctx context.Context, work int64, stop <-chan struct{}) error {
	turn, again := th.first, (<-chan time.Time)(nil)
	defer func() {
		if turn == nil {
			<-th.first
		}
	}()
	for {
		select {
		case turn <- struct{}{}:
			turn = nil
		case <-again:
		case <-stop:
			return errStopping
		case <-ctx.Done():
			return notJoined(ctx, "the table's commits to catch up with its writers", nil)
		}
		wait := th.take(work)
		if wait == 0 {
			return nil
		}
		again = time.After(min(wait, throttleStep))
	}
}

// cancel takes back work that was admitted, and joined no async group.
func (th *throttle) cancel(work int64) {
	th.mu.Lock()
	defer th.mu.Unlock()
	th.pending -= work
}

// groupLimit is the work at which a group is sealed. It grows with the number of groups that are being committed:
// more of them would only queue up, and each commit has a fixed cost.
func (th *throttle) groupLimit(committing int) int64 {
	th.mu.Lock()
	defer th.mu.Unlock()
	return int64(th.window() / 4 * float64(1+committing))
}

// delay is how long at most the answer to a load waits for the commit. It is 0 unless the load is so large that
// pacing those around it cannot keep the bound.
func (th *throttle) delay(work int64) time.Duration {
	th.mu.Lock()
	defer th.mu.Unlock()
	if float64(work) < th.window()/2 {
		return 0
	}
	return min(seconds(float64(th.pending)/th.available()/minShare), joinTimeout)
}

// sample is a group's work, and what the throttle knew when the group was sealed.
type sample struct {
	sealedAt        time.Time
	work, committed int64
	capacity, floor float64
}

// seal notes that the commit of a group's work begins.
func (th *throttle) seal(work int64) sample {
	th.mu.Lock()
	defer th.mu.Unlock()
	th.addSealed(work)
	return sample{time.Now(), work, th.committed, th.capacity, th.floor}
}

// addSealed keeps the count of busy tables. th.mu is held.
func (th *throttle) addSealed(work int64) {
	th.sealed += work
	counted := min(th.sealed/int64(th.floor/8), 1)
	th.busy.Add(counted - th.counted)
	th.counted = counted
}

// finish notes that a group is committed or parked, and learns from how long that took.
func (th *throttle) finish(s sample, committed bool) {
	th.mu.Lock()
	defer th.mu.Unlock()
	th.pending -= s.work
	contention := th.contention()
	th.addSealed(-s.work)
	if !committed {
		return
	}
	th.committed += s.work
	took := max(time.Since(s.sealedAt), time.Millisecond).Seconds()
	switch rate := float64(th.committed-s.committed) / took * contention; {
	case rate > th.capacity:
		// Among many busy tables, a commit may be quick only because it came first.
		th.capacity = min((th.capacity+rate)/2, th.capacity*(1+1/contention))
	case took > th.horizon/3: // a quicker commit shows its fixed cost, and not the capacity
		// One election delays many groups. Together they lower the capacity only once.
		th.capacity = min(th.capacity, max(rate, s.capacity/4))
	}
	th.moveFloor(s.floor, took)
	th.capacity = max(th.capacity, th.floor)
}

// moveFloor lowers the floor after a commit that took too long, and raises it slowly after others. was is the floor
// at that group's seal. A low floor allows more time, so that a delay which no smaller group would avoid
// does not take it all the way down. th.mu is held.
func (th *throttle) moveFloor(was, took float64) {
	allowed := 1.1 * th.horizon * math.Pow(firstCapacity/was, 0.25)
	th.floor = min(max(was*allowed/took, was/4, minCapacity), th.floor*9/8, firstCapacity)
}
