package record

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

// gapKind says what a row lacks of its key. A later kind is more likely to make different rows collide.
type gapKind uint8

const (
	noGap gapKind = iota
	// defaultGap is a column whose DEFAULT says that rows may omit it.
	defaultGap
	// tagGap is a tag that other series have sent, so its name is right.
	tagGap
	// valueGap is any other column. The sender may have another name for it.
	valueGap
	// timeGap is a time that no other part of the key makes up for.
	timeGap
)

// gap is the most serious omission in the key of a row.
type gap struct {
	kind   gapKind
	column int
	// arrivalAt is the key column that gets the time of arrival in place of the row's own, or -1.
	arrivalAt int
	// identified says that an _id or AUTO_INCREMENT tells the row from all others.
	identified bool
}

// Presence says what a row has for a column.
type Presence uint8

// Null is an explicit null, which only documents can send.
const (
	Absent Presence = iota
	Null
	Present
)

// findGap examines a row. ofToday says that CURRENT_DATE is the row's own date.
func (k *Key) findGap(presence func(at int) Presence, ofToday bool) gap {
	worst := gap{arrivalAt: -1}
	for _, at := range k.Columns {
		c, sent := &k.table.Columns[at], presence(at)
		if c.AutoIncrement && sent != Present || k.HasID && sent == Present && strings.EqualFold(c.Name, IDColumn) {
			return gap{arrivalAt: -1, identified: true}
		}
		if sent == Present || at == k.nanosAt {
			continue
		}
		precision := precisionOf(c)
		isOnlyTime := precision != noTime && !isEndOfValidity(c) && !slices.ContainsFunc(k.Columns, func(other int) bool {
			return presence(other) == Present && precisionOf(&k.table.Columns[other]) >= precision
		})
		getsDefault := sent == Absent && hasDefault(c)
		kind := valueGap
		switch {
		case getsDefault && (!isOnlyTime || ofToday && c.Default.Kind == meta.DefaultCurrentDate):
			kind = defaultGap
		case getsDefault && c.Default.Kind == meta.DefaultCurrentTimestamp:
			kind, worst.arrivalAt = defaultGap, at
		case isOnlyTime:
			kind = timeGap
		case sent == Null:
			kind = noGap
		case k.isTag(c):
			kind = tagGap
		}
		if kind > worst.kind {
			worst.kind, worst.column = kind, at
		}
	}
	return worst
}

// isEndOfValidity reports whether a time is like deleted_at or valid_to, which all versions of a current row lack.
func isEndOfValidity(c *meta.Column) bool {
	const farFuture = "2038" // the end of MySQL's TIMESTAMP
	name := strings.ToLower(c.Name)
	return isTimeType(c) && hasDefault(c) && c.Default.Kind == meta.DefaultLiteral && c.Default.Text >= farFuture ||
		slices.ContainsFunc([]string{"delet", "expir", "valid_to", "valid_until"}, func(start string) bool { return strings.HasPrefix(name, start) })
}

// CheckTime gives the reason to filter a point or an OTLP record whose key would have NULL for its time, or "".
// It runs before the row's columns are added, since an added column for the time would block the RENAME that the reason advises.
func (k *Key) CheckTime(b *Binding, values []Value) (reason string) {
	if !k.hasOtherTime || k.documents {
		return ""
	}
	return k.refusesNullTime(k.findGap(func(at int) Presence { return b.presence(values, at) }, true))
}

func (k *Key) refusesNullTime(g gap) (reason string) {
	if c := &k.table.Columns[g.column]; g.kind != timeGap || !isTimeType(c) || hasDefault(c) {
		return ""
	}
	return k.gapReason(g.column, "so rows of different times would become one", k.timeCure(g.column))
}

func (k *Key) gapReason(at int, harm, cure string) string {
	return fmt.Sprintf("column_name[%s], the row has no value for this key column, %s: %s", k.table.Columns[at].Name, harm, cure)
}

// timeCure says how to get the time of the rows into a key column.
func (k *Key) timeCure(at int) string {
	c := &k.table.Columns[at]
	switch {
	case at == k.timeAt && k.documents && isTimeType(c):
		return "send @timestamp"
	case k.documents, k.timeAt >= 0:
		return "send one in a field of that name"
	case !isTimeType(c):
		return "send one, or use a table whose key has a DATETIME(6) named " + k.timeName
	}
	rename := fmt.Sprintf("run ALTER TABLE `%s` RENAME COLUMN `%s` `%s`", k.table.Name, c.Name, k.timeName)
	if k.table.ColumnByName(k.timeName) >= 0 {
		rename = "rename or drop the column " + k.timeName + ", and " + rename
	}
	return "to fill it with the row's time, " + rename
}

// timePrecision says how well a column tells times apart.
type timePrecision uint8

const (
	noTime timePrecision = iota
	days
	withinDays
)

// precisionOf goes by the last word of the name for a number or a text, as in ts, read_at, eventTime or time_ms.
func precisionOf(c *meta.Column) timePrecision {
	switch c.Type.Kind {
	case value.Date:
		return days
	case value.DateTime, value.Time:
		return withinDays
	}
	word := lastWord(c.Name)
	switch word {
	case "s", "sec", "seconds", "ms", "millis", "us", "micros", "ns", "nanos", "unix", "utc":
		word = lastWord(strings.TrimSuffix(c.Name[:len(c.Name)-len(word)], "_"))
	}
	switch word {
	case "date", "day", "dt":
		return days
	case "at", "ts", "time", "timestamp", "datetime", "epoch", "unixtime", "eventtime", "stamp", "tstamp", "created", "updated":
		return withinDays
	}
	return noTime
}

func isTimeType(c *meta.Column) bool {
	return c.Type.Kind == value.Date || c.Type.Kind == value.DateTime
}

func hasDefault(c *meta.Column) bool { return c.Default != nil && c.Default.Kind != meta.DefaultNull }

// isTag reports whether any sender has had a tag for the column.
func (k *Key) isTag(c *meta.Column) bool {
	return slices.ContainsFunc(k.table.ColumnClaims, func(claim meta.Claim) bool { return claim.Tag && claim.Holds(c) })
}
