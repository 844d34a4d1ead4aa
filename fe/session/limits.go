package session

import "fmt"

var insertTimeoutID = mustID("insert_timeout")

// Limit gives query_timeout and insert_timeout the values of the user's properties, in seconds; 0 is none. A property
// takes the place of the global value, and the session may only lower it.
func (s *Session) Limit(query, insert int64) {
	if query != s.queryLimit || insert != s.insertLimit {
		s.queryLimit, s.insertLimit = query, insert
		s.refresh(queryTimeoutID)
		s.refresh(insertTimeoutID)
	}
}

func (s *Session) limitOf(id int) int64 {
	switch id {
	case queryTimeoutID:
		return s.queryLimit
	case insertTimeoutID:
		return s.insertLimit
	}
	return 0
}

// AboveLimit returns a warning if a variable was set to more than Limit allows.
func (s *Session) AboveLimit(v *Variable) []string {
	if limit := s.limitOf(v.id); limit > 0 && s.over[v.id].Int > limit {
		return []string{fmt.Sprintf("%s stays at %d, the limit of this user: see SHOW PROPERTY", v.Name, limit)}
	}
	return nil
}
