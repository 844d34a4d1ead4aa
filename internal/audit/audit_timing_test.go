package audit

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// BenchmarkLoad is the cost of one load to the log, with the default rate of lines and with a line for each load.
// BenchmarkAudit of package standalone measures whole loads.
func BenchmarkLoad(b *testing.B) {
	for _, rate := range []int{100, 1_000_000} {
		b.Run(fmt.Sprintf("lines_per_second=%d", rate), func(b *testing.B) {
			f, err := os.Create(filepath.Join(b.TempDir(), "audit.log"))
			if err != nil {
				b.Fatal(err)
			}
			l := New(f, rate, slog.New(slog.DiscardHandler))
			defer l.Close()
			v := EventsOf(l, nil)
			b.ReportAllocs()
			for b.Loop() {
				v.Load(Load{Module: StreamLoad, Via: "stream_load", Client: "127.0.0.1:40000", User: "ann", DB: "d", Table: "t", Label: "monday-17", Status: "Success", Rows: 1})
			}
		})
	}
}

// BenchmarkStatement is the cost of one INSERT to the log.
func BenchmarkStatement(b *testing.B) {
	for _, rows := range []int{1, 1000} {
		b.Run(fmt.Sprintf("rows=%d", rows), func(b *testing.B) {
			f, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
			if err != nil {
				b.Fatal(err)
			}
			l := New(f, 100, slog.New(slog.DiscardHandler))
			defer l.Close()
			e := &Entry{User: "ann", Statement: []byte("INSERT INTO user_events VALUES " + strings.Repeat("(123456, '2026-01-02 03:04:05', 'a user opens the cart'),", rows))}
			for b.Loop() {
				l.Statement(e)
			}
		})
	}
}
