package retention

import (
	"testing"
	"time"

	"dorisgo/meta"
)

// rules each keep today and the two days before.
var rules = []struct {
	name   string
	rule   meta.Dynamic
	erases bool
}{
	{"ttl", meta.Dynamic{TTL: "2d"}, false},
	{"age", meta.Dynamic{Enable: true, Unit: meta.Day, Zone: "UTC", Prefix: "p", Start: -2}, false},
	{"count", meta.Dynamic{RetentionCount: 2}, false},
	{"size", meta.Dynamic{RetentionBytes: 30}, true},
}

func TestRules(t *testing.T) {
	for _, r := range rules {
		scenario(t, r.name, func(w *world) {
			w.create(r.rule, -4)
			for range 2 { // at the first and the last second of the day
				w.round()
				w.keeps(-2, -1, 0)
				w.says("", 0)
				time.Sleep(day - time.Second)
			}
			if _, err := w.Propose(w.T.Context(), &meta.RecoverPartition{TableID: w.tableID, Name: w.parts[-4].Name}); (err != nil) != r.erases {
				w.T.Errorf("RECOVER: %v", err)
			}
		})
	}
}

func TestEmptyPartitionsCostNoRows(t *testing.T) {
	scenario(t, "and do not pile up", func(w *world) {
		w.create(meta.Dynamic{RetentionCount: 2}, -112)
		w.measure = func(day, _ int, a *answer) error {
			a.HasRows = day < -110
			a.Empty = !a.HasRows
			return nil
		}
		w.round()
		want := []int{-112, -111}
		for day := -102; day <= 0; day++ {
			want = append(want, day)
		}
		w.keeps(want...)
	})
}

func TestTrimBadRows(t *testing.T) {
	for _, c := range []struct {
		name string
		// bytes are those of each of five days after a flush, and half of what is reported.
		bytes int64
		// ahead is the error of the leader's clock, and logged the age of the log's last command.
		ahead, logged time.Duration
		left          []int
		full          bool
	}{
		{name: "age", bytes: 1, left: []int{-3, -2, -1, 0}},
		{name: "a flush frees enough", bytes: 6, left: []int{-3, -2, -1, 0}},
		{name: "size", bytes: 10, left: []int{-1, 0}},
		{name: "today alone is too large", bytes: 26, left: []int{0}, full: true},
		{name: "a wrong clock", bytes: 1, ahead: 2 * day, logged: -2 * day, left: []int{-4, -3, -2, -1, 0}},
		{name: "a wrong clock on all nodes", bytes: 10, logged: 30 * day, left: []int{-4, -3, -2, -1, 0}},
	} {
		scenario(t, c.name, func(w *world) {
			w.tableID = w.Create(meta.DuplicateKeys, meta.Properties{BadRows: meta.BadRows{Keep: true, KeepDays: 3, MaxBytes: 25}}, 0, 0).RejectedID
			w.Do(&meta.AddPartitions{TableID: w.tableID, Partitions: w.Days(w.table(), -4, 0)})
			w.fill(w.tableID, -4)
			for _, p := range w.parts {
				w.Report(p, 2*c.bytes, 0, 0)
			}
			w.measure = func(_, _ int, a *answer) error {
				a.Bytes = c.bytes
				return nil
			}
			time.Sleep(23 * time.Hour)
			now := time.Now().In(time.FixedZone("already tomorrow", 7200))
			w.beat(3)
			w.keeper.Clock.Begin(now.Add(-c.logged))
			w.keeper.TrimBadRows(w.T.Context(), now.Add(c.ahead))
			w.keeps(c.left...)
			if w.table().Props.BadRows.Full != c.full {
				w.T.Errorf("full is not %v", c.full)
			}
			w.Do(&meta.TruncateTable{TableID: w.tableID, Epoch: w.Do(&meta.RaiseTableEpoch{TableID: w.tableID}).Epoch})
			if w.table().Props.BadRows.Full {
				w.T.Error("full after TRUNCATE")
			}
		})
	}
}
