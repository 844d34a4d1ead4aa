package wallclock

import (
	"fmt"
	"time"
)

const (
	// maxStep is the gap between the wall clock and the log's time that is believed at once.
	maxStep = time.Hour
	// maxDowntime is the gap that passes for ordinary downtime, such as a long weekend. Nothing tells that
	// from a wrong clock, since the monotonic clock stands still while a machine sleeps.
	maxDowntime = 4 * 24 * time.Hour
	// probation is how long a leader runs after such a gap before retention counts it.
	probation = time.Hour
)

// record is what the log knows of the time. The zero value believes any wall clock.
type record struct {
	// time is the last reading that was believed, plus the time that leaders have run since.
	time time.Time
	// lag is the sum of the gaps that are on probation. The last of them was steady ago, which is not stored.
	lag, steady time.Duration
	// setBack is by how much time has followed a clock that went back by more than maxDowntime.
	setBack time.Duration
}

// after returns the record once the leader has run for elapsed and has read its wall clock.
func (r record) after(elapsed time.Duration, wall time.Time) (record, Doubt) {
	wall = wall.Round(0) // or Sub would use the monotonic clock
	if r.time.IsZero() {
		return record{time: wall}, Doubt{}
	}
	r.time, r.steady = r.time.Round(0).Add(elapsed), r.steady+elapsed
	gap := wall.Sub(r.time)
	if gap > maxDowntime && (gap-r.setBack).Abs() <= maxDowntime { // the clock has returned
		gap, r.setBack = gap-r.setBack, 0
	}
	switch {
	case gap > maxStep && r.lag+gap > maxDowntime:
		return r, Doubt{Ahead: r.lag + gap}
	case gap > maxStep:
		r.lag, r.steady = r.lag+gap, 0
	case gap < -maxDowntime:
		r.lag, r.setBack = 0, r.setBack+gap.Abs()
	case gap < 0:
		r.lag += gap
	}
	if r.lag <= maxStep || r.steady >= probation {
		r.lag = 0
	}
	r.time = wall
	return r, Doubt{Lag: r.lag, SetBack: r.setBack}
}

// near reports whether a record need not be stored in the place of another.
func (r record) near(other record) bool {
	return max(r.time.Sub(other.time).Abs(), (r.lag-other.lag).Abs(), (r.setBack-other.setBack).Abs()) < saveStep
}

// Doubt is what speaks against a reading of the wall clock. The zero value says that nothing does.
type Doubt struct {
	// Ahead is a gap that is too large for ordinary downtime. Retention pauses.
	Ahead time.Duration
	// SetBack is how far the clock has gone back. Retention follows it, and so removes nothing early.
	SetBack time.Duration
	// Lag is ordinary downtime that retention does not count yet.
	Lag time.Duration
}

// Paused reports whether retention must remove nothing.
func (d Doubt) Paused() bool { return d.Ahead > 0 }

// NeedsOperator reports whether the doubt lasts until the clock is corrected or confirmed.
func (d Doubt) NeedsOperator() bool { return d.Ahead > 0 || d.SetBack > 0 }

func (d Doubt) kind() [3]bool { return [3]bool{d.Ahead > 0, d.SetBack > 0, d.Lag > 0} }

// String says what has happened and what retention does about it. It is empty if there is no doubt.
func (d Doubt) String() string {
	switch {
	case d.Ahead > 0:
		return fmt.Sprintf("retention is paused, because the leader's clock is %s ahead of the metadata's log: the clock is wrong, or the cluster was down for that long", roughly(d.Ahead))
	case d.SetBack > 0:
		return fmt.Sprintf("the leader's clock is %s behind the metadata's log: if the clock is wrong, retention keeps rows for that much longer", roughly(d.SetBack))
	case d.Lag > 0:
		return fmt.Sprintf("retention runs %s late for up to an hour, because the cluster was down for that long or the leader's clock has jumped", roughly(d.Lag))
	}
	return ""
}

func roughly(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	case d < 48*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	}
	return fmt.Sprintf("%.0f days", d.Hours()/24)
}
