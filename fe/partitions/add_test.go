package partitions

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
)

func TestAddAutomatic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := upkeeptest.New(t, meta.FeatureLevel)
		l.Config.MaxAutoPartitions = 2
		m, table := New(l.Env, neverFull), l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
		add := func(day int) error {
			parts := l.Days(table, day, day)
			parts[0].Tablets = nil
			return m.AddAutomatic(t.Context(), &meta.AddPartitions{TableID: table.ID, Partitions: parts, IfFree: true})
		}
		before := l.State.Index()
		var loads sync.WaitGroup
		for range 100 {
			loads.Go(func() {
				if err := add(1); err != nil {
					t.Error(err)
				}
			})
		}
		loads.Wait()
		if n := l.State.Index() - before; n != 1 {
			t.Errorf("%d commands for one partition", n)
		}
		if err := add(2); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("above the limit: %v", err)
		}
	})
}

func TestAddDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := upkeeptest.New(t, meta.FeatureLevel)
		rule := meta.Dynamic{Enable: true, Unit: meta.Day, Zone: "UTC", Prefix: "p", End: 1, TTL: "2d"}
		m, id := New(l.Env, neverFull), l.Create(meta.DuplicateKeys, meta.Properties{Dynamic: rule}, 0, 0).ID
		for _, step := range []struct {
			name string
			// sleep is in days, and room in partitions.
			sleep, room int64
			days        string
			heldBack    bool
		}{
			{"tomorrow", 0, 0, "12", false},
			{"as many as fit", 2, 3, "123", true},
			{"the overdue ones that have not expired", 4, 0, "1235678", false},
		} {
			time.Sleep(time.Duration(step.sleep) * 24 * time.Hour)
			l.Do(&meta.SetQuota{Name: "d", Replicas: true, Limit: 3 * step.room})
			err := m.AddDue(t.Context(), id, time.Now())
			table, days := l.State.Table(id), ""
			for _, p := range table.Partitions {
				days += p.Name[len(p.Name)-1:]
			}
			if days != step.days || table.HeldBack != step.heldBack || (err != nil) != step.heldBack {
				t.Errorf("%s: days %s, held back is %v, %v", step.name, days, table.HeldBack, err)
			}
		}
	})
}
