package json

import (
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/loadtest"
	"dorisgo/test/effort"
)

// Rows that repeat their keys are read by knownMembers, which must notice each changed byte.
func TestRepeatedKeysAgreeWithTheSlowPath(t *testing.T) {
	values := strings.Fields(`0 7 1234567 12345678 123456789 1234567890123456 12345678901234567 -1 1.5 2e3 01 "" "é" "a\n" "\ud83d" "[1]" null true [1] {"n":1}`)
	const long = "a_name_that_is_longer_than_any_lead_can_be"
	for seed := range effort.Pick[uint64](50, 200, 5000) {
		r := rand.New(rand.NewPCG(seed, 0))
		pick := func(some ...string) string { return some[r.IntN(len(some))] }
		leads := make([]string, 1+r.IntN(5))
		for i := range leads {
			leads[i] = pick("", " ") + `"` + pick("n", "N", "s", "j", "unknown", "a_name_of_some_length", long) + pick(`":`, `": `, `" : `)
		}
		tt := testCase{table: "n BIGINT, s STRING, j JSON, a_name_of_some_length STRING, " + long + " STRING", series: r.IntN(4) == 0, strict: r.IntN(2) == 0}
		tt.paths = pick("", "", `["$.n","$.s","$.j","$.j.n","$.N"]`)
		for range 30 {
			var members []string
			for _, lead := range leads {
				members = append(members, lead+pick(values...))
			}
			row := "{" + strings.Join(members, ",") + "}"
			if at := r.IntN(5 * len(row)); at < len(row) {
				row = row[:at] + pick("", " ", ",", "}", ":", "/", "0", "s", "\x00", "\xb1") + pick(row[at:], row[at+1:], "")
			}
			tt.body += row + "\n"
		}
		cut := r.IntN(300)
		got := tt.run(t, cut)
		tt.noFastPath = true
		want := tt.run(t, cut)
		if got.Counts.Filtered > 0 || got.Err != nil { // only the fast path sees the keys before the damage of a line
			got.Warnings, want.Warnings = slices.DeleteFunc(append([]string{}, got.Warnings...), isUnread), slices.DeleteFunc(append([]string{}, want.Warnings...), isUnread)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: %s\n got %+v\nwant %+v", seed, tt.body, got, want)
		}
	}
}

func TestRowsAllocateNothing(t *testing.T) {
	const rows = 2000
	m, err := load.NewMapping(loadtest.Table(t, loadtest.T3), load.MappingOptions{})
	if err != nil {
		t.Fatal(err)
	}
	body, b := []byte(strings.Repeat(`{"id": 1, "s": "é", "n": null}`+"\n", rows)), block.New(m.Types())
	allocations := testing.AllocsPerRun(3, func() {
		b.Reset()
		r := load.NewRows(m, load.RowOptions{})
		r.Start(b)
		if err := NewDecoder(load.InputOf(body, 1), m, Options{ByLine: true}).Decode(r, 1<<20); err != io.EOF || b.Rows() != rows {
			t.Fatal(b.Rows(), err)
		}
	})
	if allocations > 60 { // for the decoder, and for a batch if the pool has lost it
		t.Errorf("%v allocations for %d rows", allocations, rows)
	}
}

func isUnread(warning string) bool { return strings.HasPrefix(warning, load.UnreadKeys) }
