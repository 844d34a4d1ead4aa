package exec

import (
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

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

// checkAutocommit refuses, inside a transaction, what can only be committed by itself.
func (s *Session) checkAutocommit(what string) error {
	if s.txn != nil || !s.vars.Autocommit() {
		return doriserr.New(doriserr.Unsupported, "%s cannot be part of a transaction: run it outside BEGIN and with autocommit = 1", what)
	}
	return nil
}
