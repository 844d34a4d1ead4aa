package sim

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// The INSERTs are sent in the moment of the fault, before any ping has found it.
func TestALoadGoesRoundItsBackend(t *testing.T) {
	for _, fault := range linkFaults {
		if !slices.Contains(effort.Sample([]string{"refused-out", "silent"}, 1), fault.name) {
			continue
		}
		t.Run(fault.name, func(t *testing.T) {
			simulate(t, defaults, func(c *cluster) {
				time.Sleep(grace)
				sick := c.firstChoice("events")
				early := c.client().mustSend(&load{mode: async})
				fault.between(c, sick, c.be)
				began := time.Now()
				var loads sync.WaitGroup
				for _, l := range []*load{{mode: ungroup}, {mode: synced}, {mode: ungroup, label: "a"}, {mode: ungroup, label: "b"}, {mode: ungroup, label: "c"}} {
					cl := c.clientOf(c.fe[0])
					loads.Go(func() {
						if err := cl.send(l); err != nil || time.Since(began) > grace {
							c.problem("an INSERT in %s with the label %q, after %s: %v", l.mode, l.label, time.Since(began), err)
						}
					})
				}
				loads.Wait()
				time.Sleep(grace - time.Since(began))
				if !c.visible(early) {
					c.problem("the witness has not committed the rows that the sick backend had acknowledged")
				}
				c.wantSick(sick)
				c.heal()
				time.Sleep(grace)
				c.wantSick(nil)
			})
		})
	}
}

// wantSick demands that the status names the links of one backend, or of none, and that only the others are ready.
func (c *cluster) wantSick(sick *node) {
	cl := c.client()
	found, err := cl.query("SHOW PROC '/cluster_health/problems'")
	if sick == nil && len(found) > 0 || sick != nil && !strings.HasPrefix(found["Problem"], "backend "+sick.addr(heartbeatPort)+" cannot reach") || err != nil {
		c.problem("the first problem is %v: %v", found, err)
	}
	for _, n := range c.be {
		r, _ := http.NewRequestWithContext(c.users.ctx, http.MethodGet, "http://"+n.addr(beHTTPPort)+"/api/health/ready", nil)
		answer, err := cl.http.Do(r)
		if err != nil {
			c.t.Fatal(err)
		}
		answer.Body.Close()
		if (answer.StatusCode == http.StatusOK) == (n == sick) {
			c.problem("the readiness of %s is %s", n.name, answer.Status)
		}
	}
}

// Most links of the sick zone's backends work, but not those that a majority of replicas needs.
func TestALargeZoneIsSick(t *testing.T) {
	effort.Needs(t, effort.Full)
	s := lasting
	s.zones = "aabc"
	for name, begin := range map[string]func(*cluster){
		"a dead backend and a cut link": func(c *cluster) { c.be[0].powerOff(); c.cut(c.be[3], c.be[1]) },
		"half of the backends":          func(c *cluster) { c.cut(c.be[0], c.be[2:]...); c.cut(c.be[1], c.be[2:]...) },
	} {
		t.Run(name, func(t *testing.T) {
			simulateLasting(t, s, func(c *cluster) {
				c.progress.round()
				begin(c)
				c.progress.demand(false)
				c.heal()
				c.abortForgotten()
			})
		})
	}
}

// Suspicion takes jobs away from a backend, so processors and disks that are all equally busy must cause none.
func TestABusyClusterSuspectsNobody(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulateLasting(t, lasting, func(c *cluster) {
		for _, n := range c.be {
			n.saturated.Store(true)
			c.slowDisk(n, slowness)
		}
		stop := c.work(c.workload(allModes))
		time.Sleep(2 * grace)
		stop()
		if strings.Contains(c.history.String(), "a backend is suspected") {
			c.problem("a backend was suspected")
		}
	})
}
