package partition

import (
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

func TestRowsThatArriveExpired(t *testing.T) {
	now := time.Date(2025, 6, 20, 1, 0, 0, 0, time.UTC)
	month := func(t *meta.Table) { t.Props.Dynamic.TTL = "30d" }
	keeping := func(t *meta.Table, ttl string) {
		t.Views = append(t.Views, &meta.Table{View: &meta.View{Materialized: &meta.Materialized{History: &meta.History{TTL: ttl}}}})
	}
	having := func(t *meta.Table, days ...string) { t.Partitions = must(Needed(t, 0, rowsOf(t, days...))) }
	for _, tt := range []struct {
		name          string
		change        func(*meta.Table)
		global        *time.Location
		kept, expired string
	}{
		{"no rule", func(*meta.Table) {}, nil, "1970-01-01", ""},
		{"ttl", month, nil, "2025-05-21", "2025-05-20"},
		{"ttl in the global zone", month, time.FixedZone("", -2*3600), "2025-05-20", "2025-05-19"},
		{"ttl with months", func(t *meta.Table) { month(t); t.Partitioning.Unit = meta.Month }, nil, "2025-05-01", "2025-04-30"},
		{"a partition that is about to go", func(t *meta.Table) {
			month(t)
			having(t, "2025-05-20", "2025-05-21")
			t.Partitioning.Auto = false
		}, nil, "2025-05-21", "2025-05-20"},
		{"a recovered partition", func(t *meta.Table) {
			month(t)
			having(t, "2025-01-01")
			t.Partitions[0].Kept = true
		}, nil, "2025-01-01", "2025-01-02"},
		{"a history", func(t *meta.Table) { month(t); keeping(t, "1y") }, nil, "2024-06-20", "2024-06-19"},
		{"an endless history", func(t *meta.Table) { month(t); keeping(t, "1y"); keeping(t, "") }, nil, "1970-01-01", ""},
		{"a count", func(t *meta.Table) {
			t.Props.Dynamic.RetentionCount = 2
			having(t, "2025-01-01", "2025-03-01", "2025-06-20")
		}, nil, "2025-01-01", "2024-12-31"},
		{"a start", func(t *meta.Table) {
			t.Props.Dynamic = meta.Dynamic{Enable: true, Unit: meta.Day, Start: -3, Zone: "UTC"}
		}, nil, "2025-06-17", "2025-06-16"},
	} {
		for _, kind := range []value.Kind{value.Date, value.DateTime} {
			table := tableOf(meta.ByRange, kind)
			table.Partitioning.Unit = meta.Day
			tt.change(table)
			f := must(NewFilter(table, nil))
			f.RefuseExpired(now, tt.global)
			if reason := f.Refuses(rowsOf(table, tt.kept), 0, 1); reason != "" {
				t.Errorf("%s: %s is refused: %s", tt.name, tt.kept, reason)
			}
			if tt.expired != "" && !strings.HasSuffix(f.Refuses(rowsOf(table, tt.kept, tt.expired), 0, 2), f.TooOld()) {
				t.Errorf("%s: %s is not refused as too old", tt.name, tt.expired)
			}
		}
	}
}
