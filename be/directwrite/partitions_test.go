package directwrite

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

func guardOfDailyTable(t *testing.T) *partitionGuard {
	table := loadtest.Table(t, "time DATETIME NOT NULL")
	table.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}, Auto: true, Unit: meta.Day}
	var err error
	if table.Partitions, err = partition.Series(table, partition.Literal{Text: "2040-01-01"}, partition.Literal{Text: "2040-01-03"}, 1, meta.Day); err != nil {
		t.Fatal(err)
	}
	return &partitionGuard{table: table, zone: time.FixedZone("", 5*3600+45*60), now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro(), limits: ingest.DefaultLimits}
}

func TestTenYearsFitInAnyOrder(t *testing.T) {
	const days = 3653
	shuffled := rand.New(rand.NewPCG(1, 2)).Perm(days)
	for order, age := range map[string]func(int) int{
		"newest first": func(i int) int { return i }, "oldest first": func(i int) int { return days - i }, "shuffled": func(i int) int { return shuffled[i] },
	} {
		g := guardOfDailyTable(t)
		before := g.table
		for i := range days {
			if reason := g.refuses(g.now - int64(age(i))*oneDay); reason != "" {
				t.Fatalf("%s: %s", order, reason)
			}
		}
		if _, err := before.WithPartitions(g.added...); err != nil || len(g.added) > 900 {
			t.Errorf("%s: %d partitions, %v", order, len(g.added), err)
		}
	}
}

func TestWrongClocksLeaveRoomForThePresent(t *testing.T) {
	g := guardOfDailyTable(t)
	g.limits = func() ingest.Limits { return ingest.Limits{PartitionDaysAhead: 30, HistoryPartitions: 20} }
	for year := range int64(18) {
		if reason := g.refuses(year * 365 * oneDay); reason != "" {
			t.Fatal(reason)
		}
	}
	for at, want := range map[string]string{
		"1969-12-31 18:15:00": "", // the first moment of the first day, in the table's zone
		"1969-12-31 18:14:59": "for 1969-12-31, since the table has 2",
		"2029-12-24 00:00:00": "max_auto_history_partition_num",
		"2029-12-25 00:00:00": "",
		"2030-01-08 00:00:00": "",
		"2030-01-09 00:00:00": "max_auto_history_partition_num",
		"2030-02-01 00:00:00": "max_auto_partition_days_ahead",
		"2040-01-02 00:00:00": "", // somebody has made its partition
	} {
		parsed, _ := time.Parse(time.DateTime, at)
		if got := g.refuses(parsed.UnixMicro()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", at, got, want)
		}
	}
}
