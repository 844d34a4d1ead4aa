package exec

import (
	"testing"

	"dorisgo/block"
	"dorisgo/rpc/bepb"
)

// BenchmarkScan reads a file by itself and through the engine.
func BenchmarkScan(b *testing.B) {
	const rows = 500_000
	be := newBoxes(b, 1, 4)[0]
	be.load(101, schema1, numbered(b, 0, rows))
	for name, picks := range map[string][]int32{"copy": {0, 1, 2}, "engine": nil} {
		b.Run(name, func(b *testing.B) {
			r := &bepb.QueryRequest{Sql: "SELECT * FROM t", Picks: picks, Tables: []*bepb.QueryTable{table("t", columnsPB(schema1...), be.on(101))}}
			for b.Loop() {
				if err := be.Scan(b.Context(), r, func(*block.Block) error { return nil }); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*rows), "ns/row")
		})
	}
}
