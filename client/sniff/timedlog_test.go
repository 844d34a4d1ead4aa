package sniff

import (
	"strings"
	"testing"
	"time"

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
		{log, page, timed, "|2015-10-18 18:01:47.978||Caused by"},
		{log, named, nil, `{"time":"2015-10-18 18:01:48.000","level":"WARN","message":"2015-10-18 18:01:48,000 [warn] \"slow\""}`},
		{log, Options{}, timed, "|WARN|"},
		{log, Options{}, nil, "sent:as it is"},
		{log, page, timed[2:], "sent:as it is"},
		{log, named, people, "needs a table with the columns time, level and message"},
		{"INFO up\nINFO down\n", page, nil, "Z|INFO|INFO down|"},
		{"01/02/2015 18:01:47 up\n", page, nil, "is read as 2015-01-02 18:01:47: if that is wrong, give --date-order"},
	} {
		if got := outcome(t, tt.text, tt.o, tt.columns); !strings.Contains(got, tt.want) {
			t.Errorf("%q with %v: %s\nwant %s", tt.text, tt.o, got, tt.want)
		}
	}
}
