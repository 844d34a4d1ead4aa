package show

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// A frontend keeps maxProfiles profiles, of at most profileLines lines of profileWidth bytes.
const (
	maxProfiles  = 100
	profileLines = 1000
	profileWidth = 2000
)

// queryProfile is what a query with enable_profile did.
type queryProfile struct {
	id, user, db, sql string
	start, end        time.Time
	lines             []string
}

// profiles are the latest ones, newest first. It is safe for concurrent use.
type profiles struct {
	mu   sync.Mutex
	list []*queryProfile
}

func (p *profiles) all() []*queryProfile {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.list)
}

// AddProfile keeps what a user's query did, which has just ended.
func (s *Server) AddProfile(user *access.User, queryID string, sql []byte, start time.Time, lines []string) {
	short := func(text []byte) string { return string(value.TruncateUTF8(text, profileWidth)) }
	noBackslash := user.Vars.NoBackslashEscapes()
	plan := token.ErrorWithoutSecrets(strings.Join(lines[:min(len(lines), profileLines)], "\x00"), sql, noBackslash)
	sql = token.WithoutSecrets(token.Shorten(sql, noBackslash, profileWidth), noBackslash)
	q := &queryProfile{id: queryID, user: user.Vars.User, db: user.Vars.DB, sql: short(sql), start: start, end: time.Now()}
	for _, line := range strings.SplitN(plan, "\x00", profileLines) {
		q.lines = append(q.lines, short([]byte(line)))
	}
	p := &s.profiles
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = slices.Insert(p.list[:min(len(p.list), maxProfiles-1)], 0, q)
}

// showQueryProfile lists the profiles, or shows the one that the path names.
func showQueryProfile(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	list := s.profiles.all()
	if s.user.Check("SHOW PROCESSLIST OF OTHERS", meta.Scope{}) != nil {
		list = slices.DeleteFunc(list, func(p *queryProfile) bool { return p.user != s.user.Vars.User })
	}
	if id := strings.Trim(st.Name, "/"); id != "" {
		i := slices.IndexFunc(list, func(p *queryProfile) bool { return p.id == id })
		if i < 0 {
			return nil, doriserr.New(doriserr.Analysis, "this frontend has no profile %s: it keeps those of its last %d queries with enable_profile", id, maxProfiles)
		}
		return Lines("Profile", list[i].lines), nil
	}
	r := &Result{Columns: []string{"Profile ID", "Task Type", "Start Time", "End Time", "Total", "Task State", "User", "Default Catalog", "Default Db", "Sql Statement"}}
	for _, p := range list {
		r.Rows = append(r.Rows, []string{p.id, "QUERY", s.localTime(p.start.UnixMilli()), s.localTime(p.end.UnixMilli()), p.end.Sub(p.start).Round(time.Millisecond).String(), "OK", p.user, "internal", p.db, p.sql})
	}
	return r, nil
}
