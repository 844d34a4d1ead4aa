package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// The rows and queries of the dashboards have the shapes of cpu-only in the Time Series Benchmark Suite.
const (
	firstReport   = 1767225600 // 2026-01-01, in seconds
	reportEvery   = 10
	hour          = 3600
	hourlyReports = hour / reportEvery
)

var (
	// Beside its name, each host has these tags, each with one of so many values.
	tags      = strings.Fields("region datacenter rack os arch team service service_version service_environment")
	tagValues = []int{9, 27, 100, 3, 2, 4, 20, 2, 3}
	fields    = strings.Fields("usage_user usage_system usage_idle usage_nice usage_iowait usage_irq usage_softirq usage_steal usage_guest usage_guest_nice")
)

// fleet makes the reports of all hosts. Unlike the rows of the write benchmarks, its readings are
// random walks, which compress as real ones do. All have two digits, so the text is changed in place.
type fleet struct {
	rng      *rand.Rand
	text     []byte
	readings []float64
	// readingAt and timeAt are offsets in text.
	readingAt, timeAt []int
	reports           int
}

// newFleet writes Influx lines, or else CSV.
func newFleet(hosts int, lines bool) *fleet {
	f := &fleet{rng: rand.New(rand.NewPCG(1, 0))}
	add := func(line, csv string) {
		if !lines {
			line = csv
		}
		f.text = append(f.text, line...)
	}
	for host := range hosts {
		add("cpu,hostname=", "")
		f.text = fmt.Append(f.text, "host_", host)
		for i, tag := range tags {
			add(","+tag+"=", ",")
			f.text = fmt.Appendf(f.text, "%.6s-%d", tag, f.rng.IntN(tagValues[i]))
		}
		separator := " "
		for _, field := range fields {
			add(separator+field+"=", ",")
			f.readingAt, f.readings = append(f.readingAt, len(f.text)), append(f.readings, 10+89*f.rng.Float64())
			add("00i", "00")
			separator = ","
		}
		add(" ", ",")
		f.timeAt = append(f.timeAt, len(f.text))
		f.text = fmt.Append(f.text, firstReport)
		add("000000000\n", "\n")
	}
	return f
}

// appendReport appends the next row of each host.
func (f *fleet) appendReport(b []byte) []byte {
	for i, at := range f.readingAt {
		f.readings[i] = min(max(f.readings[i]+f.rng.NormFloat64(), 10), 99)
		n := byte(f.readings[i])
		f.text[at], f.text[at+1] = '0'+n/10, '0'+n%10
	}
	now := strconv.Itoa(firstReport + f.reports*reportEvery)
	for _, at := range f.timeAt {
		copy(f.text[at:], now)
	}
	f.reports++
	return append(b, f.text...)
}

// panel is a query of a dashboard. viewer.fill explains the words that begin with $.
type panel struct {
	title        string
	hosts, hours int
	sql          string
}

var panels = []panel{
	{"one host, 1 hour", 1, 1, chart("$minute", 1)},
	{"one host, 12 hours", 1, 12, chart("$minute", 1)},
	{"8 hosts, 5 fields, 1 hour", 8, 1, chart("$minute", 5)},
	{"8 hosts, 10 fields, 8 hours", 8, 8, chart("$hour", 10)},
	{"rows of one host over 90", 1, 12, "SELECT $time, " + each("%s", tags) + ", " + each("%s", fields) + " FROM cpu WHERE usage_user > 90 AND $hosts AND $span ORDER BY $time"},
	{"mean by host and hour", 0, 12, "SELECT $hour AS b, hostname, avg(usage_user) FROM cpu WHERE $span GROUP BY b, hostname ORDER BY b, hostname"},
	{"last five minutes before a time", 0, 0, "SELECT $minute AS b, max(usage_user) FROM cpu WHERE $time < $lately GROUP BY b ORDER BY b DESC LIMIT 5"},
	{"last point of each host", 0, 0, "SELECT hostname, $last ORDER BY hostname"},
	{"list of hosts", 0, 0, "SELECT hostname, 1 FROM (SELECT DISTINCT hostname FROM cpu) h ORDER BY hostname"},
	{"newest row of one host", 1, 0, "SELECT $time, usage_user FROM cpu WHERE $hosts ORDER BY $time DESC LIMIT 1"},
}

func chart(bucket string, lines int) string {
	return "SELECT " + bucket + " AS b, " + each("max(%s)", fields[:lines]) + " FROM cpu WHERE $hosts AND $span GROUP BY b ORDER BY b"
}

// each formats the items of a list in SQL.
func each[T any](format string, items []T) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = fmt.Sprintf(format, item)
	}
	return strings.Join(texts, ", ")
}

// dialect is how a server spells a row's time, the start of its minute and hour, and the last fields of each host.
type dialect struct{ time, minute, hour, last string }

// viewer looks at other hosts and times in each query.
type viewer struct {
	dialect
	rng   *rand.Rand
	hosts int
}

// fill makes a panel's next query, which looks at a time between two seconds after the first report.
func (v viewer) fill(p panel, from, to int) string {
	at := func(second int) string {
		return time.Unix(firstReport+int64(second), 0).UTC().Format("'" + time.DateTime + "'")
	}
	length := min(p.hours*hour, to-from)
	from += v.rng.IntN(to - from - length + 1)
	return strings.NewReplacer(
		"$time", v.time, "$minute", v.minute, "$hour", v.hour, "$last", v.last,
		"$hosts", "hostname IN ("+each("'host_%d'", v.rng.Perm(v.hosts)[:p.hosts])+")",
		"$span", v.time+" >= "+at(from)+" AND "+v.time+" < "+at(from+length),
		"$lately", at(to-v.rng.IntN(hour/2)),
	).Replace(p.sql)
}
