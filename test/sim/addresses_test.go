package sim

import (
	"testing"
	"time"
)

// The backend reaches only the third frontend, which its configuration does not name.
func TestABackendRemembersItsFrontends(t *testing.T) {
	s := lasting
	s.unnamedFrontends = 2
	simulate(t, s, func(c *cluster) {
		n := c.be[0]
		c.refuse(n, c.fe[:2]...)
		c.until(time.Minute, "the third frontend leads", func() bool { return c.leader() == c.fe[2] })
		n.powerOff()
		n.start()
		c.until(30*time.Second, "the backend has joined", func() bool { return n.backend() != nil })

		// With other frontends in its configuration, it may be a copy that belongs elsewhere.
		n.kill()
		c.unnamedFrontends = 1
		n.start()
		time.Sleep(30 * time.Second)
		if n.backend() != nil {
			c.problem("the backend has joined through an address of its old configuration")
		}
	})
}
