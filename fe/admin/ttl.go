package admin

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
)

func (s *Server) retainByTTL(ctx context.Context, t *meta.Table, now time.Time) error {
	return s.expire(ctx, t, t, t.Props.Dynamic.TTL, now)
}

// expire drops the partitions of t that are too old by the bounds that they have in dated.
func (s *Server) expire(ctx context.Context, t, dated *meta.Table, text string, now time.Time) error {
	ttl := prop.TTLDuration(text)
	if ttl == 0 {
		return nil
	}
	parts, err := s.past(dated, now.Add(-ttl))
	if err != nil {
		return err
	}
	err = s.jumps.Check(time.Now().Round(0).Sub(started), time.Since(started))
	if err != nil && len(parts) > 0 {
		return err
	}
	return s.remove(ctx, t, now, removal{parts: parts, rule: prop.TTL, limit: int64(ttl.Hours()), figures: []any{"unit", "hours", "ended_by", now.Add(-ttl).Format(time.RFC3339)}})
}

// started has a reading of both the wall clock and the monotonic clock.
var started = time.Now()

// A wall clock that gains more than maxJump at once is not believed for jumpPause.
const (
	maxJump   = time.Hour
	jumpPause = time.Hour
)

// ClockJumps notices what checkClock cannot: a jump of the one clock that all nodes share, as in a standalone.
type ClockJumps struct {
	mu sync.Mutex
	// believed is the accepted lead of the wall clock over the monotonic one.
	believed time.Duration
	// until is the monotonic time at which a greater lead is accepted, 0 if there is none.
	until time.Duration
}

// Check refuses a time that is not believed. It takes the time since the start by both clocks.
func (c *ClockJumps) Check(wall, monotonic time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	jump := wall - monotonic - c.believed
	if jump > maxJump && c.until == 0 {
		c.until = monotonic + jumpPause
	}
	if jump > maxJump && monotonic < c.until {
		return doriserr.New(doriserr.Blocked, "ttl drops nothing for another %s, because the leader's clock has jumped ahead by %s: check the clock",
			(c.until - monotonic).Round(time.Second), jump.Round(time.Second))
	}
	c.believed, c.until = wall-monotonic, 0
	return nil
}

// warnOfUnsetTTL is for a database that a sender has created first.
func (s *request) warnOfUnsetTTL(st *ddl.CreateDatabase) {
	if db, _ := s.Catalog.Database(st.Name); db != nil && st.TTL != "" && db.TTL != st.TTL {
		s.user.Warn("database " + st.Name + " exists, and its ttl is unchanged: use ALTER DATABASE ... SET PROPERTIES")
	}
}

func (s *request) alterDatabase(st *ddl.AlterDatabase) (meta.Command, error) {
	db, err := s.Catalog.Database(st.Name)
	if err != nil {
		return nil, err
	}
	if db == nil {
		return nil, access.ErrSchemaTable
	}
	var tables []*meta.Table
	s.Catalog.View(func(state *meta.State) { tables = state.Tables(db.ID) })
	differs := func(t *meta.Table) bool {
		return !t.IsRejected() && t.Props.Dynamic.TTL != st.TTL && prop.CheckDated(t) == nil
	}
	if i := slices.IndexFunc(tables, differs); i >= 0 {
		s.user.Warn(fmt.Sprintf("the ttl is for tables that direct writes create from now on: use ALTER TABLE for existing ones, such as %s", tables[i].Name))
	}
	return &meta.AlterDatabase{Name: st.Name, TTL: st.TTL}, nil
}
