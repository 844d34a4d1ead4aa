package exec

import (
	"context"
	"fmt"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
)

// standsAlone reports whether an INSERT writes beside the table's own partitions. Such a one is
// always a transaction of its own, and looks for no keys.
func standsAlone(h *insert.Header) bool { return h.Overwrite || h.Temporary }

// commitsAlone reports whether an INSERT cannot be part of a transaction.
func (c *cachedTarget) commitsAlone() bool { return standsAlone(c.header) || len(c.target.Kept()) > 0 }

// prepareAlone refuses what an INSERT that commitsAlone cannot do, and takes it out of the transaction.
func (s *Session) prepareAlone(c *cachedTarget, st *statement) error {
	if !c.commitsAlone() {
		return nil
	}
	h, what := c.header, "INSERT into TEMPORARY PARTITION"
	if h.Overwrite {
		what = "INSERT OVERWRITE"
	}
	looks := h.Replace || h.Ignore || st.assign != nil
	switch {
	case !standsAlone(h) && looks:
		return doriserr.New(doriserr.Unsupported, "REPLACE, IGNORE and ON DUPLICATE KEY UPDATE are not supported in a partial update: turn enable_unique_key_partial_update off")
	case !standsAlone(h):
		return s.leaveTransaction("an INSERT of some columns with enable_unique_key_partial_update")
	case looks:
		return doriserr.New(doriserr.Unsupported, "%s takes no REPLACE, IGNORE or ON DUPLICATE KEY UPDATE", what)
	case h.Overwrite && st.token.Key != 0:
		return noToken(what)
	case h.Overwrite && len(c.target.Kept()) > 0:
		return doriserr.New(doriserr.Unsupported, "%s cannot be a partial update: turn enable_unique_key_partial_update off", what)
	}
	if err := s.srv.Admin.CheckReplacing(); err != nil {
		return err
	}
	return s.leaveTransaction(what)
}

// overwriteOf says what an INSERT replaces, nil if nothing.
func (s *Session) overwriteOf(h *insert.Header, t *meta.Table) *bepb.Overwrite {
	if !h.Overwrite {
		return nil
	}
	return &bepb.Overwrite{
		Whole:         !t.Partitioned() || len(h.Partitions) == 0 && !h.Detect,
		NewPartitions: s.vars.Bool("enable_auto_create_when_overwrite"),
	}
}

// endGroups comes before the commit of an INSERT OVERWRITE.
func (s *Session) endGroups(ctx context.Context, c *cachedTarget) error {
	if !c.header.Overwrite {
		return nil
	}
	return dispatch.NotStored(s.srv.Admin.EndGroups(ctx, c.table))
}

// warnOfLateSwitch tells the client of an INSERT OVERWRITE that its next load may be replaced too.
func (s *Session) warnOfLateSwitch(c *cachedTarget, reply *bepb.LoadReply) {
	if c.header != nil && c.header.Overwrite && txn.State(reply.State) == txn.Committed {
		s.user.Warn(fmt.Sprintf("the old rows stay until transaction %d is visible, and it will replace those that are loaded until then too", reply.TxnId))
	}
}
