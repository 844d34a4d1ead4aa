package router

import (
	"strings"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func bes(n int) []*meta.Backend {
	out := make([]*meta.Backend, n)
	for i := range out {
		out[i] = &meta.Backend{ID: int64(10001 + i), Alive: true}
	}
	return out
}

func group(t *testing.T, r *Router, table Table, b []*meta.Backend) int64 {
	t.Helper()
	id, err := r.Group(table, b)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// TestTablesSpreadOverBackends: every frontend sends a table's loads to the same
// backend, and each backend has its share of the tables.
func TestTablesSpreadOverBackends(t *testing.T) {
	var r, other Router
	count := map[int64]int{}
	for id := range int64(1000) {
		be := group(t, &r, Table{ID: id}, bes(4))
		count[be]++
		if got := group(t, &other, Table{ID: id}, bes(4)); got != be {
			t.Errorf("table %d: another frontend chose %d, want %d", id, got, be)
		}
	}
	for id, n := range count {
		if n < 150 || n > 350 {
			t.Errorf("backend %d has %d of 1000 tables", id, n)
		}
	}
}

// TestLossOfABackendMovesItsTablesAlone: whether it is dead, drained, stopping, full
// or silent.
func TestLossOfABackendMovesItsTablesAlone(t *testing.T) {
	const lost = 10003
	for name, lose := range map[string]func(*Router, *meta.Backend){
		"dead":     func(_ *Router, b *meta.Backend) { b.Alive = false },
		"draining": func(_ *Router, b *meta.Backend) { b.Decommissioned = true },
		"stopping": func(r *Router, _ *meta.Backend) { r.Hint(&fepb.Hints{Stopping: []int64{lost}}) },
		"told":     func(r *Router, b *meta.Backend) { r.NoteStopping(lost, b.BootEpoch) },
		"full":     func(r *Router, _ *meta.Backend) { r.Hint(&fepb.Hints{Full: []int64{lost}}) },
		"silent":   func(r *Router, _ *meta.Backend) { r.Avoid(Suspects{lost: fepb.Suspicion_SILENT}) },
	} {
		t.Run(name, func(t *testing.T) {
			var r Router
			before := map[int64]int64{}
			for id := range int64(200) {
				before[id] = group(t, &r, Table{ID: id}, bes(4))
			}
			now := bes(4)
			lose(&r, now[lost-10001])
			for id := range int64(200) {
				after := group(t, &r, Table{ID: id}, now)
				if before[id] != lost && before[id] != after {
					t.Errorf("table %d moved from %d to %d although its backend takes loads", id, before[id], after)
				}
				if after == lost {
					t.Errorf("table %d stayed", id)
				}
			}
			for range 10 {
				if id, err := r.Any("", now); err != nil || id == lost {
					t.Errorf("a load of its own went to %d, %v", id, err)
				}
			}
		})
	}
}

// TestAStopEndsWithItsIncarnation: neither a new leader's hints nor a late report of an earlier stop lift it.
func TestAStopEndsWithItsIncarnation(t *testing.T) {
	const id = 10001
	var r Router
	r.NoteStopping(id, 5)
	r.NoteStopping(id, 4)
	r.Hint(&fepb.Hints{})
	for epoch, want := range map[uint64]bool{4: false, 5: false, 6: true} {
		_, err := r.Group(Table{ID: 1}, []*meta.Backend{{ID: id, BootEpoch: epoch, Alive: true}})
		if got := err == nil; got != want {
			t.Errorf("in boot epoch %d the backend gets loads: %t, want %t", epoch, got, want)
		}
	}
}

// TestAChoiceIgnoresLaterNews: a choice tests each backend several times, and would otherwise find fewer than it has counted.
func TestAChoiceIgnoresLaterNews(t *testing.T) {
	const id = 10001
	for name, tell := range map[string]func(*Router){
		"stop":    func(r *Router) { r.NoteStopping(id, 0) },
		"hints":   func(r *Router) { r.Hint(&fepb.Hints{Stopping: []int64{id}}) },
		"suspect": func(r *Router) { r.Doubt(id) },
	} {
		var r Router
		c, err := r.among(bes(1))
		if err != nil {
			t.Fatal(err)
		}
		tell(&r)
		if best, rank := c.best(1), c.rank(1); best != id || len(rank) != 1 {
			t.Errorf("%s: the best backend is %d, and the rank %v", name, best, rank)
		}
	}
}

// TestTheBestThatIsLeft: full backends take loads if there is no other one, and silent
// ones if there is none at all.
func TestTheBestThatIsLeft(t *testing.T) {
	for _, tt := range []struct {
		stopping, full, silent []int64
		want                   int64
	}{
		{full: []int64{10001}, silent: []int64{10002}, want: 10003},
		{full: []int64{10001, 10002}, stopping: []int64{10001, 10003}, want: 10002},
		{full: []int64{10001}, silent: []int64{10002, 10003}, want: 10001},
		{stopping: []int64{10001, 10003}, silent: []int64{10001, 10002, 10003}, want: 10002},
	} {
		var r Router
		r.Hint(&fepb.Hints{Full: tt.full, Stopping: tt.stopping})
		suspects := Suspects{}
		for _, id := range tt.silent {
			suspects[id] = fepb.Suspicion_SILENT
		}
		r.Avoid(suspects)
		for table := range int64(20) {
			if id := group(t, &r, Table{ID: table}, bes(3)); id != tt.want {
				t.Errorf("%+v: a load went to %d", tt, id)
			}
		}
		if id, err := r.Any("", bes(3)); err != nil || id != tt.want {
			t.Errorf("%+v: a load of its own went to %d, %v", tt, id, err)
		}
	}
}

// TestSaturatedTableSpreadsAndComesBack: a table uses as many backends as the
// leader's hints say, unless the order of its groups matters.
func TestSaturatedTableSpreadsAndComesBack(t *testing.T) {
	var p Pressure
	const mb = 1 << 20
	now := time.Unix(1_700_000_000, 0)
	calm, busy := Table{ID: 1}, Table{ID: 2}
	seen := func(r *Router, table Table) int {
		seen := map[int64]bool{}
		for range 200 {
			seen[group(t, r, table, bes(5))] = true
		}
		return len(seen)
	}
	for _, step := range []struct {
		name   string
		after  time.Duration
		groups int64 // of busy, 1 MB each
		want   int
	}{
		{"calm", 0, 3, 1},
		{"saturated", 0, 5, 3},
		{"as much in the next interval", 2 * time.Second, 8, 3},
		{"more than there are backends", 0, 100, 5},
		{"idle", 3 * time.Second, 0, 1},
	} {
		now = now.Add(step.after)
		p.Add(calm.ID, mb, 1000, mb, now)
		for range step.groups {
			p.Add(busy.ID, mb, 1000, mb, now)
		}
		var r Router
		r.Hint(&fepb.Hints{Spread: p.Spread(now)})
		if n := seen(&r, busy); n != step.want {
			t.Errorf("%s: the table used %d backends, want %d", step.name, n, step.want)
		}
		if n := seen(&r, Table{ID: busy.ID, OneBE: true}); n != 1 {
			t.Errorf("%s: a table whose order matters used %d backends", step.name, n)
		}
		if n := seen(&r, calm); n != 1 {
			t.Errorf("%s: a calm table used %d backends", step.name, n)
		}
	}
	p.Spread(now.Add(time.Minute))
	if len(p.tables) != 0 {
		t.Errorf("%d idle tables are remembered", len(p.tables))
	}
}

func TestNobodyToChoose(t *testing.T) {
	var r Router
	dead := []*meta.Backend{{ID: 1}}
	_, err := r.Group(Table{ID: 1}, dead)
	if !doriserr.Is(err, doriserr.NoBackend) || err.Error() != "No alive backend" {
		t.Errorf("got %v", err)
	}
	_, err = r.Group(Table{ID: 1}, []*meta.Backend{{ID: 1, Alive: true, Decommissioned: true}})
	if err == nil || !strings.Contains(err.Error(), "{ beId=1, alive=true, active=true, decommission=true }") {
		t.Errorf("got %v", err)
	}
	if _, err := r.Any("", dead); !doriserr.Is(err, doriserr.NoBackend) {
		t.Errorf("got %v", err)
	}
}

func TestUngroupedLoadsGoRoundRobin(t *testing.T) {
	var r Router
	b := bes(3)
	b[1].Decommissioned = true
	count := map[int64]int{}
	for range 10 {
		id, err := r.Any("", b)
		if err != nil {
			t.Fatal(err)
		}
		count[id]++
	}
	if count[b[0].ID] != 5 || count[b[2].ID] != 5 {
		t.Errorf("turns: %v", count)
	}
}
