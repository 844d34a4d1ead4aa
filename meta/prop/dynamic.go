package prop

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

const (
	dynamic        = "dynamic_partition."
	retentionCount = "partition.retention_count"
	retentionBytes = "partition.retention_bytes"
	// maxDynamic bounds the partitions that the properties ask for at once.
	maxDynamic = 4096
)

// dynamicEntry is a dynamic_partition property. The first one that a table gets turns them
// on. An empty text is not shown.
func dynamicEntry(name string, parse func(d *meta.Dynamic, name, v string) error, show func(*meta.Dynamic) string) entry {
	return entry{
		name: dynamic + name, mutable: true,
		parse: func(c *context, name, v string) error {
			d := &c.p.Dynamic
			if d.Zone == "" {
				d.Enable, d.Zone = true, cmp.Or(c.Zone, "UTC")
			}
			return parse(d, name, v)
		},
		show: func(t *meta.Table) (string, bool) {
			v := show(&t.Props.Dynamic)
			return v, v != "" && t.Props.Dynamic.Zone != ""
		},
	}
}

func dynamicFlag(name string, field func(*meta.Dynamic) *bool) entry {
	return dynamicEntry(name, func(d *meta.Dynamic, name, v string) (err error) {
		*field(d), err = parseBool(name, v)
		return err
	}, func(d *meta.Dynamic) string { return strconv.FormatBool(*field(d)) })
}

// dynamicNumber stores 0 for none, the number by which Doris spells that it is not set.
func dynamicNumber(name string, least, most, none int32, field func(*meta.Dynamic) *int32) entry {
	return dynamicEntry(name, func(d *meta.Dynamic, name, v string) (err error) {
		if *field(d), err = parseBetween(name, v, least, most); *field(d) == none {
			*field(d) = 0
		}
		return err
	}, func(d *meta.Dynamic) string { return unless(cmp.Or(*field(d), none), 0) })
}

// dynamicEnd may be 0 only where loads create their partitions. Other tables would refuse the first rows of each period.
func dynamicEnd() entry {
	e := dynamicEntry("end", func(d *meta.Dynamic, name, v string) (err error) {
		d.End, err = parseBetween(name, v, 0, maxDynamic)
		return err
	}, func(d *meta.Dynamic) string {
		if d.Unit == "" {
			return unless(d.End, 0)
		}
		return strconv.Itoa(int(d.End))
	})
	parse := e.parse
	e.parse = func(c *context, name, v string) error {
		if _, err := parseBetween(name, v, 1, maxDynamic); err != nil && !c.Partitioning.Auto {
			return err
		}
		c.hasEnd = true
		return parse(c, name, v)
	}
	return e
}

// historyCount is history_partition_num. The catalog's 0 is Doris' -1, no limit, so Doris' 0,
// no past partitions, is kept as create_history_partition = false.
func historyCount() entry {
	e := dynamicNumber("history_partition_num", -1, maxDynamic, -1, func(d *meta.Dynamic) *int32 { return &d.HistoryCount })
	parse := e.parse
	e.parse = func(c *context, name, v string) error {
		n, err := strconv.Atoi(v)
		c.noHistory = err == nil && n == 0
		return parse(c, name, v)
	}
	return e
}

// dynamicDay stores a day that counts from 1 as an offset.
func dynamicDay(name string, last int32, field func(*meta.Dynamic) *int32) entry {
	return dynamicEntry(name, func(d *meta.Dynamic, name, v string) error {
		day, err := parseBetween(name, v, 1, last)
		*field(d) = day - 1
		return err
	}, func(d *meta.Dynamic) string { return unless(*field(d)+1, 1) })
}

func unless(n, hidden int32) string {
	if n == hidden {
		return ""
	}
	return strconv.Itoa(int(n))
}

func dynamicReplicas(name string, parse func(*context, string, string) error) entry {
	return entry{name: dynamic + name, mutable: true, parse: func(c *context, name, v string) error {
		own := &context{Target: c.Target, p: &meta.Properties{}}
		err := parse(own, name, v)
		c.partitionReplicas = own.p.ReplicationNum
		return err
	}}
}

func parseBetween(name, v string, least, most int32) (int32, error) {
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil || int32(n) < least || int32(n) > most {
		return 0, bad("Invalid %s: %s, must be between %d and %d", name, v, least, most)
	}
	return int32(n), nil
}

func parseTimeUnit(d *meta.Dynamic, _, v string) error {
	unit, ok := meta.ParseTimeUnit(v)
	if !ok || unit == meta.Quarter {
		return bad("Unsupported time unit %s. Expect HOUR/DAY/WEEK/MONTH/YEAR.", v)
	}
	d.Unit = unit
	return nil
}

func parseZone(d *meta.Dynamic, name, v string) error {
	loc, err := value.ParseZone(v)
	if err != nil {
		return bad("Invalid %s: unknown time zone '%s', must be a name such as Europe/Berlin or an offset such as +02:00", name, v)
	}
	d.Zone = loc.String()
	return nil
}

var prefixPattern = regexp.MustCompile(`^[a-zA-Z][\w-]*$`)

func parsePrefix(d *meta.Dynamic, _, v string) error {
	if len(v) > 50 || !prefixPattern.MatchString(v) {
		return bad("Invalid dynamic partition prefix: %s. It must begin with a letter, and have up to 50 letters, digits, _ and -", v)
	}
	d.Prefix = v
	return nil
}

func parseReserved(d *meta.Dynamic, _, v string) error {
	if d.Reserved = v; strings.EqualFold(v, "NULL") {
		d.Reserved = ""
	}
	_, err := ReservedPeriods(d)
	return err
}

// ReservedPeriods are the first and last moments of the periods that retention spares.
func ReservedPeriods(d *meta.Dynamic) (periods [][2]time.Time, _ error) {
	for rest := d.Reserved; rest != ""; rest = strings.TrimLeft(rest, ", ") {
		period, after, closed := strings.Cut(rest, "]")
		period, opened := strings.CutPrefix(period, "[")
		from, to, _ := strings.Cut(period, ",")
		first, errFirst := value.ParseDateTime([]byte(strings.TrimSpace(from)), 0, time.UTC)
		last, errLast := value.ParseDateTime([]byte(strings.TrimSpace(to)), 0, time.UTC)
		if len(strings.TrimSpace(to)) <= len(time.DateOnly) { // the whole day
			last += (24*time.Hour - time.Second).Microseconds()
		}
		if !opened || !closed || errFirst != nil || errLast != nil || first > last {
			return nil, bad("Invalid %sreserved_history_periods: %s, must be like [2024-01-01,2024-01-31],[...]", dynamic, d.Reserved)
		}
		periods, rest = append(periods, [2]time.Time{time.UnixMicro(first).UTC(), time.UnixMicro(last).UTC()}), after
	}
	return periods, nil
}

func parseRetentionCount(c *context, name, v string) error {
	if v == "-1" {
		c.p.Dynamic.RetentionCount = 0
		return nil
	}
	n, err := parseBetween(name, v, 1, math.MaxInt32)
	c.p.Dynamic.RetentionCount = n
	return err
}

func parseRetentionBytes(c *context, name, v string) error {
	if v == "-1" {
		c.p.Dynamic.RetentionBytes = 0
		return nil
	}
	n, ok := SizeOf(v)
	if !ok || n == 0 {
		return bad("Invalid %s: %s, must be a size above 0, such as 500M or 10G, or -1 for none", name, v)
	}
	c.p.Dynamic.RetentionBytes = n
	return nil
}

// HistoryOf is how many past periods get a partition.
func HistoryOf(d *meta.Dynamic) int {
	if !d.History {
		return 0
	}
	return int(min(cmp.Or(-d.Start, math.MaxInt32), cmp.Or(d.HistoryCount, math.MaxInt32)))
}

func checkDynamic(c *context) error {
	d, by := &c.p.Dynamic, &c.Partitioning
	d.History = d.History && !c.noHistory
	switch {
	case c.partitionReplicas != 0 && c.partitionReplicas != c.p.ReplicationNum:
		return bad("all partitions have the %d replicas of their table: set replication_num instead", c.p.ReplicationNum)
	case d.RetentionCount != 0 && (by.Unit == "" || d.Enable):
		return bad("%s needs an AUTO PARTITION BY RANGE table without dynamic partitions", retentionCount)
	case d.RetentionBytes != 0 && by.Unit == "" && d.Unit == "":
		return bad("%s needs an AUTO PARTITION BY RANGE table, or dynamic partitions", retentionBytes)
	case d.Unit == "" && !d.Enable:
		if by.Kind != meta.ByRange { // else the rest may follow, and must not switch retention on
			*d = meta.Dynamic{}
		}
		return nil
	case by.Kind != meta.ByRange || len(by.Columns) != 1:
		return bad("Dynamic partition only support single-column range partition")
	case d.Unit == "" || d.Prefix == "" || d.End == 0 && !c.hasEnd:
		return bad("Must assign %[1]stime_unit, %[1]sprefix and %[1]send properties", dynamic)
	case by.Auto && by.Unit != d.Unit:
		return bad("AUTO PARTITION and dynamic partitions must have the same interval unit")
	case HistoryOf(d)+int(d.End) > maxDynamic:
		return bad("Too many dynamic partitions. Limit: %d. Provide a nearer start or history_partition_num with create_history_partition", maxDynamic)
	}
	col := &c.Columns[by.Columns[0]]
	if k := col.Type.Kind; k != value.DateTime && (d.Unit == meta.Hour || k != value.Date && k != value.Int && k != value.BigInt) {
		return bad("%stime_unit could not be %s when type of partition column %s is %s", dynamic, d.Unit, col.Name, col.Type)
	}
	return nil
}

// OfPartition returns the storage policy among a partition's properties, and refuses others that are not its table's.
func OfPartition(t *meta.Table, props []Property, warn func(string)) (policy string, _ error) {
	props, err := DropTuning(OnPartition, props, warn)
	if err != nil {
		return "", err
	}
	p := t.Props
	c := &context{Target: &Target{Keys: t.Keys, Columns: t.Columns, Warn: warn}, p: &p}
	for _, kv := range props {
		switch e, v := find(kv.Key), strings.TrimSpace(kv.Value); {
		case e != nil && e.name == StoragePolicy:
			policy = v
		case e == nil || e.parse(c, e.name, v) != nil || p != t.Props:
			return "", bad("a partition has the properties of its table, and cannot have %s = %s", kv.Key, kv.Value)
		}
	}
	return policy, checkMinLoadReplicas(c)
}

// SizeOf reads a number of bytes with a unit.
func SizeOf(text string) (bytes int64, ok bool) {
	text = strings.TrimSuffix(strings.ToUpper(text), "B")
	digits := strings.TrimRight(text, "KMGT")
	shift, ok := map[string]int{"": 0, "K": 10, "M": 20, "G": 30, "T": 40}[text[len(digits):]]
	n, err := strconv.ParseUint(digits, 10, 62-shift)
	return int64(n) << shift, ok && err == nil
}

// AutoBuckets is the number for BUCKETS AUTO: one for each GiB that a partition is expected to
// store. stored is what a recent one has; estimate_partition_size is taken to shrink to a fifth.
func AutoBuckets(p *meta.Properties, stored int64) int {
	const most = 128
	estimate, _ := SizeOf(p.EstimatePartitionSize)
	return int(min((max(stored, estimate/5, 1)-1)>>30+1, most))
}
