package exec

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// A dump creates its views in the order of their names, over placeholders for the later ones. A
// placeholder's columns have no types, so a view that needs an ARRAY or a STRUCT has to wait.

// The limits on the views that wait in one session.
const (
	maxWaitingViews     = 256
	maxWaitingViewBytes = 4 << 20
)

// waitingView is a statement of a dump, with the database that was the session's.
type waitingView struct {
	*ddl.PutView
	sessionDB string
}

// unfitQuery are the errors for which a dump goes on without a view.
var unfitQuery = []doriserr.Kind{doriserr.Unsupported, doriserr.Parse, doriserr.Analysis, doriserr.UnknownTable, doriserr.UnknownColumn, doriserr.InvalidView}

// leaveOut warns of a view that cannot be created now, and keeps it for another try.
func (s *Session) leaveOut(st *ddl.PutView, why error) {
	s.user.Warn("view '" + st.Name.Table + "' is left out: " + why.Error())
	size := len(st.Query)
	for _, w := range s.waitingViews {
		size += len(w.Query)
	}
	if st.Mode == meta.CreateView && len(s.waitingViews) < maxWaitingViews && size <= maxWaitingViewBytes {
		s.waitingViews = append(s.waitingViews, waitingView{st, s.vars.DB})
	}
}

// createWaitingViews follows each view that a dump creates.
func (s *Session) createWaitingViews(ctx context.Context) {
	defer func(db string) { s.vars.DB = db }(s.vars.DB)
	for before := 0; len(s.waitingViews) != before; {
		before = len(s.waitingViews)
		s.waitingViews = slices.DeleteFunc(s.waitingViews, func(w waitingView) bool {
			s.vars.DB = w.sessionDB
			v, err := s.buildView(ctx, w.Name.DB, w.PutView)
			if err != nil || s.user.CheckStatement(w.PutView) != nil || s.storeView(ctx, w.PutView, v) != nil {
				return false // the warning that it is left out still holds
			}
			s.user.Warn("view '" + w.Name.Table + "' was left out, and has been created now")
			return true
		})
	}
}
