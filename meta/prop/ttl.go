package prop

import (
	"strconv"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

const (
	// TTL is the property that limits the age of rows.
	TTL = "ttl"
	// Forever is the TTL without a limit.
	Forever = "forever"

	day    = 24 * time.Hour
	year   = 365 * day
	maxTTL = 200 * year
)

// ttlUnits lack m, which is a minute in some systems and a month in others.
var ttlUnits = map[string]time.Duration{
	"h": time.Hour, "hour": time.Hour, "hours": time.Hour, "d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day, "y": year, "year": year, "years": year,
}

// TTLDuration is the length of a TTL such as 30d, and 0 for any other text.
func TTLDuration(text string) time.Duration {
	name := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(text, name), 10, 64)
	unit := ttlUnits[strings.TrimSpace(name)]
	if err != nil || unit == 0 || n > int64(maxTTL/unit) {
		return 0
	}
	return time.Duration(n) * unit
}

// ParseTTL returns a TTL as the catalog keeps it. -1 means Forever, as it does for the other limits of retention.
func ParseTTL(v string) (string, error) {
	text := strings.ToLower(strings.Join(strings.Fields(v), " "))
	if text == Forever || text == "-1" {
		return "", nil
	}
	if TTLDuration(text) == 0 {
		return "", bad("Invalid ttl: '%.40s', must be a whole number of hours, days, weeks or years from 1h to 200y, such as 12h, 30d, 8w or 2y, or %s", v, Forever)
	}
	return strings.TrimLeft(text, "0"), nil
}

// IsTTL reports whether a property is the TTL.
func IsTTL(p Property) bool { return named(p.Key, TTL) }

func parseTTL(c *context, _, v string) (err error) {
	c.p.Dynamic.TTL, err = ParseTTL(v)
	return err
}

// CheckDated refuses a table whose partitions say nothing about the age of their rows.
func CheckDated(t *meta.Table) error {
	if by := t.Partitioning; by.Kind == meta.ByRange {
		if k := t.Columns[by.Columns[0]].Type.Kind; k == value.Date || k == value.DateTime || t.Props.Dynamic.Unit != "" {
			return nil
		}
	}
	return bad("ttl drops whole partitions, so it needs a table that is partitioned by RANGE on a date or time: create one with AUTO PARTITION BY RANGE (date_trunc(column, 'day')) ()")
}

func checkTTL(c *context) error {
	if c.p.Dynamic.TTL == "" {
		return nil
	}
	return CheckDated(&meta.Table{Columns: c.Columns, Partitioning: c.Partitioning, Props: *c.p})
}
