package sim

import (
	"testing"
	"time"

	"dorisgo/test/effort"
)

// holdClones makes repairs take as long as those of large tablets.
func (c *cluster) holdClones(hold bool) { c.setOnFrontends("disable_tablet_scheduler", hold) }

// A group loses its majority after its acknowledgement, and a clone brings that back. Nothing tells the replay so.
func TestAReplayEndsSoonAfterARepair(t *testing.T) {
	for name, s := range map[string]settings{"one copy": oneCopy, "two copies": defaults} {
		t.Run(name, func(t *testing.T) {
			s.buckets, s.brief = 1, true
			simulate(t, s, func(c *cluster) {
				origin, behind, last := c.be[0], c.be[1], c.be[2]
				c.holdClones(true)
				behind.stop()
				c.client().mustSend(&load{mode: ungroup})
				behind.start()
				c.until(time.Minute, "all nodes are up", c.up)
				time.Sleep(grace) // until nobody suspects it

				l := to(origin)
				c.client().mustSend(l)
				last.kill()
				time.Sleep(3 * time.Minute)
				if c.visible(l) {
					c.t.Fatalf("%s has found a majority without a clone", l)
				}
				c.holdClones(false)
				c.awaitVisible(grace, l)
			})
		})
	}
}

// Its storage is read-only then, so it cannot record that a replica has moved away.
func TestABackendThatStartsOnAFullDiskMakesRoom(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulateTroubles(t, lasting, func(o *operator) {
		c, n := o.c, o.c.be[0]
		for _, other := range c.be {
			other.setCapacity(20 * bulkSize)
		}
		c.client().mustSend(bulkLoad(o.rng, bulkSize)) // a start needs more than one load takes
		o.change(n.stop)
		c.fillDisk(n)
		o.change(n.start)
		c.until(time.Minute, "all nodes are up", c.up)
		full := n.present()
		o.addBackend("", 20*bulkSize)
		c.until(recoveryTime, n.name+" has started again, with room", func() bool {
			b := n.backend()
			return full.over() && b != nil && !b.Engine.Roots()[0].Full()
		})
		n.capacity.foreign.Store(0)
		c.until(recoveryTime, "the cluster is healthy", o.healthy)
	})
}
