package be

import "dorisgo/meta"

// giveUpOnDead returns a function that hangs up on each backend of a zone that has died since the last call. A write may be
// reading from that backend, and has to resume within 10 s of the loss of a zone, while a silent connection lasts for 15.
func giveUpOnDead(backends func() []*meta.Backend, hangUp func(uuid string)) func() {
	alive := map[int64]bool{}
	return func() {
		for _, b := range backends() {
			if alive[b.ID] && !b.Alive && b.Site.Zone != "" {
				hangUp(b.UUID)
			}
			alive[b.ID] = b.Alive
		}
	}
}
