package influx

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/load/record"
)

// BenchmarkDecode reads 10,000 lines like those of TSBS' cpu-only.
func BenchmarkDecode(b *testing.B) {
	var text strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&text, "cpu,hostname=host_%d,region=eu-west-1,datacenter=eu-west-1b,rack=%d,os=Ubuntu16.10,arch=x64,team=NYC,service=7,service_version=0,service_environment=production ", i, i%100)
		fmt.Fprintf(&text, "usage_user=%di,usage_system=2i,usage_idle=24i,usage_nice=61i,usage_iowait=22i,usage_irq=63i,usage_softirq=6i,usage_steal=44i,usage_guest=80i,usage_guest_nice=38i 1451606400000000000\n", i%100)
	}
	body := []byte(text.String())
	b.SetBytes(int64(len(body)))
	b.ReportAllocs()
	for b.Loop() {
		if err := Decode(record.NewBatch(body, func(int) error { return nil }), nil, time.Nanosecond, now); err != nil {
			b.Fatal(err)
		}
	}
}
