package sim

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

// No partition comes near its own limit, but together their publish logs would grow for as long as the backend is away.
func TestALongOutageFitsIntoMemory(t *testing.T) {
	effort.Needs(t, effort.Broad)
	s := lasting
	s.txnMemory = 512 << 10
	tables, rounds := effort.Pick(10, 10, 100), effort.Pick(60, 60, 30)
	simulate(t, s, func(c *cluster) {
		var clients []*client
		for i := range tables {
			clients = append(clients, c.client())
			clients[i].mustExec(fmt.Sprintf("CREATE TABLE d.t%d (k BIGINT, v BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 4", i))
		}
		away := c.be[0]
		away.powerOff()
		c.until(time.Minute, away.name+" is dead", func() bool { return c.dead(away) })
		most := int64(0)
		for round := range rounds {
			var wg sync.WaitGroup
			for i, cl := range clients {
				cl.maxWait = 5 * time.Minute // so little memory also slows the commits
				wg.Go(func() {
					if err := cl.exec(fmt.Sprintf("INSERT INTO d.t%d VALUES (%d, 0), (%[2]d + 1, 0), (%[2]d + 2, 0)", i, 3*round)); err != nil {
						c.problem("round %d of table %d: %v", round, i, err)
					}
				})
			}
			wg.Wait()
			c.view(func(st *meta.State) { most = max(most, st.PublishLogBytes()) })
			time.Sleep(time.Second)
		}
		if limit := s.txnMemory / 2; most > limit*3/2 || most < limit/2 {
			c.problem("the publish logs had up to %d bytes, with a limit of %d", most, limit)
		}
		away.start()
		c.until(time.Minute, away.name+" is alive", func() bool { return !c.dead(away) })
		for i := range tables {
			c.awaitRows(fmt.Sprint("t", i), 3*rounds)
		}
	})
}
