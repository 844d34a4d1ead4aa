package promql

import (
	"testing"

	"dorisgo/meta"
)

func TestMayExpireFirst(t *testing.T) {
	keeps := func(periods int32, unit meta.TimeUnit) meta.Dynamic {
		return meta.Dynamic{Enable: true, Start: -periods, Unit: unit}
	}
	week := keeps(7, meta.Day)
	off, reserving := week, week
	off.Enable, reserving.Reserved = false, "[2024-01-01,2024-01-31]"
	for name, c := range map[string]struct {
		series, samples meta.Dynamic
		want            bool
	}{
		"no rules":                {},
		"only samples expire":     {samples: reserving},
		"only series expire":      {series: week, want: true},
		"the same rule":           {reserving, reserving, false},
		"fewer days of series":    {keeps(6, meta.Day), week, true},
		"more days of series":     {keeps(8, meta.Day), week, false},
		"longer periods":          {week, keeps(7, meta.Month), true},
		"series' rule is off":     {series: off},
		"samples' rule is off":    {week, off, true},
		"samples reserve a month": {week, reserving, true},
	} {
		if got := mayExpireFirst(&c.series, &c.samples); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
