package partition

import (
	"slices"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

func TestPeriodsOfInstantsFollowTheirZone(t *testing.T) {
	for _, c := range []struct {
		unit meta.TimeUnit
		// The second of the partitions that are due at now ends at end.
		now, end time.Time
		names    []string
	}{
		{meta.Day, time.Date(2025, 10, 24, 22, 0, 0, 0, time.UTC), time.Date(2025, 10, 26, 23, 0, 0, 0, time.UTC), []string{"p20251025", "p20251026", "p20251027"}},
		{meta.Hour, time.Date(2025, 10, 25, 23, 0, 0, 0, time.UTC), time.Date(2025, 10, 26, 2, 0, 0, 0, time.UTC), []string{"p2025102601", "p2025102602", "p2025102603"}},
		{meta.Hour, time.Date(2025, 3, 30, 0, 0, 0, 0, time.UTC), time.Date(2025, 3, 30, 2, 0, 0, 0, time.UTC), []string{"p2025033001", "p2025033003"}},
	} {
		tb := &meta.Table{
			Columns:      []meta.Column{{Name: "at", Type: value.Type{Kind: value.DateTime, Precision: value.WithLocalZone}}},
			Partitioning: meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}},
			Props:        meta.Properties{Dynamic: meta.Dynamic{Enable: true, Unit: c.unit, End: 2, Prefix: "p", Zone: "Asia/Tokyo", PeriodZone: "Europe/Berlin"}},
		}
		due, err := Due(tb, c.now)
		if err != nil || !slices.EqualFunc(due, c.names, func(p *meta.Partition, name string) bool { return p.Name == name }) {
			t.Fatalf("%d partitions are due at %v, %v; want %v", len(due), c.now, err, c.names)
		}
		tb.Partitions = due
		for i, at := range []time.Time{c.end.Add(-time.Second), c.end} {
			if past, err := Past(tb, at); err != nil || len(past) != i+1 {
				t.Errorf("%d of %v have ended at %v, %v; want %d", len(past), c.names, at, err, i+1)
			}
		}
	}
}
