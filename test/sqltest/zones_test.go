package sqltest

import (
	"archive/zip"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // as the nodes do

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// zoneNames has one name for each zone of the database that Go embeds.
func zoneNames(t *testing.T) (names []string) {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	z, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib", "time", "zoneinfo.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	seen := map[uint32]bool{}
	for _, f := range z.File {
		if !seen[f.CRC32] {
			names = append(names, f.Name)
		}
		seen[f.CRC32] = true
	}
	return names
}

// instants are times from the year 0 to 9999, and those around the changes of offset near them.
func instants(loc *time.Location) (out []time.Time) {
	for _, year := range []int{0, 1, 1582, 1900, 1942, 1969, 1970, 1988, 2011, 2025, 2038, 2040, 2041, 2071, 2400, 9999} {
		for _, day := range []int{3, 190, 363} {
			at := time.Date(year, 1, day, 12, 34, 56, 789012000, time.UTC).In(loc)
			out = append(out, at)
			if change, _ := at.ZoneBounds(); change.Year() > 1 && day != 3 {
				out = append(out, change.Add(-time.Microsecond), change, change.Add(20*time.Minute))
			}
		}
	}
	return append(out, time.Date(2040, 12, 31, 6, 0, 0, 0, time.UTC).In(loc))
}

// firstShown is the first time at which the clocks showed what they show at another.
func firstShown(at time.Time) time.Time {
	change, _ := at.ZoneBounds()
	_, now := at.Zone()
	_, before := change.Add(-time.Second).Zone()
	if earlier := at.Add(time.Duration(now-before) * time.Second); !change.IsZero() && earlier.Before(change) {
		return earlier
	}
	return at
}

const micros = time.DateTime + ".000000"

// zoneCalls are the calls that use a zone, Z, with what package time says. Their columns hold
// one instant: us counts since 1970, and clock and utc are what clocks show.
var zoneCalls = []struct {
	sql  string
	want func(at time.Time) any
}{
	{"from_unixtime(s)", func(at time.Time) any { return since1970(at, time.DateTime) }},
	{"from_microsecond(us)", func(at time.Time) any { return since1970(at, micros) }},
	{"unix_timestamp(clock)", func(at time.Time) any {
		us := max(firstShown(at).UnixMicro(), 0)
		return fmt.Sprintf("%d.%06d", us/1e6, us%1e6)
	}},
	{"microsecond_timestamp(clock)", func(at time.Time) any { return firstShown(at).UnixMicro() }},
	{"convert_tz(utc, 'UTC', Z)", func(at time.Time) any { return at.Format(micros) }},
	{"convert_tz(clock, Z, '+00:00')", func(at time.Time) any { return firstShown(at).UTC().Format(micros) }},
	{"cast(concat(utc, 'Z') as datetime(6))", func(at time.Time) any { return at.Format(micros) }},
	// The rest share their rules with those above, and run in fewer zones.
	{"from_unixtime(s, '%Y-%m-%d %H')", func(at time.Time) any { return since1970(at, "2006-01-02 15") }},
	{"from_second(s)", func(at time.Time) any { return since1970(at, time.DateTime) }},
	{"from_millisecond(s * 1000)", func(at time.Time) any { return since1970(at.Truncate(time.Second), time.DateTime+".000") }},
	{"second_timestamp(clock)", func(at time.Time) any { return firstShown(at).UnixMicro() / 1e6 }},
	{"millisecond_timestamp(clock)", func(at time.Time) any { return firstShown(at).UnixMicro() / 1e3 }},
}

func since1970(at time.Time, layout string) string {
	if at.Unix() < 0 {
		return "NULL"
	}
	return at.Format(layout)
}

// TestZones holds the functions that use a time zone against package time, in every zone.
func TestZones(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	stamp, big := value.Type{Kind: value.DateTime, Scale: 6}, value.Type{Kind: value.BigInt}
	table := &meta.Table{Name: "t", Columns: []meta.Column{{Name: "s", Type: big}, {Name: "us", Type: big}, {Name: "clock", Type: stamp}, {Name: "utc", Type: stamp}}}
	for n, name := range effort.Sample(zoneNames(t), 8) {
		calls := zoneCalls
		if n%16 != 0 {
			calls = calls[:7]
		}
		loc, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		times := instants(loc)
		rows := block.New([]value.Type{big, big, stamp, stamp})
		for _, at := range times {
			_, east := at.Zone()
			for c, v := range []int64{at.Unix(), at.UnixMicro(), at.UnixMicro() + int64(east)*1e6, at.UnixMicro()} {
				rows.Col(c).AppendInt64(v)
			}
			rows.EndRow()
		}
		list := make([]string, len(calls))
		for i, c := range calls {
			list[i] = strings.Replace(c.sql, " Z", " '"+name+"'", 1)
		}
		tr, err := translate.Select("select "+strings.Join(list, ", ")+" from t", &translate.Env{Catalog: translate.Tables{"t": table}, DB: "d", Now: times[0]})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		lines, err := r.lines(tr, &duck.Query{SQL: tr.SQL, Tables: []duck.TableInput{{Name: "__t0", Columns: tr.Tables[0].Stored(), Blocks: []*block.Block{rows}}}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for row, at := range times {
			for i, got := range strings.Split(lines[row+1], " | ") {
				if want := fmt.Sprint(calls[i].want(at)); got != want {
					t.Fatalf("%s at %s in %s is %s, want %s", list[i], at, name, got, want)
				}
			}
		}
	}
}

// TestSkippedTime: a time that the clocks skip is the moment of their jump.
func TestSkippedTime(t *testing.T) {
	r := newRunner(t)
	for zone, c := range map[string][2]string{
		"America/New_York": {"2025-03-09 02:30:00", "2025-03-09 07:00:00"},
		"Europe/Berlin":    {"2100-03-28 02:59:59", "2100-03-28 01:00:00"},
		"Asia/Shanghai":    {"1988-04-17 02:30:00", "1988-04-16 18:00:00"},
		"Pacific/Apia":     {"2011-12-30 23:00:00", "2011-12-30 10:00:00"},
	} {
		loc, err := time.LoadLocation(zone)
		if err != nil {
			t.Fatal(err)
		}
		sql := fmt.Sprintf("select convert_tz('%s', '%s', 'UTC'), seconds_add('1970-01-01', unix_timestamp('%[1]s'))", c[0], zone)
		tr, err := translate.Select(sql, &translate.Env{Now: time.Unix(0, 0).In(loc)})
		if err != nil {
			t.Fatal(err)
		}
		if lines, err := r.lines(tr, &duck.Query{SQL: tr.SQL}); err != nil || lines[1] != c[1]+" | "+c[1] {
			t.Errorf("%s in %s: %v, %v, want %s", c[0], zone, lines, err, c[1])
		}
	}
}
