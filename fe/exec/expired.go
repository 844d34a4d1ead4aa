package exec

import (
	"slices"

	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
)

// checkExpired confines a session that was let in with an expired password, until its user has a new one. sql may
// only set the user's own password, or set session variables to plain values, as drivers do when they connect.
func (s *Session) checkExpired(sql []byte) error {
	if !s.expired {
		return nil
	}
	if u := s.srv.Catalog.Snapshot().User(s.vars.User); u != nil && !priv.Expired(u) {
		s.expired = false
		return nil
	}
	stmt, _ := ddl.ParseMode(string(sql), s.vars.NoBackslashEscapes()) // anything else is refused
	switch st := stmt.(type) {
	case *ddl.AlterUser:
		if st.OnlyPassword() && (st.User == nil || st.User.Name == s.vars.User) {
			return nil
		}
	case *ddl.Set:
		if !slices.ContainsFunc(st.Items, func(it ddl.SetItem) bool { return it.Scope == ddl.GlobalScope || it.Value.Kind == ddl.ExpressionValue }) {
			return nil
		}
	}
	return priv.ErrMustChange
}
