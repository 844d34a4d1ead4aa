package tablescan

import (
	"fmt"
	"slices"
	"testing"

	"dorisgo/block/blocktest"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// BenchmarkOneHost finds one of 4,000 hosts in 160,000 rows that are sorted by time.
func BenchmarkOneHost(b *testing.B) {
	const hosts, rows = 4000, 160_000
	cols := blocktest.Columns(slices.Concat([]value.Type{bigint}, slices.Repeat([]value.Type{text}, 10), slices.Repeat([]value.Type{bigint}, 10))...)
	cols[0].Key = true
	for _, rowsets := range []int{1, 40, 250} {
		r, each := newRig(b, 8<<20), rows/rowsets
		for first := 0; first < rows; first += each {
			r.load(cols, r.rowsOf(cols, each, func(i int) []any {
				i += first
				return slices.Concat([]any{i / hosts, fmt.Sprint("host_", i%hosts)}, slices.Repeat([]any{"region-1"}, 9), slices.Repeat([]any{i * i % 89}, 10))
			}))
		}
		for _, warm := range []bool{false, true} {
			b.Run(fmt.Sprintf("rowsets=%d/warm=%t", rowsets, warm), func(b *testing.B) {
				tablets := r.pin()
				for i := 0; b.Loop(); i++ {
					if !warm {
						r.cache = Cache{}
					}
					needs := host(fmt.Sprint("host_", i%hosts))
					needs[0] = number(domain.Greater, 0)
					_, err := r.read(r.open(tablets, Request{Columns: []value.Column{cols[0], cols[1], cols[11]}, Domain: needs}))
					r.must(err)
				}
			})
		}
	}
}
