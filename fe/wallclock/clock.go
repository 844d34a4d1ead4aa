// Package wallclock decides how far retention may rely on the leader's wall clock
// (docs/internals/protocol/tables.md#log-time).
//
// The log has a time of its own, which follows the wall clock in small steps and otherwise runs on
// the leader's monotonic clock. record.go has the rules, and clock.go keeps that time in the log.
package wallclock

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/meta"
)

// saveStep is how far the stored record may differ from the leader's. It must be well below maxStep,
// since the next leader takes the difference for downtime.
const saveStep = 15 * time.Minute

// Clock is the log's time on the leader. Outside a term it believes any wall clock. It is safe for concurrent use.
type Clock struct {
	Node   upkeep.Node
	Logger *slog.Logger

	// logTurn is full from reading or choosing a record of the log until the Clock agrees with it.
	logTurn chan struct{}
	once    sync.Once

	mu sync.Mutex
	// record was right at the monotonic time readAt, which is zero outside a term.
	record record
	readAt time.Time
	// reported is the Doubt that was logged last.
	reported Doubt
}

// lockLog gives up when canceled is closed, since the holder may be waiting for the log.
func (c *Clock) lockLog(canceled <-chan struct{}) (locked bool) {
	c.once.Do(func() { c.logTurn = make(chan struct{}, 1) })
	select {
	case c.logTurn <- struct{}{}:
		return true
	case <-canceled:
		return false
	}
}

func (c *Clock) unlockLog() { <-c.logTurn }

// Begin starts a term. logged is the time of the last command of an earlier term, which counts
// if no leader has stored a record yet. It is zero if there is no such command.
func (c *Clock) Begin(logged time.Time) {
	c.lockLog(nil)
	defer c.unlockLog()
	r, ok := c.stored()
	if !ok {
		r = record{time: logged}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.record, c.readAt, c.reported = r, time.Now(), Doubt{}
}

// End ends the term.
func (c *Clock) End() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.record, c.readAt = record{}, time.Time{}
}

// Judge says what speaks against a reading of the wall clock. It changes nothing.
func (c *Clock) Judge(wall time.Time) Doubt {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, doubt := c.record.after(time.Since(c.readAt), wall)
	return doubt
}

// Believed is the present time, less what retention does not count.
func (c *Clock) Believed() time.Time {
	now := time.Now()
	doubt := c.Judge(now)
	return now.Add(-doubt.Ahead - doubt.Lag)
}

// Observe has the log's time follow a reading of the wall clock. The leader calls it every few seconds.
// While no table has a rule of retention there is nothing to protect, so any reading is believed.
func (c *Clock) Observe(ctx context.Context, wall time.Time) {
	if locked := c.lockLog(ctx.Done()); !locked {
		return
	}
	defer c.unlockLog()
	needed := meta.Read(c.Node, (*meta.State).HasRetention)
	r := c.advance(wall, needed)
	if old, ok := c.stored(); ok && old.near(r) || !ok && !needed {
		return
	}
	if err := c.store(ctx, r); err != nil && ctx.Err() == nil {
		c.Logger.Warn("cannot record the time in the metadata", "err", err)
	}
}

func (c *Clock) advance(wall time.Time, needed bool) record {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !needed {
		c.record = record{}
	}
	now := time.Now()
	next, doubt := c.record.after(now.Sub(c.readAt), wall)
	c.record, c.readAt = next, now
	switch text := doubt.String(); {
	case doubt.kind() == c.reported.kind():
	case text == "":
		c.Logger.Info("the leader's clock agrees with the metadata's log again")
	default:
		c.Logger.Warn(text)
	}
	c.reported = doubt
	return next
}

// Confirm makes a reading of the wall clock the log's time, which ends every Doubt.
func (c *Clock) Confirm(ctx context.Context, wall time.Time) error {
	if locked := c.lockLog(ctx.Done()); !locked {
		return ctx.Err()
	}
	defer c.unlockLog()
	r := record{time: wall.Round(0)}
	if err := c.store(ctx, r); err != nil {
		return err
	}
	c.Logger.Info("an administrator has confirmed the leader's clock", "time", wall.Format(time.RFC3339))
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.readAt.IsZero() {
		c.record, c.readAt = r, time.Now()
	}
	return nil
}

// storedForm has a record's time, lag and setBack, in seconds.
const storedForm = "%d %d %d"

func (c *Clock) store(ctx context.Context, r record) error {
	text := fmt.Sprintf(storedForm, r.time.Unix(), int64(r.lag.Seconds()), int64(r.setBack.Seconds()))
	_, err := c.Node.Propose(ctx, &meta.SetConfig{Key: meta.ConfigLogTime, Value: text})
	return err
}

func (c *Clock) stored() (r record, ok bool) {
	var text string
	c.Node.View(func(st *meta.State) { text = st.Config()[meta.ConfigLogTime] })
	var at, lag, setBack int64
	_, err := fmt.Sscanf(text, storedForm, &at, &lag, &setBack)
	return record{time: time.Unix(at, 0), lag: time.Duration(lag) * time.Second, setBack: time.Duration(setBack) * time.Second}, err == nil
}
