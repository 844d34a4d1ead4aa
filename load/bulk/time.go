package bulk

import (
	"math"
	"strconv"
	"time"

	"dorisgo/load/record"
	"dorisgo/value"
)

// epoch reads a number as microseconds since 1970. It counts milliseconds, as in Elasticsearch, unless
// that would be early in 1970 or in thousands of years, and another unit gives a time from 1973 on.
func epoch(text []byte) (micros int64, ok bool) {
	if len(text) > 4 && text[4] == '-' { // a date, for which ParseFloat would allocate an error
		return 0, false
	}
	x, err := strconv.ParseFloat(string(text), 64)
	switch {
	case err != nil || math.IsNaN(x) || x <= -1e15 || x >= 1e19:
		return 0, false
	case x >= 1e17:
		if nanos, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			return nanos / 1000, true
		}
		x /= 1000
	case x >= 1e14:
	case 1e8 <= x && x < 1e10:
		x *= 1e6
	default:
		x *= 1000
	}
	return int64(math.Round(x)), true
}

// unsetTime is what a Go program sends for a time that it has not set.
const unsetTime = `"0001-01-01T00:00:00Z"`

// timestamp reads the token of @timestamp. A date is in UTC unless it names a zone.
func timestamp(token []byte) (micros int64, ok bool) {
	const month = "2006-01"
	text := value.Unquote(token)
	if token[0] == '"' && (len(text) == len("2006") || len(text) == len(month)) {
		if t, err := time.Parse(month[:len(text)], string(text)); err == nil {
			return t.UnixMicro(), true
		}
	}
	if micros, ok := epoch(text); ok {
		return micros, true
	}
	micros, err := value.ParseDateTime(text, value.MaxDateTimeScale, time.UTC)
	return micros, err == nil
}

// nanosOf is what the token of a time has beyond microseconds.
func nanosOf(token []byte) uint16 {
	const shortest = len("100000000000000000")
	text := value.Unquote(token)
	if len(text) >= shortest && text[4] != '-' {
		if nanos, err := strconv.ParseUint(string(text), 10, 64); err == nil {
			return uint16(nanos % 1000)
		}
	}
	return record.NanosOf(text)
}

// year2001 is in microseconds. A smaller number is more likely a count than a time.
const year2001 = 1e15

// certainty is how sure it is that a field has the time of its document.
type certainty int

const (
	noTime certainty = iota
	likely
	certain
)

// elsewhere is any zone but UTC. Only a text that names its own zone reads differently in it.
var elsewhere = time.FixedZone("", 3600)

// guessTime reads a field such as time, which may as well be a duration or a local time.
func guessTime(key string, token []byte, now int64) (micros int64, c certainty) {
	const (
		day       = int64(24 * time.Hour / time.Microsecond)
		year1971  = 365 * day
		year2262  = math.MaxInt64 / 1000
		dateBytes = len(time.DateOnly)
	)
	text := value.Unquote(token)
	if micros, ok := epoch(text); ok {
		// Ten digits of seconds are also 1.8 s in nanoseconds.
		if year2001 <= micros && micros <= now+day && (key != "time" || len(text) > 10) {
			return micros, likely
		}
		return 0, noTime
	}
	if len(text) <= dateBytes {
		return 0, noTime
	}
	if t, err := time.Parse(time.RFC3339, string(text)); err == nil {
		micros, c = t.UnixMicro(), certain
	} else if utc, err := value.ParseDateTime(text, value.MaxDateTimeScale, time.UTC); err == nil && text[4] == '-' {
		if other, _ := value.ParseDateTime(text, value.MaxDateTimeScale, elsewhere); other != utc || text[dateBytes] == 'T' {
			micros, c = utc, likely
		}
	}
	if micros < year1971 || micros > year2262 || c == likely && micros > now+366*day {
		return 0, noTime
	}
	return micros, c
}

// couldBeTime also holds for what guessTime doubts: whole seconds, and dates without a zone.
func couldBeTime(text []byte) bool {
	if micros, ok := epoch(text); ok {
		return micros >= year2001
	}
	_, err := value.ParseDateTime(text, value.MaxDateTimeScale, time.UTC)
	return err == nil && len(text) >= len(time.DateOnly)
}
