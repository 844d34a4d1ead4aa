package partition

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/ranges"
	"dorisgo/value"
	"dorisgo/value/domain"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// tableOf is an automatic table of one column.
func tableOf(by meta.PartitionKind, kind value.Kind) *meta.Table {
	return &meta.Table{
		Name: "t", Buckets: 1, Columns: []meta.Column{{Name: "k", Key: true, Type: value.Type{Kind: kind, Length: 99}}},
		Partitioning: meta.Partitioning{Kind: by, Columns: []int{0}, Auto: true},
	}
}

func rowsOf(t *meta.Table, texts ...string) *block.Block {
	b := block.New(t.Types())
	for _, text := range texts {
		b.Col(0).AppendFrom(must(convert(firstType(t), Literal{Text: text})), 0)
		b.EndRow()
	}
	return b
}

func outline(parts []*meta.Partition) (text string) {
	for _, p := range parts {
		text += p.Name + " " + Text(&p.Bounds) + "; "
	}
	return strings.NewReplacer(`"`, "", "(", "", ")", "", "[", "").Replace(text)
}

func days(t *meta.Table, from, to string) []*meta.Partition {
	return must(Series(t, Literal{Text: from}, Literal{Text: to}, 1, meta.Day))
}

func TestNeeded(t *testing.T) {
	for _, tt := range []struct {
		unit       meta.TimeUnit
		rows, want string
	}{
		{meta.Week, "2025-01-05 2024-12-30", "p20241230000000 2024-12-30, 2025-01-06; "},
		{meta.Quarter, "1969-12-31", "p19691001000000 1969-10-01, 1970-01-01; "},
		{meta.Year, "9999-12-31", "p99990101000000 9999-01-01, MAXVALUE; "},
		{meta.Month, "2024-02-29 2024-02-10 2024-02-01", "p20240201000000 2024-02-11, 2024-03-01; p20240201000000_2 2024-02-01, 2024-02-10; "},
	} {
		table := tableOf(meta.ByRange, value.Date)
		table.Partitioning.Unit, table.Partitions = tt.unit, days(table, "2024-02-10", "2024-02-11")
		if got := outline(must(Needed(table, 0, rowsOf(table, strings.Fields(tt.rows)...)))); got != tt.want {
			t.Errorf("%s: %s", tt.rows, got)
		}
	}
}

func TestNeededFindsAnyRowOutsideThePeriod(t *testing.T) {
	table := tableOf(meta.ByRange, value.DateTime)
	table.Partitioning.Unit, table.Partitions = meta.Day, append(days(table, "2024-02-10", "2024-02-11"), days(table, "2024-02-12", "2024-02-13")...)
	for rows, want := range map[string]int{"10 10 10": 0, "10 12 10": 0, "10 11 12": 1, "10 09 10": 1, "10 11 10": 1, "11 11 11": 1} {
		b := rowsOf(table, strings.Fields(strings.ReplaceAll(" "+rows, " ", " 2024-02-"))...)
		if got := must(Needed(table, 0, b)); len(got) != want {
			t.Errorf("the days %s need %s", rows, outline(got))
		}
	}
}

func TestAReservedDayKeepsAllItsHours(t *testing.T) {
	table := tableOf(meta.ByRange, value.DateTime)
	table.Partitions = must(Series(table, Literal{Text: "2024-01-31 22:00:00"}, Literal{Text: "2024-02-01 01:00:00"}, 1, meta.Hour))
	for last, want := range map[string]string{"2024-01-31": "[p_2024020100]", "2024-01-31 22:00:00": "[p_2024013123 p_2024020100]"} {
		table.Props.Dynamic = meta.Dynamic{Enable: true, Unit: meta.Hour, Zone: "UTC", Start: -1, Reserved: "[2024-01-01," + last + "]"}
		if drop, _, err := Expired(table, time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)); err != nil || namesOf(drop) != want {
			t.Errorf("through %s: %v, %v", last, namesOf(drop), err)
		}
	}
}

func TestDue(t *testing.T) {
	now := time.Date(2024, 2, 29, 20, 30, 0, 0, time.UTC) // a Thursday; in the table's zone it is March
	for _, tt := range []struct {
		kind value.Kind
		meta.Dynamic
		want string
	}{
		{value.Int, meta.Dynamic{Unit: meta.Day, End: 1}, "p20240301 20240301, 20240302; p20240302 20240302, 20240303; "},
		{value.DateTime, meta.Dynamic{Unit: meta.Hour}, "p2024030104 2024-03-01 04:00:00, 2024-03-01 05:00:00; "},
		{value.Date, meta.Dynamic{Unit: meta.Week, WeekOffset: 6}, "p2024_08 2024-02-25, 2024-03-03; "},
		{value.Date, meta.Dynamic{Unit: meta.Month, MonthOffset: 1}, "p202402 2024-02-02, 2024-03-02; "},
		{value.Date, meta.Dynamic{Unit: meta.Year, Start: -1 << 30, History: true, HistoryCount: 1}, "p2023 2023-01-01, 2024-01-01; p2024 2024-01-01, 2025-01-01; "},
	} {
		table := tableOf(meta.ByRange, tt.kind)
		tt.Enable, tt.Zone, tt.Prefix = true, "+08:00", "p"
		table.Props.Dynamic = tt.Dynamic
		if add, err := Due(table, now); err != nil || outline(add) != tt.want {
			t.Errorf("%s: %s, %v", tt.Unit, outline(add), err)
		}
	}
	table := tableOf(meta.ByRange, value.Date)
	table.Partitions = days(table, "2024-02-23", "2024-03-03")
	table.Partitions[0].Kept = true
	for d, want := range map[meta.Dynamic]string{
		{RetentionCount: 3}:                         "[]",
		{Unit: meta.Day, Zone: "UTC", Start: -1}:    "[]",
		{Enable: true, Unit: meta.Day, Zone: "UTC"}: "[]",
		{Enable: true, Unit: meta.Day, Zone: "UTC", Start: -1, Reserved: "[2024-02-25,2024-02-26]"}: "[p_20240224 p_20240227]",
	} {
		table.Props.Dynamic = d
		if drop, _, err := Expired(table, now); err != nil || must(Due(table, now)) != nil || namesOf(drop) != want {
			t.Errorf("%+v: %s, %v", d, namesOf(drop), err)
		}
	}
}

func namesOf(parts []*meta.Partition) string {
	var names []string
	for _, p := range parts {
		names = append(names, p.Name)
	}
	return fmt.Sprint(names)
}

func TestOnlyDatesEnd(t *testing.T) {
	table := tableOf(meta.ByRange, value.BigInt)
	for _, upper := range []string{"-1", "2024", "19800", "202404", "240301", "2024061", "10000000", "20240301", "20250101", "1709251200"} {
		table.Partitions = append(table.Partitions, &meta.Partition{Name: upper, Bounds: meta.Bounds{Upper: must(Parse(table, Literal{Text: upper}))}})
	}
	if got := namesOf(must(Ended(table, time.Date(2024, 3, 15, 0, 0, 0, 0, time.UTC)))); got != "[20240301]" {
		t.Errorf("%s have ended", got)
	}
}

func TestPast(t *testing.T) {
	table := tableOf(meta.ByRange, value.Date)
	table.Partitions = days(table, "2024-02-23", "2024-03-03")
	table.Partitions[0].Kept = true
	now := time.Date(2024, 2, 26, 23, 0, 0, 0, time.FixedZone("", -8*3600))
	for d, want := range map[meta.Dynamic]string{
		{}: "[p_20240224 p_20240225]",
		{Unit: meta.Day, Zone: "UTC", Reserved: "[2024-02-25,2024-02-25]"}: "[p_20240224 p_20240226]",
	} {
		table.Props.Dynamic = d
		if past, err := Past(table, now); err != nil || namesOf(past) != want {
			t.Errorf("%+v: %v, %v", d, namesOf(past), err)
		}
	}
}

func TestMatching(t *testing.T) {
	table := tableOf(meta.ByList, value.Int)
	parts := must(Needed(table, 0, rowsOf(table, "1", "2", "3")))
	for op, want := range map[block.Op][]*meta.Partition{
		block.In: parts[1:2], block.NotIn: parts, block.Less: parts[:1], block.LessEqual: parts[:2], block.Greater: parts[2:], block.GreaterEqual: parts[1:],
	} {
		if got := Matching(table, parts, block.Predicate{{Op: op, Values: rowsOf(table, "2")}}); !slices.Equal(got, want) {
			t.Errorf("operator %d: %s", op, outline(got))
		}
	}
}

// FuzzRanges: each row gets a partition, which no condition that the row meets prunes.
func FuzzRanges(f *testing.F) {
	for _, row := range []string{"0000-01-01", "2024-01-09", "2024-01-10", "2024-01-11", "9999-12-31"} {
		for _, limit := range []string{"2024-01-10 00:00:00", "2024-01-10 00:00:00.1", "2024-01-09 23:59:59.9"} {
			f.Add(row, limit)
		}
	}
	f.Fuzz(func(t *testing.T, row, limit string) {
		at, err := time.Parse(time.DateTime, limit)
		for _, kind := range []value.Kind{value.Date, value.DateTime} {
			table := tableOf(meta.ByRange, kind)
			if _, bad := convert(firstType(table), Literal{Text: row}); err != nil || bad != nil {
				continue
			}
			table.Partitioning.Unit = meta.Day
			b := rowsOf(table, row)
			table = must(table.WithPartitions(must(Needed(table, 0, b))...))
			order := timeAt(b.Col(0), 0).Compare(at.Truncate(time.Microsecond))
			c := ranges.Constant{Type: value.Type{Kind: value.DateTime}, Text: at.Format(time.DateTime + ".999999")}
			l := ranges.Solve(firstType(table), nil, domain.Less<<(order+1), c)
			if p := NewLocator(table, 0).Find(b, 0); !slices.Contains(Prune(table, table.Partitions, domain.Columns{0: l}), p) {
				t.Errorf("%s is lost to %+v", row, l)
			}
		}
	})
}
