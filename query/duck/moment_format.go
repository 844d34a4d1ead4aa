package duck

import (
	"bytes"
	"regexp"
	"time"

	"dorisgo/value"
)

// formatted_moment(text, format) is str_to_date: the TIMESTAMP that a text means by a format of
// MySQL, or NULL. The format is the same in all rows. The engine's strptime wants all of the text
// and all of the format, and puts the year 69 into another century.
func momentByFormat(c call) {
	if format, ok := c.sharedArgument(); ok {
		c.eachWord(func(text []byte) (int64, bool) { return formattedMoment(text, format) })
	}
}

// formattedMoment ignores what follows the end of the format, unless that cuts a number in
// two: %y must not make 2020 of 2024. And a PM there still counts.
func formattedMoment(text []byte, format string) (micros int64, ok bool) {
	r := dateReader{rest: text, month: 1, day: 1, week: -1, weekday: -1, yearDay: -1}
	if len(bytes.TrimSpace(text)) == 0 || format == "" || !r.read(format) {
		return 0, false
	}
	if n := len(text) - len(r.rest); n > 0 && len(r.rest) > 0 && isDigit(text[n-1]) && isDigit(text[n]) {
		return 0, false
	}
	if r.hasHour && len(r.rest) > 0 {
		if m := endsWithHalfOfDay.FindSubmatch(r.rest); m != nil {
			r.rest = []byte{m[1][0], 'm'}
			r.halfOfDay() // 15:00 AM keeps its hour
		}
	}
	days, ok := r.days()
	micros = (int64(days)*86400+int64(r.hour*3600+r.minute*60+r.second))*1e6 + int64(r.micros)
	return micros, ok && micros >= value.MinDateTime && micros <= value.MaxDateTime
}

// endsWithHalfOfDay matches AM or p.m., also after the parts of a time that a format has left unread.
var endsWithHalfOfDay = regexp.MustCompile(`(?i)^[0-9:.]* *([ap])\.?m\b`)

// dateReader holds the fields of a date, and the text that is still to be read.
type dateReader struct {
	rest                         []byte
	year, month, day             int
	hour, minute, second, micros int
	// These are -1 until they are read. Sunday is weekday 0.
	week, weekday, yearDay int
	mondayFirst, hasHour   bool
}

func isDigit(c byte) bool { return c-'0' < 10 }
func isSpace(c byte) bool { return c == ' ' || c-'\t' < 5 }

// read follows a format. Blanks count in neither, and the text may end before the time does.
func (r *dateReader) read(format string) bool {
	for i := 0; i < len(format); i++ {
		for len(r.rest) > 0 && isSpace(r.rest[0]) {
			r.rest = r.rest[1:]
		}
		c := format[i]
		if c == '%' && i+1 < len(format) {
			i++
			if c = format[i]; c != '%' {
				if !r.dateField(c) && !r.timeField(c) {
					return false
				}
				continue
			}
		}
		if isSpace(c) || len(r.rest) == 0 {
			continue
		}
		if r.rest[0] != c {
			return false
		}
		r.rest = r.rest[1:]
	}
	return true
}

func (r *dateReader) dateField(spec byte) bool {
	switch spec {
	case 'Y', 'X', 'x':
		return r.readYear(4)
	case 'y':
		return r.readYear(2)
	case 'm', 'c':
		return r.number(&r.month, 2, 1, 12)
	case 'M', 'b':
		return r.name(&r.month, 1, 12, func(n int) string { return time.Month(n).String() })
	case 'd', 'e':
		return r.number(&r.day, 2, 1, 31)
	case 'D':
		return r.number(&r.day, 2, 1, 31) && (r.word("st") || r.word("nd") || r.word("rd") || r.word("th"))
	case 'j':
		return r.number(&r.yearDay, 3, 1, 366)
	case 'W', 'a':
		return r.name(&r.weekday, 0, 6, func(n int) string { return time.Weekday(n).String() })
	case 'w':
		return r.number(&r.weekday, 1, 0, 6)
	case 'U', 'u', 'V', 'v':
		r.mondayFirst = spec == 'u' || spec == 'v'
		return r.number(&r.week, 2, 0, 53) && (r.week > 0 || spec == 'U' || spec == 'u')
	}
	return false
}

func (r *dateReader) timeField(spec byte) bool {
	ended := len(r.rest) == 0
	switch spec {
	case 'H', 'k':
		r.hasHour = true
		return ended || r.number(&r.hour, 2, 0, 23)
	case 'h', 'I', 'l':
		ok := ended || r.number(&r.hour, 2, 1, 12)
		r.hour, r.hasHour = r.hour%12, true
		return ok
	case 'i':
		return ended || r.number(&r.minute, 2, 0, 59)
	case 's', 'S':
		return ended || r.number(&r.second, 2, 0, 59)
	case 'f':
		return ended || r.fraction()
	case 'p':
		return ended || r.halfOfDay()
	case 'T':
		return r.read("%H:%i:%s")
	case 'r':
		return r.read("%h:%i:%s %p")
	}
	return false
}

// number takes at most width digits, whose value must lie within lo and hi.
func (r *dateReader) number(to *int, width, lo, hi int) bool {
	n, v := 0, 0
	for ; n < min(width, len(r.rest)) && isDigit(r.rest[n]); n++ {
		v = v*10 + int(r.rest[n]-'0')
	}
	*to, r.rest = v, r.rest[n:]
	return n > 0 && v >= lo && v <= hi
}

// readYear takes one or two digits as 1970 to 2069.
func (r *dateReader) readYear(width int) bool {
	before := len(r.rest)
	ok := r.number(&r.year, width, 0, 9999)
	if before-len(r.rest) <= 2 {
		r.year = 1970 + (r.year+30)%100
	}
	return ok
}

// fraction drops the digits beyond microseconds.
func (r *dateReader) fraction() bool {
	before := len(r.rest)
	for unit := 100_000; len(r.rest) > 0 && isDigit(r.rest[0]); unit /= 10 {
		r.micros, r.rest = r.micros+unit*int(r.rest[0]-'0'), r.rest[1:]
	}
	return len(r.rest) < before
}

func (r *dateReader) halfOfDay() bool {
	if r.word("pm") {
		r.hour = r.hour%12 + 12
		return true
	}
	if r.hour == 12 {
		r.hour = 0
	}
	return r.hour < 12 && r.word("am")
}

// word takes a word in any case.
func (r *dateReader) word(w string) bool {
	ok := len(r.rest) >= len(w) && bytes.EqualFold(r.rest[:len(w)], []byte(w))
	if ok {
		r.rest = r.rest[len(w):]
	}
	return ok
}

// name takes the name of one of lo to hi, or its first three letters.
func (r *dateReader) name(to *int, lo, hi int, name func(int) string) bool {
	for n := lo; n <= hi; n++ {
		if r.word(name(n)) || r.word(name(n)[:3]) {
			*to = n
			return true
		}
	}
	return false
}

// days counts from 1970-01-01 to the date. A week without a weekday stands for its first day.
func (r *dateReader) days() (int, bool) {
	newYear := int(value.DaysFromCivil(r.year, 1, 1))
	switch {
	case r.week >= 0:
		// The first week is that of the first Sunday, or that of the fourth of January.
		first, within := 0, newYear+6
		if r.mondayFirst {
			first, within = 1, newYear+3
		}
		const weekdayOfEpoch = int(time.Thursday)
		days := within - ((within+weekdayOfEpoch-first)%7+7)%7 + (r.week-1)*7
		if r.weekday >= 0 {
			days += (r.weekday - first + 7) % 7
		}
		return days, true
	case r.yearDay >= 0:
		return newYear + r.yearDay - 1, r.yearDay <= 365 || value.ValidDate(r.year, 2, 29)
	}
	return int(value.DaysFromCivil(r.year, r.month, r.day)), value.ValidDate(r.year, r.month, r.day)
}
