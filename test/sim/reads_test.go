package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/rpc/peer"
)

// readEverywhere reads a key with read_own_writes = all through each frontend, and returns the last error.
// The ledger judges the answers.
func (c *cluster) readEverywhere(key int64) (failed error) {
	for _, n := range c.fe {
		if _, err := c.clientOf(n).readAll(key); err != nil {
			failed = err
		}
	}
	return failed
}

func (c *cluster) mustReadEverywhere(when string, key int64) {
	c.t.Helper()
	if err := c.readEverywhere(key); err != nil {
		c.problem("%s: %v", when, err)
	}
}

func TestReadsSeeAllWrites(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		c.open(to(c.be[0], 1))
		c.mustReadEverywhere("without a fault", 1)
		spare := c.newest("latest")
		if g := c.open(to(c.be[0], 2)); spare == nil || g.label != spare.label {
			c.problem("the reads have left no empty group for the next load")
		}

		c.before(1, event{kind: request, name: peer.FlushService}, (*op).lose)
		c.mustReadEverywhere("after a lost request", 2)

		g := c.open(to(c.be[0], 3))
		g.origin.powerOff()
		_ = c.readEverywhere(3) // the witness may take longer than a read waits
		time.Sleep(takeOverTime)
		c.mustReadEverywhere("after the witness's commit", 3)
	})
}

// The only copy of a row is in the WAL of a backend that dies, and is slow to replay it.
func TestReadsOfAllWritesWaitForAReplay(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		origin := c.be[0]
		c.client().mustSend(to(origin, 1))
		origin.kill()
		c.until(time.Minute, "the origin is dead", func() bool { return c.dead(origin) })
		if err := c.readEverywhere(1); !strings.Contains(fmt.Sprint(err), "is not alive") {
			c.problem("beside the dead origin: %v", err)
		}
		c.before(1, event{kind: request, name: commitService}, func(o *op) { o.delay = 2 * time.Second })
		origin.start()
		c.until(time.Minute, "the origin is alive", func() bool { return !c.dead(origin) })
		c.mustReadEverywhere("during the replay", 1)
	})
}

func TestReadsOfAllWritesByTheGlobalValue(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		c.client().mustExec("SET GLOBAL READ_OWN_WRITES = 'All'")
		l := c.client().mustSend(to(c.be[0], 2))
		if id, err := c.client().read(2); id != l.id || err != nil {
			c.problem("with the global value, a read finds load %d: %v", id, err)
		}
	})
}
