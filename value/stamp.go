package value

import "time"

// stamp is a date text taken apart.
type stamp struct {
	year, month, day     int
	hour, minute, second int
	// frac is the digits of the fraction of a second; it aliases the text.
	frac []byte
	// If the text names a zone, it is zone, or else offset seconds east of UTC.
	zoned  bool
	zone   *time.Location
	offset int
}

// scanStamp reads the texts that DATE and DATETIME accept, blanks around:
//
//	date   YYYY-M-D  YY-M-D  YYYYMMDD  YYMMDD
//	time   H  H:M  H:M:S  HHMM  HHMMSS, and after seconds .f or ,f
//	both   date and time with a T, a colon or blanks between, or as one run of
//	       digits YYYYMMDDHHMMSS or YYMMDDHHMMSS
//	zone   after a time, blanks before: see scanZone
//
// Any punctuation or a space may stand for the dashes, for both colons of H:M:S, and before
// H:M:S. Months, days, hours, minutes and seconds have one or two digits. Two-digit years are
// 1970 to 2069. It returns 0 or why the text is refused.
func scanStamp(b []byte) (s stamp, bad ErrorKind) {
	c := cursor{b: trimBlanks(b)}
	withTime, ok := c.date(&s)
	if !ok || len(c.b) > 0 && !withTime && !c.timeOfDate(&s) {
		return s, Malformed
	}
	if len(c.b) > 0 {
		if s.zone, s.offset, s.zoned = scanZone(trimBlanks(c.b)); !s.zoned {
			return s, Malformed
		}
	}
	if !ValidDate(s.year, s.month, s.day) || s.hour > 23 || s.minute > 59 || s.second > 59 {
		return s, OutOfRange
	}
	return s, 0
}

// cursor is what is left of a text.
type cursor struct{ b []byte }

// take reads n digits that the caller has counted.
func (c *cursor) take(n int) int {
	v := 0
	for _, d := range c.b[:n] {
		v = v*10 + int(d-'0')
	}
	c.b = c.b[n:]
	return v
}

// short reads one or two digits.
func (c *cursor) short(v *int) bool {
	n := digitRun(c.b[:min(len(c.b), 3)])
	if n != 1 && n != 2 {
		return false
	}
	*v = c.take(n)
	return true
}

func (c *cursor) skip(want byte) bool {
	if len(c.b) == 0 || c.b[0] != want {
		return false
	}
	c.b = c.b[1:]
	return true
}

func isLetter(c byte) bool { return c|0x20-'a' < 26 }

// punctuation reads a space or a printable ASCII character that is no letter and no digit. It
// returns 0 if there is none.
func (c *cursor) punctuation() byte {
	if len(c.b) == 0 {
		return 0
	}
	p := c.b[0]
	if p < ' ' || p > '~' || p-'0' < 10 || isLetter(p) {
		return 0
	}
	c.b = c.b[1:]
	return p
}

// date reads the date, and the time too if all is one run of digits.
func (c *cursor) date(s *stamp) (withTime, ok bool) {
	n := digitRun(c.b[:min(len(c.b), 15)])
	switch n {
	case 2, 4:
		s.year = c.year(n)
		if !c.skip('-') {
			if p := c.punctuation(); p == 0 || n == 2 && !yearComesFirst(s.year%100, p) {
				return false, false
			}
		}
		return false, c.short(&s.month) && (c.skip('-') || c.punctuation() != 0) && c.short(&s.day)
	case 6, 8:
		s.year, s.month, s.day = c.year(n-4), c.take(2), c.take(2)
		return false, true
	case 12, 14:
		s.year, s.month, s.day = c.year(n-10), c.take(2), c.take(2)
		c.clock(s)
		c.fraction(s)
		return true, true
	}
	return false, false
}

// yearComesFirst reports whether two digits and the punctuation after them begin a date.
// Doris and MySQL always think so, but 10:11:12 is a time, and most who write 09.03.24 mean
// the ninth of March.
func yearComesFirst(digits int, punctuation byte) bool {
	switch punctuation {
	case ':':
		return false
	case '.', ' ':
		return digits == 0 || digits > 31
	}
	return true
}

func (c *cursor) year(n int) int {
	y := c.take(n)
	if n == 2 {
		if y < 70 {
			return 2000 + y
		}
		return 1900 + y
	}
	return y
}

// timeOfDate reads the time that follows a date, and what stands between them.
func (c *cursor) timeOfDate(s *stamp) bool {
	switch {
	case isBlank(c.b[0]):
		c.b = trimBlanks(c.b)
		return c.time(s)
	case c.skip('T'), c.skip('t'), c.skip(':'):
		return c.time(s)
	}
	// Only a whole time, since 2024-03-09-05:00 is a date with a zone.
	return c.punctuation() != 0 && c.short(&s.hour) && c.minuteAndSecond(s)
}

// clock reads HHMMSS, whose digits are counted.
func (c *cursor) clock(s *stamp) { s.hour, s.minute, s.second = c.take(2), c.take(2), c.take(2) }

func (c *cursor) time(s *stamp) bool {
	switch digitRun(c.b[:min(len(c.b), 7)]) {
	case 6:
		c.clock(s)
		c.fraction(s)
		return true
	case 4:
		s.hour, s.minute = c.take(2), c.take(2)
		return true
	}
	return c.short(&s.hour) && (c.minuteAndSecond(s) || !c.skip(':') || c.short(&s.minute))
}

// minuteAndSecond reads all that follows the hour of H:M:S.f, or nothing.
func (c *cursor) minuteAndSecond(s *stamp) bool {
	start := c.b
	var minute, second int
	if p := c.punctuation(); p != 0 && c.short(&minute) {
		// A single sign begins a zone, as in 14+05:30 and 14:05-03.
		q := c.punctuation()
		if (q == p || q != 0 && !isSign(p) && !isSign(q)) && c.short(&second) {
			s.minute, s.second = minute, second
			c.fraction(s)
			return true
		}
	}
	c.b = start
	return false
}

func isSign(c byte) bool { return c == '+' || c == '-' }

// fraction reads a point and any digits, or a comma and at least one, as ISO 8601 and log4j
// have it.
func (c *cursor) fraction(s *stamp) {
	if c.skip('.') || len(c.b) > 1 && c.b[1]-'0' < 10 && c.skip(',') {
		n := digitRun(c.b)
		s.frac, c.b = c.b[:n], c.b[n:]
	}
}

// seconds is the stamp without fraction in seconds since 1970-01-01 00:00:00,
// moved to loc's wall clock (nil: UTC) if the text named a zone.
func (s *stamp) seconds(loc *time.Location) int64 {
	sec := int64(DaysFromCivil(s.year, s.month, s.day))*86400 +
		int64(s.hour*3600+s.minute*60+s.second)
	if !s.zoned {
		return sec
	}
	sec -= int64(s.offset)
	if s.zone != nil && s.zone != time.UTC {
		sec = instantOf(sec, s.zone)
	}
	if loc != nil {
		sec += offsetAt(loc, sec)
	}
	return sec
}
