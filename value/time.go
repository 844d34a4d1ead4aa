package value

import "strconv"

// MaxTime is 838:59:59 in microseconds. A TIME lies between -MaxTime and MaxTime.
const MaxTime int64 = (838*3600 + 59*60 + 59) * microsPerSecond

// ParseTime reads a TIME(scale) as microseconds. It takes MySQL's spellings, with an
// optional minus sign and blanks around:
//
//	H:M  H:M:S  D H  D H:M  D H:M:S   where D counts days
//	S  MMSS  HMMSS                    digits alone are read from the right
//
// A fraction may follow the seconds, and rounds half away from zero. A text with a date and
// a time gives its time as written.
func ParseTime(b []byte, scale uint8) (int64, error) {
	c := cursor{b: trimBlanks(b)}
	neg := c.skip('-')
	var s stamp
	if !c.span(&s) || len(c.b) > 0 {
		var bad ErrorKind
		if s, bad = scanStamp(b); bad != 0 || len(trimBlanks(b)) <= len("2006-01-02") {
			return 0, NewConvError(Malformed, Type{Kind: Time, Scale: scale}, b)
		}
	}
	v := (int64(s.hour)*3600+int64(s.minute*60+s.second))*microsPerSecond + fractionMicros(s.frac, scale)
	if s.minute > 59 || s.second > 59 || v > MaxTime {
		return 0, NewConvError(OutOfRange, Type{Kind: Time, Scale: scale}, b)
	}
	if neg {
		return -v, nil
	}
	return v, nil
}

// span reads a time without a sign. Its hours may be far more than 23.
func (c *cursor) span(s *stamp) bool {
	n := digitRun(c.b)
	if n == 0 || n > 9 {
		return false
	}
	first := c.take(n)
	switch {
	case n <= 2 && c.skip(' '):
		if !c.short(&s.hour) {
			return false
		}
		if s.hour += 24 * first; !c.skip(':') {
			return true
		}
	case c.skip(':'):
		s.hour = first
	default:
		s.hour, s.minute, s.second = first/10000, first/100%100, first%100
		if len(c.b) > 0 && c.b[0] == '.' { // the comma of 1,200 begins no fraction
			c.fraction(s)
		}
		return true
	}
	if !c.short(&s.minute) {
		return false
	}
	if !c.skip(':') {
		return true
	}
	ok := c.short(&s.second)
	c.fraction(s)
	return ok
}

// AppendTime appends [-]HH:MM:SS, with three digits of hours if it needs them, and, unless
// scale is 0, a point and scale digits.
func AppendTime(dst []byte, micros int64, scale uint8) []byte {
	if micros < 0 {
		dst = append(dst, '-')
	}
	abs := uint64(max(micros, -micros))
	sec := abs / microsPerSecond
	if sec < 10*3600 {
		dst = append(dst, '0')
	}
	dst = strconv.AppendUint(dst, sec/3600, 10)
	dst = appendTwo(append(dst, ':'), int(sec/60%60))
	dst = appendTwo(append(dst, ':'), int(sec%60))
	return appendFraction(dst, abs%microsPerSecond, scale)
}
