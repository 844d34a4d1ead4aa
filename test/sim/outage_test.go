package sim

import (
	"fmt"
	"strings"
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

// The log of a partition cannot do without the backend that has the only replica of one of its tablets.
func TestATableWithOneReplicaCannotFillTheMemory(t *testing.T) {
	s := lasting
	s.txnMemory = 32 << 10
	simulate(t, s, func(c *cluster) {
		cl, away := c.client(), c.be[0]
		cl.maxWait = 5 * time.Minute // so little memory also slows the commits
		cl.mustExec(`CREATE TABLE d.single (k BIGINT, v BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 3 PROPERTIES ("replication_num" = "1")`)
		cl.mustExec("CREATE TABLE d.triple (k BIGINT, v BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 3")
		cl.mustExec("INSERT INTO d.single VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0), (7, 0), (8, 0), (9, 0)")
		time.Sleep(10 * time.Second)
		away.powerOff()
		c.until(time.Minute, away.name+" is dead", func() bool { return c.dead(away) })
		stored, full := 10, false
		for k := 0; k < 500 && !full; {
			switch err := cl.exec(fmt.Sprintf("INSERT INTO d.single VALUES (%d, 0)", k)); {
			case err == nil && stored < 500:
				stored++
			case err != nil && strings.Contains(err.Error(), "start that backend"):
				full = true
			default:
				k++ // its tablet is on that backend
			}
		}
		if !full {
			c.problem("after %d rows, nothing is refused", stored)
		}
		cl.mustExec("INSERT INTO d.triple VALUES (0, 0)")
		away.start()
		c.awaitRows("single", stored)
		c.until(time.Minute, "the table takes rows again", func() bool { return cl.exec("INSERT INTO d.single VALUES (0, 0)") == nil })
	})
}
