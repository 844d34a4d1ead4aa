package sniff

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
	"dorisgo/value"
)

var lineTimes = map[string]string{
	"2015-10-18 18:01:47,978 INFO [main] up":                "2015-10-18 18:01:47.978",
	"2015-10-18T18:01:47.123456789Z stdout F up":            "2015-10-18 18:01:47.123456Z",
	"2015-10-18 18:01:47.978 UTC [71] LOG: up":              "2015-10-18 18:01:47.978Z",
	"2015/10/18 18:01:47 2000 rows":                         "2015-10-18 18:01:47",
	"INFO  [main] 2015-10-18 18:01:47 up":                   "2015-10-18 18:01:47",
	`time="2015-10-18T18:01:47+05:30" level=info`:           "2015-10-18 18:01:47+05:30",
	`10.0.0.7 - - [18/Oct/2015:18:01:47 -0700] "GET /" 200`: "2015-10-18 18:01:47-07:00",
	"[Sun Dec 04 04:47:44 2005] [error] down":               "2005-12-04 04:47:44",
	"Oct 18, 2015 6:01:47 PM org.Main run":                  "2015-10-18 18:01:47",
	"1:M 18 Oct 2015 18:01:47.978 * up":                     "2015-10-18 18:01:47.978",
	"18.10.2015 8:01:47 up":                                 "2015-10-18 08:01:47",
	"<13>Feb  3 04:05:06 host cron: up":                     "2026-02-03 04:05:06",
	"Dec 31 04:05:06 host cron: up":                         "2025-12-31 04:05:06",
	"Feb 29 04:05:06 host cron: up":                         "2024-02-29 04:05:06",
	"E0203 04:05:06.000007 1 main.go:8] down":               "2026-02-03 04:05:06.000007",
	"02-03 04:05:06.007 1702 2395 D Window: up":             "2026-02-03 04:05:06.007",
	"081109 203615 148 INFO up":                             "2008-11-09 20:36:15",
	"1445191307.978 12 TCP_MISS":                            "2015-10-18 18:01:47.978Z",
	"2015-02-30 18:01:47 up":                                "",
	"2015-10-18 25:01:47 up":                                "",
	"[   12.345678] usb 1-1: up":                            "",
}

func timeOfLine(line string) string {
	c, _ := newLogClock([]string{line}, "", time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC))
	at, _ := c.read(line)
	return at
}

func TestTimesOfLines(t *testing.T) {
	for line, want := range lineTimes {
		if got := timeOfLine(line); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

func FuzzTimeOfLine(f *testing.F) {
	for line := range lineTimes {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		at := timeOfLine(line)
		if _, err := value.ParseDateTime([]byte(at), value.MaxDateTimeScale, time.UTC); at != "" && err != nil {
			t.Errorf("the server cannot read %s: %v", at, err)
		}
	})
}

func TestLevelsOfLines(t *testing.T) {
	for line, want := range map[string]string{
		"[12:00:01 ERR] down":                                      "ERROR",
		"2015-10-18 18:01:47 [ERR] down":                           "ERROR",
		"2015-10-18T18:01:47Z\terror\tmain.go:8\tdown":             "ERROR",
		"2015-10-18T18:01:47Z\tinfo\tmain.go:8\tno ERROR":          "INFO",
		"2015-10-18T18:01:47.123Z error: down":                     "ERROR",
		"2015-10-18 18:01:47 | warning | slow":                     "WARNING",
		"2015/10/18 18:01:47 [crit] 7#7: down":                     "CRITICAL",
		"[Sun Dec 04 04:47:44 2005] [core:error] down":             "ERROR",
		"2015-10-18 18:01:47 the last error: none":                 "",
		"2015-10-18 18:01:47 error rate is 0":                      "",
		"E0104 04:05:06.000007 1 main.go:8] down":                  "ERROR",
		"I0104 04:05:06.000007 1 main.go:8] no ERROR":              "INFO",
		"02-03 04:05:06.007 1702 2395 W Window: slow":              "WARN",
		"E/Window( 17): down":                                      "ERROR",
		"t=2015-10-18T18:01:47Z lvl=warn msg=slow":                 "WARN",
		`{"level":50,"time":1445191307978}`:                        "ERROR",
		`web-1 | {"level":40,"msg":"slow"}`:                        "WARN",
		`{"level":500}`:                                            "",
		`{"msg":"no ERROR","severity":"info"}`:                     "INFO",
		`{"msg":"` + strings.Repeat("x", 200) + `","level":"err"}`: "ERROR",
	} {
		if got := levelOf(lineStart(line), line); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

// TestEntries has each line's time, with the days after that of the load for a date near it, and its level.
func TestEntries(t *testing.T) {
	for _, tt := range []struct{ name, log, want string }{
		{"a date in a message", "09:00:01 INFO up\n09:00:02 WARN expired at 2026-12-01T10:00:00Z\n09:00:03 INFO up\n", "+0 09:00:01 INFO,+0 09:00:02 WARN,+0 09:00:03 INFO"},
		{"a date in each message", "[09:00:01] to 2026-12-01 10:00:00\n[09:00:02] to 2026-12-01 10:00:00\n", "+0 09:00:01 ,+0 09:00:02 "},
		{"midnight", "23:59:58 a\n00:00:01 b\n23:59:59 c\n00:00:02 d\n21:00:00 e\n", "+0 23:59:58 ,+1 00:00:01 ,+0 23:59:59 ,+1 00:00:02 ,+1 21:00:00 "},
		{"no times", "INFO up\nERROR expired at 2015-12-01 10:00:00\n\tat WARNING\nready\nINFO took 0:01:02\n", "load INFO,load ERROR,load ERROR,load ,load INFO"},
		{"few levels", "up\nup\nup\nERROR at 2015-12-01 10:00:00\n", "load ,load ,load ,load ERROR"},
		{
			"a stack trace", "2015-10-18 18:01:47 ERROR down\njava.lang.Error: WARNING is set\n\tat Level.INFO\n2015-10-18 18:01:48 up\n\tat main\n",
			"2015-10-18 18:01:47 ERROR,2015-10-18 18:01:47 ERROR,2015-10-18 18:01:47 ERROR,2015-10-18 18:01:48 ,2015-10-18 18:01:48 ",
		},
		{"a level below its time", "Oct 18, 2015 6:01:47 PM Main run\nSEVERE: down\n\tat main\n", "2015-10-18 18:01:47 ,2015-10-18 18:01:47 SEVERE,2015-10-18 18:01:47 SEVERE"},
		{"Pino", "> node app\n" + `{"level":50,"time":1445191307000}` + "\n", "2015-10-18 18:01:47.000Z ,2015-10-18 18:01:47.000Z ERROR"},
	} {
		f, err := Open(t.Context(), &bulkload.Source{Name: "-", Stream: strings.NewReader(tt.log)}, Options{Headers: map[string]string{"format": "log"}})
		if err != nil {
			t.Fatal(err)
		}
		p, err := f.Into(t.Context(), []streamload.Column{{Name: "time", Type: "datetime"}, levelColumn, logColumn})
		if err != nil {
			t.Fatal(err)
		}
		l := p.text.(*timedLog)
		now := l.clock.now
		near := strings.NewReplacer(now.Format(time.DateTime)+"Z", "load", now.Format(time.DateOnly), "+0", now.AddDate(0, 0, 1).Format(time.DateOnly), "+1")
		// A log that has grown is read from the middle.
		lines, want := strings.SplitAfter(tt.log, "\n"), strings.Split(tt.want, ",")
		for from := range want {
			var got []string
			err := l.after([]byte(strings.Join(lines[:from], ""))).walk(strings.NewReader(strings.Join(lines[from:], "")), func(_ int, values []item) bool {
				got = append(got, near.Replace(values[0].text)+" "+values[1].text)
				return true
			})
			if err != nil || !slices.Equal(got, want[from:]) {
				t.Errorf("%s, after %d lines: %q, %v\nwant %q", tt.name, from, got, err, want[from:])
			}
		}
	}
}

func TestTimedLogs(t *testing.T) {
	const log = "starting\n2015-10-18 18:01:47,978 \x1b[31mERROR\x1b[0m down\nCaused by: 2001-01-01 00:00:00\n2015-10-18 18:01:48,000 [warn] \"slow\"\n"
	timed := []streamload.Column{{Name: "time", Type: "datetime"}, levelColumn, logColumn}
	page, named := Options{LogTimes: true}, Options{Headers: map[string]string{"format": "log"}}
	for _, tt := range []struct {
		text    string
		o       Options
		columns []streamload.Column
		want    string
	}{
		{log, page, nil, "2015-10-18 18:01:47.978||starting|2015-10-18 18:01:47.978|ERROR|"},
		{log, page, timed, "|2015-10-18 18:01:47.978|ERROR|Caused by"},
		{log, named, nil, `{"time":"2015-10-18 18:01:48.000","level":"WARN","message":"2015-10-18 18:01:48,000 [warn] \"slow\""}`},
		{log, Options{}, timed, "|WARN|"},
		{log, Options{}, nil, "sent:as it is"},
		{log, page, timed[2:], "sent:as it is"},
		{log, named, people, "needs a table with the columns time, level and message"},
		{"INFO up\nINFO down\n", page, nil, "Z|INFO|INFO down|"},
		{"18:01:47 up\n", page, nil, "the lines have a time of day but no date"},
		{"01/02/2015 18:01:47 up\n", page, nil, "is read as 2015-01-02 18:01:47: if that is wrong, give --date-order"},
	} {
		if got := outcome(t, tt.text, tt.o, tt.columns); !strings.Contains(got, tt.want) {
			t.Errorf("%q with %v: %s\nwant %s", tt.text, tt.o, got, tt.want)
		}
	}
}
