package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestAllSourcesGetTheSameRows(t *testing.T) {
	lines, csv := newFleet(3, true), newFleet(3, false)
	names := regexp.MustCompile(`cpu,|\w+=|i\b|0{9}\b`)
	for range 3 {
		got := strings.ReplaceAll(names.ReplaceAllString(string(lines.appendReport(nil)), ""), " ", ",")
		if want := string(csv.appendReport(nil)); got != want {
			t.Errorf("the lines have\n%sand the CSV\n%s", got, want)
		}
	}
}

func TestAnswersMustAgree(t *testing.T) {
	answering := func(rows string) *dashboard {
		return &dashboard{titles: []string{"chart"}, answers: [][][]string{slices.Collect(slices.Chunk(strings.Split(rows, ","), 3))}}
	}
	const want = "2026-01-01 00:01:00,host_1,50"
	for got, same := range map[string]bool{
		"2026-01-01T00:01:00.000000Z,host_1,50.00000000000001": true,
		"2026-01-01 00:01:00.000001,host_1,50":                 false,
		"2026-01-01 00:01:00,host_2,50":                        false,
		"2026-01-01 00:01:00,host_1,50.001":                    false,
		want + "," + want:                                      false,
	} {
		if err := answering(got).agrees(answering(want)); (err == nil) != same {
			t.Errorf("%s: %v", got, err)
		}
	}
}

func TestDashboardMeans(t *testing.T) {
	got := dashboardTable([]*dashboard{{name: "A", times: slices.Repeat([]float64{1, 9}, 5)}, {name: "B", times: slices.Repeat([]float64{6}, 10)}})
	if want := "| **geometric mean** | 3.00 | 6.00 |\n| A's mean divided by it | 1.00 | 0.50 |\n"; !strings.Contains(got, want) {
		t.Errorf("got\n%swant in it\n%s", got, want)
	}
}
