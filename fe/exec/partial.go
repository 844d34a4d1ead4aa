package exec

import "dorisgo/rpc/bepb"

// partialUpdate says how an INSERT updates rows in part, nil if it writes whole ones.
func (s *Session) partialUpdate(c *cachedTarget) *bepb.PartialUpdate {
	if c.target == nil || len(c.target.Kept()) == 0 {
		return nil
	}
	p := &bepb.PartialUpdate{RefuseNewKeys: s.vars.Text("partial_update_new_key_behavior") == "ERROR"}
	for _, i := range c.target.Kept() {
		p.Omitted = append(p.Omitted, int32(i))
	}
	return p
}
