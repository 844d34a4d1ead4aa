package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/partitions"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/fe/wallclock"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const day = 24 * time.Hour

type answer = bepb.MeasureTabletReply

// world is a Keeper, one table with a partition for each day, and its backends. Days count from the start, which is day 0.
type world struct {
	*upkeeptest.Leader
	keeper  *Keeper
	tableID int64
	parts   map[int]*meta.Partition
	days    map[int64]int
	// measure may change what a replica of a day answers: that it has 10 bytes of local rows. Backends count from 0.
	measure func(day, backend int, a *answer) error
}

// scenario runs a subtest on the fake clock.
func scenario(t *testing.T, name string, run func(*world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{Leader: upkeeptest.New(t, meta.FeatureLevel), parts: map[int]*meta.Partition{}, days: map[int64]int{}}
			w.keeper = &Keeper{Env: w.Env, Backends: w, Clock: &wallclock.Clock{Node: w, Logger: w.Logger}, AddDue: partitions.New(w.Env, func(int64) bool { return false }).AddDue}
			run(w)
		})
	})
}

// create makes a table with rows for each day from first through today.
func (w *world) create(rules meta.Dynamic, first int) {
	w.fill(w.Create(meta.DuplicateKeys, meta.Properties{Dynamic: rules}, first, 0).ID, first)
}

// fill writes to each partition of a table. The reports are far too large, since no row may depend on them.
func (w *world) fill(tableID int64, first int) {
	w.tableID = tableID
	for i, p := range w.table().Partitions {
		w.parts[first+i] = p
		w.days[p.ID] = first + i
		w.Write(p)
		w.Report(p, 1<<30, 0, 0)
	}
}

func (w *world) table() *meta.Table { return upkeeptest.Must(w.TableByID(w.tableID)) }

func (w *world) MeasureTablet(_ context.Context, be *meta.Backend, r *bepb.MeasureTabletRequest) (*answer, error) {
	a := &answer{Bytes: 10, HasRows: true, Local: true}
	if !r.Shrink {
		a.Bytes *= 2
	}
	if w.measure == nil {
		return a, nil
	}
	return a, w.measure(w.days[r.PartitionId], slices.Index(w.BackendIDs, be.ID), a)
}

// beat has some backends confirm the time.
func (w *world) beat(backends int) {
	for _, id := range w.BackendIDs[:backends] {
		w.Reports.NoteBeat(id, reports.Beat{Wall: time.Now()})
	}
}

func (w *world) round() {
	w.beat(3)
	w.keeper.Round(w.T.Context(), time.Now())
}

// keeps checks which of the days that fill has written are left.
func (w *world) keeps(want ...int) {
	w.T.Helper()
	var got []int
	for _, p := range w.table().Partitions {
		if day, ok := w.days[p.ID]; ok {
			got = append(got, day)
		}
	}
	if !slices.Equal(got, want) {
		w.T.Errorf("days %v are left, want %v; status: %v", got, want, w.keeper.Status(w.tableID))
	}
}

// says checks the table's status. An empty text stands for no error.
func (w *world) says(text string, failures int) {
	w.T.Helper()
	if s := w.keeper.Status(w.tableID); !strings.Contains(fmt.Sprint(s.Drop), cmp.Or(text, "<nil>")) || s.Failures != failures {
		w.T.Errorf("status %v, want %q and %d failures", s, text, failures)
	}
}

// lead runs a term, during which the backends confirm the time.
func (w *world) lead(term time.Duration) {
	ctx, cancel := context.WithTimeout(w.T.Context(), term)
	defer cancel()
	go func() {
		for range retry.NowAndEvery(ctx, clockSlack/2) {
			w.beat(3)
		}
	}()
	w.keeper.Lead(ctx, time.Now())
}

func TestPartitionsFollowTheCalendar(t *testing.T) {
	scenario(t, "three terms", func(w *world) {
		w.create(meta.Dynamic{Enable: true, Unit: meta.Day, Zone: "UTC", Prefix: "p", Start: -2, End: 1}, -3)
		w.lead(time.Hour)
		w.keeps(-3, -2, -1, 0)
		w.Config = upkeep.Limits{KeepPartitions: true, KeepPartitionsEvery: 10 * time.Minute}
		w.lead(23*time.Hour - time.Minute)
		w.keeps(-2, -1, 0)
		w.lead(11 * time.Minute)
		w.keeps(-1, 0)
		if parts := w.table().Partitions; len(parts) != 4 || parts[3].Name != "p20000103" {
			w.T.Errorf("%d partitions, through %s", len(parts), parts[len(parts)-1].Name)
		}
		if s := w.keeper.Status(w.tableID); !s.At.IsZero() {
			w.T.Errorf("the status outlasts the term: %v", s)
		}
	})
}

func TestLogTime(t *testing.T) {
	for _, r := range rules {
		scenario(t, "the wrong year pauses "+r.name, func(w *world) {
			w.create(r.rule, -4)
			w.keeper.Clock.Begin(time.Now().Add(-365 * day))
			w.round()
			w.keeps(-4, -3, -2, -1, 0)
			w.says("retention is paused", 0)
		})
	}
	scenario(t, "a weekend does not count yet", func(w *world) {
		w.create(meta.Dynamic{TTL: "1d"}, -5)
		w.keeper.Clock.Begin(time.Now().Add(-2 * day))
		w.round()
		w.keeps(-3, -2, -1, 0)
	})
}
