package bulk

import (
	"bytes"
	"testing"

	"dorisgo/load/record"
)

// BenchmarkDecode reads 1,000 documents like Filebeat's.
func BenchmarkDecode(b *testing.B) {
	body := bytes.Repeat([]byte(`{"create":{"_index":"app-2026.03.04"}}
{"@timestamp":"2026-03-04T05:06:07.123Z","message":"GET /cart took 12 ms","host":{"name":"web1"},"log":{"offset":1234,"file":{"path":"/var/log/app"}}}
`), 1000)
	b.ReportAllocs()
	for b.Loop() {
		if err := Decode(record.NewBatch(body, func(int) error { return nil }), "", now); err != nil {
			b.Fatal(err)
		}
	}
}
