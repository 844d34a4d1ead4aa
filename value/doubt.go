package value

import (
	"bytes"
	"math"
	"strconv"
	"time"
)

// Doubt is a way in which a stored value may differ from what its writer meant. Zero is none.
type Doubt uint8

const (
	// ShortYear is a date such as 03/09/24, which is read as one of 2003.
	ShortYear Doubt = iota + 1
	// Fraction is what an integer loses of 1.200.
	Fraction
	// Rounded is any other loss of digits, or of the date or the time of a DATETIME.
	Rounded
)

// Misreading is a doubt with the text and the type that it is about. In a nested value they are a member's.
type Misreading struct {
	Doubt Doubt
	Text  []byte
	Type  *Type
}

// DoubtOf judges a text that a scalar type has accepted. Zeros at the end of a fraction are no loss, and
// neither is the error of a binary fraction that gives back the written digits. noRounding skips the search for Rounded.
func DoubtOf(t *Type, b []byte, loc *time.Location, noRounding bool) Doubt {
	switch k := t.Kind; {
	case k >= TinyInt && k <= LargeInt:
		if digitRun(b) == len(b) {
			break
		}
		if n, ok := scanNumber(b); ok && n.lastDigit() < 0 {
			return Fraction
		}
	case (k == Date || k == DateTime) && MayBeginWithDay(b):
		return ShortYear
	case !noRounding && rounds(t, b, loc):
		return Rounded
	}
	return 0
}

// MayBeginWithDay reports whether the first number of a date could be its day or its month.
func MayBeginWithDay(date []byte) bool {
	for len(date) > 0 && date[0] == ' ' {
		date = date[1:]
	}
	return len(date) > 2 && (date[2] == '/' || date[2] == '-') && string(date[:2]) > "00" && string(date[:2]) <= "31"
}

func rounds(t *Type, b []byte, loc *time.Location) bool {
	switch t.Kind {
	case Boolean:
		if len(b) == 0 || len(b) == 1 && b[0] <= '1' || isLetter(b[0]) {
			return false
		}
		n, ok := scanNumber(b)
		whole, _, fits := n.scaled(0)
		return ok && (n.lastDigit() < 0 || !fits || whole.hi > 0 || whole.lo > 1 || n.neg && whole.lo == 1)
	case Decimal:
		n, _ := scanNumber(b)
		return n.lastDigit() < -int(t.Scale)
	case Float, Double:
		return roundsFloat(b, t.Kind)
	case Date:
		// Midnight in another zone is how many programs write a day. It is kept if the day stays.
		s, _ := scanStamp(b)
		local, day := int(s.seconds(loc)), int(DaysFromCivil(s.year, s.month, s.day))
		return hasDigitsAfter(s.frac, 0) || local%86400 != 0 && (s.hour+s.minute+s.second > 0 || floorDiv(local, 86400) != day)
	case DateTime:
		if len(b) >= len(time.DateTime) && b[4] == '-' && b[13] == ':' && b[16] == ':' && b[18]-'0' < 10 && (b[10] == 'T' || b[10] == ' ') {
			// In the usual spelling, a digit that is lost has its place.
			at := len(time.DateTime) + 1 + int(t.Scale)
			if len(b) <= at || b[at]-'0' > 9 || b[19] != '.' && b[19] != ',' {
				return false
			}
		}
		s, _ := scanStamp(b)
		return hasDigitsAfter(s.frac, t.Scale)
	case Time:
		var s stamp
		c := cursor{b: bytes.TrimPrefix(trimBlanks(b), []byte("-"))}
		return !c.span(&s) || len(c.b) > 0 || hasDigitsAfter(s.frac, t.Scale) // what is no span has a date
	}
	return false
}

func hasDigitsAfter(fraction []byte, scale uint8) bool {
	return len(withoutZeros(fraction)) > int(scale)
}

func withoutZeros(digits []byte) []byte {
	for len(digits) > 0 && digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
	}
	return digits
}

// lastDigit is the power of ten of the last digit that is not 0, and 0 for zero.
func (n *number) lastDigit() int {
	if fp := withoutZeros(n.fp); len(fp) > 0 {
		return n.exp - len(fp)
	}
	if ip := withoutZeros(n.ip); len(ip) > 0 {
		return n.exp + len(n.ip) - len(ip)
	}
	return 0
}

// significant appends the digits from the first to the last that is not 0.
func (n *number) significant(dst []byte) []byte {
	return withoutZeros(bytes.TrimLeft(append(append(dst, n.ip...), n.fp...), "0"))
}

// roundsFloat reports whether the stored value has other digits than its text, both when it is printed with the
// fewest that identify it and when it is printed with as many as the text has.
func roundsFloat(b []byte, k Kind) bool {
	if _, ok := ShortFloat(b, 0, len(b), k); ok {
		return false
	}
	bits, safeDigits, safePower := 64, 15, 290
	if k == Float {
		bits, safeDigits, safePower = 32, 6, 30
	}
	var written, printed, stored [40]byte
	n, ok := scanNumber(b)
	digits, last := n.significant(written[:0]), n.lastDigit()
	if !ok || len(digits) <= safeDigits && max(last, -last) <= safePower { // nan and inf are not numbers here
		return false
	}
	v, _ := ParseFloat(b, k)
	if v == 0 || math.IsInf(v, 0) {
		return true
	}
	for _, precision := range [...]int{-1, len(digits) - 1} {
		m, _ := scanNumber(strconv.AppendFloat(printed[:0], v, 'e', precision, bits))
		if m.lastDigit() == last && bytes.Equal(m.significant(stored[:0]), digits) {
			return false
		}
	}
	return true
}

// Explain says what became of the value, and how to avoid that.
func (m Misreading) Explain() (what, advice string) {
	switch m.Doubt {
	case ShortYear:
		return "had the first two digits read as the year", "Write the year with four digits, or compute the column with str_to_date"
	case Fraction:
		return "lost the digits behind the point", "Write whole numbers without thousands separators, or make the column a DECIMAL"
	}
	switch k := m.Type.Kind; {
	case k == Boolean:
		return "became true", "Write 0 or 1, or give the column a numeric type"
	case k <= LargeInt:
		return "lost the digits behind the point", "To keep them, make the column a DECIMAL"
	case k == Date:
		return "lost its time of day", "To keep that, make the column a DATETIME"
	case k == Float:
		return "was rounded to a FLOAT", "To keep all digits, make the column a DOUBLE or a DECIMAL"
	case k == Double:
		return "was rounded to a DOUBLE", "To keep all digits, make the column a DECIMAL or a STRING"
	case k == Time && len(m.Text) > len(time.DateOnly) && !bytes.Contains(m.Text[:6], []byte(":")):
		return "was cut to a time", "To keep all of it, make the column a DATETIME(6)"
	case k != Decimal && m.Type.Scale == MaxDateTimeScale:
		return "was rounded to microseconds", "To keep all digits, make the column a STRING"
	}
	return "was rounded to " + m.Type.String(), "To keep all digits, give the column's type more of them after the point"
}
