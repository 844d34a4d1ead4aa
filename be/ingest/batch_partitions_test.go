package ingest

import (
	"strings"
	"testing"
	"time"

	"dorisgo/load"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

func TestWrongClocksLeaveRoomForThePresent(t *testing.T) {
	table := loadtest.Table(t, "time DATETIME NOT NULL")
	table.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}, Auto: true, Unit: meta.Day}
	var err error
	if table.Partitions, err = partition.Series(table, partition.Literal{Text: "2040-01-01"}, partition.Literal{Text: "2040-01-03"}, 1, meta.Day); err != nil {
		t.Fatal(err)
	}
	m, err := load.NewMapping(table, load.MappingOptions{Location: time.FixedZone("", 5*3600+45*60)})
	if err != nil {
		t.Fatal(err)
	}
	g := newPartitionGuard(m, "time", time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	for day := range mostPastPartitions - len(table.Partitions) {
		if reason := g.refuses(time.Unix(int64(day)*86400, 0).UnixMicro()); reason != "" {
			t.Fatal(reason)
		}
	}
	for at, want := range map[string]string{
		"1969-12-31 18:15:00": "", // the first moment of the first day, in the table's zone
		"1969-12-31 18:14:59": "for 1969-12-31, since the table has 1000",
		"2029-12-24 00:00:00": "since the table has 1000",
		"2029-12-25 00:00:00": "",
		"2030-01-08 00:00:00": "",
		"2030-01-09 00:00:00": "more than 7 days ahead",
		"2040-01-02 00:00:00": "", // somebody has made its partition
	} {
		parsed, _ := time.Parse(time.DateTime, at)
		if got := g.refuses(parsed.UnixMicro()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", at, got, want)
		}
	}
}
