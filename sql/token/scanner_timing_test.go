package token

import (
	"strings"
	"testing"
)

// BenchmarkNormalize is what each INSERT pays for the search for dashes.
func BenchmarkNormalize(b *testing.B) {
	for name, text := range map[string]string{"plain": "some text", "dates": "2026-01-02 03:04:05", "flags": "ls --color"} {
		sql := []byte("INSERT INTO t VALUES " + strings.Repeat("(123456, '"+text+"', 17),", 1000))
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(sql)))
			b.ReportAllocs()
			for b.Loop() {
				Normalize(sql, false)
			}
		})
	}
}
