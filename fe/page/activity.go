package page

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"dorisgo/internal/pulse"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

// backendTime is how long the others' figures wait for a backend's.
const backendTime = 2 * time.Second

// activity is what happens in a user's tables on all backends.
type activity struct {
	// Seconds are the curves, newest first.
	Seconds []second `json:"seconds"`
	// Loads has those of each busy table by second, newest first.
	Loads    map[string][]int64 `json:"loads"`
	Queues   []queue            `json:"queues"`
	WALs     []wals             `json:"wals"`
	Warnings []string           `json:"warnings,omitempty"`
}

type second struct {
	Loads   int64 `json:"loads"`
	Failed  int64 `json:"failed"`
	Rows    int64 `json:"rows"`
	Commits int64 `json:"commits"`
	// Delay is the longest time from a load's arrival to its commit, in microseconds. It is missing if there was no commit.
	Delay int64 `json:"delay,omitempty"`
	// The latencies are in microseconds, and missing if there was no load.
	P50 int64 `json:"p50,omitempty"`
	P99 int64 `json:"p99,omitempty"`
}

type place struct {
	Table   string `json:"table"`
	Backend int64  `json:"backend"`
}

type queue struct {
	place
	*bepb.OpenGroup
}

type wals struct {
	place
	Files   int64  `json:"files"`
	Waiting int64  `json:"waiting"`
	Problem string `json:"problem"`
}

func pollActivity(ctx context.Context, v viewer) (any, error) {
	tables := v.tables()
	ids := slices.Sorted(maps.Keys(tables))
	audience := v.user.Vars.User
	if v.user.Rights().Allow(priv.Load, meta.Scope{}) {
		audience = allTables
	}
	now := time.Now().Unix()
	backends, replies := v.past.ask(ctx, v.Config, audience, ids, now)

	a := &activity{Loads: map[string][]int64{}, Queues: []queue{}, WALs: []wals{}}
	for i, r := range replies {
		if r == nil {
			a.Warnings = append(a.Warnings, fmt.Sprintf("Backend %d does not answer: its latest loads, its queues and its WALs are missing here.", backends[i].ID))
			continue
		}
		busy := map[int64]*bepb.TableActivity{}
		for _, t := range r.Tables {
			busy[t.TableId] = t
		}
		for _, id := range ids {
			a.add(place{tables[id].DB + "." + tables[id].Table, backends[i].ID}, busy[id], r.Wals[id])
		}
	}
	a.Seconds = curves(v.past.sum(audience, now))
	return a, nil
}

// add adds what a backend says of a table; t is nil if it is idle there.
func (a *activity) add(at place, t *bepb.TableActivity, walFiles int64) {
	if walFiles > 0 {
		a.WALs = append(a.WALs, wals{at, walFiles, t.GetWaitingWals(), t.GetProblem()})
	}
	for _, g := range t.GetGroups() {
		a.Queues = append(a.Queues, queue{at, g})
	}
	for age, n := range t.GetLoads() {
		if age == len(a.Loads[at.Table]) {
			a.Loads[at.Table] = append(a.Loads[at.Table], 0)
		}
		a.Loads[at.Table][age] += n
	}
}

func curves(sums []pulse.Second) []second {
	seconds := make([]second, len(sums))
	for age, s := range sums {
		seconds[age] = second{
			Loads: s.Loads, Failed: s.Failed, Rows: s.Rows, Commits: s.Commits, Delay: s.DelayUs,
			P50: s.Latencies.Quantile(0.5).Microseconds(), P99: s.Latencies.Quantile(0.99).Microseconds(),
		}
	}
	return seconds
}
