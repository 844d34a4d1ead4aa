package sim

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"dorisgo/rpc/fepb"
)

// A write that must look for its keys runs under a table lease. Its repeat is recognized even if the leader is slow.
func TestALeaseWaitsForTheCheckOfItsToken(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl := c.client()
		cl.mustExec("CREATE TABLE d.m (time DATETIME(6) NOT NULL, v BIGINT, PRIMARY KEY (time))")
		late := c.whenever(event{kind: request, name: fepb.Frontend_CheckToken_FullMethodName}, func(o *op) { o.delay = time.Second })
		defer late.disarm()
		for _, be := range c.be[:2] {
			r, err := http.NewRequest(http.MethodPost, "http://"+be.addr(beHTTPPort)+"/write?db=d&u=root", strings.NewReader("m v=1i 1000000000"))
			if err != nil {
				c.problem("%v", err)
				return
			}
			r.Header.Set("Idempotency-Key", "k")
			answer, err := cl.http.Do(r)
			if err != nil {
				c.problem("%v", err)
				return
			}
			answer.Body.Close()
			if answer.StatusCode != http.StatusNoContent {
				c.problem("%s answers %s", be.name, answer.Status)
			}
		}
	})
}
