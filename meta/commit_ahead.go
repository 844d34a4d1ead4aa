package meta

import (
	"cmp"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// name gives the commit's transaction to its load, unless an earlier try has. One that cannot be named
// is discarded: the load then begins its own, and a delayed try must not store the rows again.
func (s *State) name(c *CommitTxn) error {
	t := s.Txn(c.TxnID)
	switch {
	case t == nil, c.Name == nil && !t.Unnamed(), c.Name != nil && t.RequestID == c.Name.RequestID && !t.Unnamed():
		return nil
	case c.Name == nil || !t.Unnamed() || t.Owner != c.Owner:
		return doriserr.New(doriserr.Conflict, "transaction [%d] was not begun for this load", t.ID)
	}
	err := s.admit(&BeginTxn{DBID: t.DBID, TableID: t.TableID, TableEpoch: t.TableEpoch, SchemaVersion: t.SchemaVersion})
	if doubt := s.doubtful(s.book.ByLabel(t.DBID, c.Name.Label)); doubt != nil {
		err = cmp.Or(err, doubt.LabelExists())
	}
	if err == nil {
		err = s.book.Name(t, c.Name, c.WallMs, &s.limits)
	}
	if err != nil {
		s.book.Discard(t)
	}
	return err
}

// beginNext begins a transaction like t, which was just committed. It returns nil if an ordinary
// begin would be refused.
func (s *State) beginNext(t *txn.Txn, c *CommitTxn) *txn.Txn {
	if t.Owner.BackendID == 0 || t.Group != nil && t.Group.Async {
		return nil
	}
	r := t.Next(c.Next, c.WallMs)
	if s.admit((*BeginTxn)(r)) != nil {
		return nil
	}
	next, err := s.book.BeginAhead(r, &s.limits)
	if err != nil {
		return nil
	}
	return next
}
