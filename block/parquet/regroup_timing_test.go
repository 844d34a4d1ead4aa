package parquet

import (
	"slices"
	"strconv"
	"testing"

	"dorisgo/block"
)

// BenchmarkRegroup compares the first write of a slice's rows with their rewrite.
func BenchmarkRegroup(b *testing.B) {
	const groupBytes = 16 << 20
	cols, key, rows := points(4000, 250, 10, func(series, _ int) (tags []string) {
		for _, n := range []int{4000, 9, 27, 100, 3, 2, 4, 20, 2, 3} {
			tags = append(tags, "value-"+strconv.Itoa(series%n))
		}
		return tags
	})
	load := func() (inputs []Input) {
		for some := range slices.Chunk(block.RowNumbers(rows.Rows()), 40000) {
			inputs = append(inputs, Input{Reader: open(b, file(b, cols, groupBytes, func(w *Writer) error { return w.WriteRows(rows, some) }), cols)})
		}
		return inputs
	}
	inputs := load()
	for name, run := range map[string]func(){"write": func() { load() }, "regroup": func() { regrouped(b, cols, groupBytes, key, inputs...) }} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run()
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*rows.Rows()), "ns/row")
		})
	}
}
