package load_test

import (
	"slices"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/loadtest"
)

func TestARenewedMappingHasTheDefaultsOfItsLoad(t *testing.T) {
	table := loadtest.Table(t, `id INT, at DATETIME DEFAULT CURRENT_TIMESTAMP, day DATE DEFAULT CURRENT_DATE, n INT DEFAULT "7", s STRING`)
	mapping := func(now time.Time, derived ...load.Derived) *load.Mapping {
		m, err := load.NewMapping(table, load.MappingOptions{Columns: []string{"id"}, Derived: derived, Now: now, Location: time.FixedZone("east", 7200)})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	row := func(m *load.Mapping) []string {
		rows := load.NewRows(m, load.RowOptions{})
		rows.Start(block.New(m.Types()))
		rows.Append([][]byte{[]byte("1")}, nil)
		return loadtest.Dump(t, rows.Block())
	}
	first := time.Date(2024, 2, 29, 12, 0, 0, 0, time.UTC)
	later := first.Add(11 * time.Hour)
	m := mapping(first)
	if !m.Renew(later) || !slices.Equal(row(m), row(mapping(later))) || slices.Equal(row(m), row(mapping(first))) {
		t.Errorf("%q, want %q", row(m), row(mapping(later)))
	}
	if mapping(first, load.Derived{Column: "s", Expr: "now()"}).Renew(later) {
		t.Error("a mapping with the time in an expression was renewed")
	}
}
