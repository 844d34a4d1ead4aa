package direct

import (
	"cmp"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/internal/metric"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// Metrics lists the metrics of direct writes for docs/metrics.md.
var Metrics metric.List

var refused = Metrics.Counter("dorisgo_direct_write_refusals_total", "requests", "Direct writes to this node that were refused in whole or in part, by reason: "+
	"`login` (a wrong user or password), `privilege` (no LOAD_PRIV), `cannot_create` (a database, table or column that the sender cannot create), "+
	"`table_mismatch` (a table that does not fit the protocol), `no_partition` (a missing partition), `quota` (a database at its quota), "+
	"`unavailable` (the cluster is busy or down), `too_large` (a request beyond a limit), `bad_request` (a malformed request), `bad_rows` (some or all rows are bad), "+
	"`wrong_path` (a remote write to another path, or Loki's push). "+
	"The protocol is influx, otlp, bulk, prometheus or other.", "protocol", "reason")

const (
	// maxStreaks bounds the memory, and the notices in a heartbeat.
	maxStreaks = 100
	// maxUserStreaks keeps one user, or all who cannot log in, from crowding out the others.
	maxUserStreaks = 25
	// noticeAfter is how many refusals in a row make a notice.
	noticeAfter = 3
	// A notice lapses once its sender has been quiet for twice its last pause, but no sooner than refusedLife.
	refusedLife = 5 * time.Minute
	// maxPause is the longest pause within a streak.
	maxPause = 2 * time.Hour
)

// Refusals counts the direct writes that a node has refused, and keeps the tables for which that goes on. It is safe for concurrent use.
type Refusals struct {
	// Counter is for the node to register.
	Counter *prometheus.CounterVec
	logger  *slog.Logger

	mu      sync.Mutex
	streaks map[streakKey]*streak
}

type streakKey struct{ db, table string }

// streak is a run of requests that were refused for a table. It ends when the last sender to be refused succeeds. Other
// senders' successes do not count, or else one host with an old password would hide among the rest.
type streak struct {
	requests int64
	// begunBy is the user whose share it counts toward, empty for a sender who has not logged in.
	begunBy string
	// refusal, user, host and last describe the last request.
	refusal    *bepb.DirectRefusal
	user, host string
	last       time.Time
	// lapses is when the notice goes, and logged when the log last got a warning.
	lapses, logged time.Time
}

// NewRefusals returns a Refusals that warns of each table in the log, once an hour.
func NewRefusals(logger *slog.Logger) *Refusals {
	return &Refusals{Counter: refused.CounterVec(), logger: logger, streaks: map[streakKey]*streak{}}
}

// note records the outcome of a write to db. user is empty if the sender has not logged in.
func (r *Refusals) note(db, user string, h *bepb.DirectHead, reply *bepb.DirectReply) {
	refusals := reply.Refusals
	if refusals != nil {
		r.Counter.WithLabelValues(h.Protocol, refusals[0].Reason).Inc()
	}
	host, _, _ := net.SplitHostPort(h.Client)
	r.mu.Lock()
	defer r.mu.Unlock()
	end := func(table string) {
		if s := r.streaks[streakKey{db: db, table: table}]; s != nil && s.user == h.User && s.host == host {
			s.requests, s.lapses = 0, time.Time{}
		}
	}
	for _, table := range reply.Accepted {
		end(table)
	}
	if len(refusals) == 0 {
		end("")
	}
	for _, refusal := range refusals {
		if s := r.extend(streakKey{db, refusal.Table}, user); s != nil {
			s.refusal, s.user, s.host = refusal, h.User, host
			if time.Since(s.logged) >= time.Hour {
				s.logged = s.last
				text := refusal.Text
				if MayQuoteRows(refusal.Reason) {
					text = "see dorisgo cluster status, or SHOW STREAM LOAD"
				}
				r.logger.Warn("a direct write was refused", "db", db, "table", refusal.Table, "client", host, "reason", refusal.Reason, "err", text)
			}
		}
	}
}

// extend adds a request to a streak, and returns the streak. It returns nil if there is no room for a new one: to evict
// the oldest would keep every streak short.
func (r *Refusals) extend(key streakKey, user string) *streak {
	now, s := time.Now(), r.streaks[key]
	if s == nil && !r.hasRoom(user) {
		maps.DeleteFunc(r.streaks, func(_ streakKey, s *streak) bool { return now.After(s.lapses) })
		if !r.hasRoom(user) {
			return nil
		}
	}
	if s == nil || now.Sub(s.last) > maxPause {
		s = &streak{begunBy: user, last: now}
		r.streaks[key] = s
	}
	s.requests++
	s.last, s.lapses = now, now.Add(max(refusedLife, 2*now.Sub(s.last)))
	return s
}

func (r *Refusals) hasRoom(user string) bool {
	own := 0
	for _, s := range r.streaks {
		if s.begunBy == user {
			own++
		}
	}
	return own < maxUserStreaks && len(r.streaks) < maxStreaks
}

// Notices returns what the cluster's status should say.
func (r *Refusals) Notices() (list []*fepb.SenderNotice) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, s := range r.streaks {
		if s.requests >= noticeAfter && time.Now().Before(s.lapses) {
			list = append(list, &fepb.SenderNotice{
				Db: key.db, Table: key.table, Reason: s.refusal.Reason, Text: s.refusal.Text, Host: s.host, LastMs: s.last.UnixMilli(),
			})
		}
	}
	slices.SortFunc(list, func(a, b *fepb.SenderNotice) int {
		return cmp.Or(cmp.Compare(a.Db, b.Db), cmp.Compare(a.Table, b.Table), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}
