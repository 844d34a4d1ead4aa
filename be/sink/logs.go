package sink

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/inverted"
	"dorisgo/value"
)

// Blocks of heavyLogBytes go to random buckets. Groups grow with the traffic, so heavy traffic still spreads over all backends.
const heavyLogBytes = 4 << 20

// logTime is the first key column with times in a table that has an inverted index, or else -1.
func logTime(t *meta.Table) int {
	if !slices.ContainsFunc(t.Indexes, func(x meta.Index) bool { return inverted.Is(&x) }) {
		return -1
	}
	return slices.IndexFunc(t.Columns, func(c meta.Column) bool { return c.Key && c.Type.Kind == value.DateTime })
}

// dealByMinute keeps the log lines of one time in one bucket, since only a tablet knows their order of arrival.
// The loads before and after this one may share its first minute and its last two. The minutes between them
// go to one random bucket, so that a load of many hours makes few rowsets.
func dealByMinute(buckets [][]int32, times *block.Column, order []int32) {
	const (
		minute      = int64(time.Minute / time.Microsecond)
		day         = 24 * 60 * minute
		goldenRatio = 0x9e3779b9
	)
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for _, row := range order {
		m := times.Int64(int(row)) / minute
		first, last = min(first, m), max(last, m)
	}
	random := rand.IntN(len(buckets))
	for _, row := range order {
		at, bucket := times.Int64(int(row)), random
		// Times that are mere dates would fill one bucket of a day's partition. Whole hours would, without the hash.
		if m := at / minute; (m == first || m >= last-1) && at%day != 0 {
			bucket = int(uint64(uint32(m)*goldenRatio) * uint64(len(buckets)) >> 32)
		}
		buckets[bucket] = append(buckets[bucket], row)
	}
}
