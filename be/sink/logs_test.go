package sink

import (
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/value"
)

func TestLinesOfOneTimeShareABucket(t *testing.T) {
	const loads = 200
	for _, span := range []time.Duration{10 * time.Second, time.Minute, 5 * time.Hour} {
		at, homes, used := time.Date(2026, 3, 4, 0, 0, 1, 0, time.UTC), map[int64]int{}, map[int]bool{}
		for range loads {
			times, buckets := block.New([]value.Type{{Kind: value.DateTime}}).Col(0), make([][]int32, 6)
			var order []int32
			for i := range int32(11) { // the next load begins with the last time
				times.AppendInt64(at.Add(span / 10 * time.Duration(i)).UnixMicro())
				order = append(order, i)
			}
			at = at.Add(span)
			dealByMinute(buckets, times, order)
			for bucket, rows := range buckets {
				for _, row := range rows {
					micros := times.Int64(int(row))
					if home, known := homes[micros]; known && home != bucket {
						t.Fatalf("loads of %s: a time is in the buckets %d and %d", span, home, bucket)
					}
					homes[micros], used[bucket] = bucket, true
				}
			}
		}
		if len(used) != 6 || len(homes) != 10*loads+1 {
			t.Errorf("loads of %s: %d times in %d buckets", span, len(homes), len(used))
		}
	}
}
