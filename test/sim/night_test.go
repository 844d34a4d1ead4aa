package sim

import (
	"slices"
	"time"

	"dorisgo/meta"
)

const oneDay = 24 * time.Hour

// night lets whole days pass while no node runs, since a day of heartbeats would take minutes of CPU time. The
// clients must have stopped. They go on shortly before or after a midnight.
func (c *cluster) night(span time.Duration) {
	rng := c.random("night")
	if rng.IntN(3) == 0 { // otherwise the WALs may hold rows all night
		c.tidyUp(false)
		c.auditDrawn()
	}
	end := oneOf(rng, (*node).kill, (*node).powerOff)
	for _, n := range c.nodes() {
		end(n)
	}
	c.incarnations.Wait()
	length := time.Until(time.Now().Round(oneDay).Add(span - upTo(rng, 40*time.Second) - 15*time.Second))
	c.note("sim", "a night of %s begins", length)
	c.sleep(length)
	c.heal()
	c.tidyUp(rng.IntN(3) > 0)
	// The FSM's clock, which empties the recycle bin and has objects deleted, counts only the time of a running cluster.
	c.propose(&meta.Tick{DeltaMs: span.Milliseconds(), Term: c.term()})
	c.auditDrawn()
	for _, d := range c.drawn {
		d.model.endDoubts()
		if d.metrics != nil {
			d.metrics.samples.endDoubts()
			d.metrics.series.endDoubts()
		}
	}
}

// sleep spares the watchdog and the producer their timers.
func (c *cluster) sleep(length time.Duration) {
	if c.topic != nil {
		c.topic.producer.Close()
		defer c.topic.connect()
	}
	c.history.pause.Store(int64(length))
	time.Sleep(length)
}

// tidyUp does what the operator of a healed cluster does, and waits until all acknowledged rows are visible.
// Unless the clock is confirmed, retention lags or pauses after a night.
func (c *cluster) tidyUp(confirmClock bool) {
	c.until(2*calm, "all nodes are up", c.up)
	admin := c.client()
	defer admin.close()
	if confirmClock {
		c.until(calm, "the clock is confirmed", func() bool { return admin.exec("ADMIN CONFIRM CLOCK") == nil })
	}
	for _, d := range c.drawn {
		d.tidyUp(admin)
	}
	c.until(2*calm, "all groups are visible", func() (visible bool) {
		c.view(func(st *meta.State) {
			visible = len(st.CommittedTxns()) == 0 && !slices.ContainsFunc(st.Backends(), func(b *meta.Backend) bool { return st.GroupCount(b.ID) > 0 })
		})
		return visible
	})
}

// auditDrawn ends the run at the first wrong table, before the days to come excuse its missing rows.
func (c *cluster) auditDrawn() {
	for _, d := range c.drawn {
		d.audit(c.problem)
	}
	if c.t.Failed() {
		c.t.FailNow()
	}
}
