package otlp

import (
	"strings"
	"testing"

	logspb "go.opentelemetry.io/proto/slim/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"dorisgo/load/record"
)

// BenchmarkDecode reads 1,000 log records.
func BenchmarkDecode(b *testing.B) {
	const item = `{` + at + `,` + ids + `,"severityNumber":9,"body":{"stringValue":"GET /cart took 12 ms"},"attributes":[{"key":"status","value":{"intValue":"200"}}]}`
	text := []byte(request("logs", strings.Repeat(item+",", 999)+item))
	var data logspb.LogsData
	if err := protojson.Unmarshal(text, &data); err != nil {
		b.Fatal(err)
	}
	wire, _ := proto.Marshal(&data)
	for name, body := range map[string][]byte{"json": text, "protobuf": wire} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := logs.Decode(record.NewBatch(body, func(int) error { return nil }), name == "json", now); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
