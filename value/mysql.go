package value

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SpatialTypes are MySQL's, whose values are stored as the text of their bytes.
var SpatialTypes = []string{
	"geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection", "geomcollection",
}

// ZeroInstant stands for MySQL's zero TIMESTAMP, whose Unix time it has. Year 0 would be out of range in some zones.
const ZeroInstant = "1970-01-01 00:00:00+00:00"

// ExistingDate is the stand-in for a date of MySQL that no calendar has, and false for any other text or
// type. A month or day 00 becomes 01, and February 30 the last of its month. A date of nothing but
// zeros is nil, for NULL, if that is allowed.
func ExistingDate(b []byte, t Type, nullable bool) ([]byte, bool) {
	if t.Kind != Date && t.Kind != DateTime || len(b) < len("0000-00-00") || b[4] != '-' || b[7] != '-' {
		return nil, false
	}
	switch zero := len(bytes.Trim(b, "0-:. ")) == 0; {
	case zero && nullable:
		return nil, true
	case zero && t.IsInstant():
		return []byte(ZeroInstant), true
	}
	out := slices.Clone(b)
	for _, at := range []int{5, 8} {
		if string(out[at:at+2]) == "00" {
			out[at+1] = '1'
		}
	}
	if month, err := time.Parse("2006-01", string(out[:7])); err == nil {
		if last := month.AddDate(0, 1, -1).Format("02"); last < string(out[8:10]) && string(out[8:10]) <= "31" {
			copy(out[8:], last)
		}
	}
	return out, !bytes.Equal(out, b)
}

// HasOwnRule reports whether AsDeclared has a rule for a column whose type t stands in for one of MySQL's.
func HasOwnRule(t Type, declared string) bool {
	switch t.Kind {
	case SmallInt:
		return strings.HasPrefix(declared, "year")
	case Decimal:
		_, scale, _ := strings.Cut(declared, ",")
		return t.Precision == MaxDecimalPrecision && scale != "" && !strings.HasPrefix(scale, strconv.Itoa(int(t.Scale))+")")
	}
	return false
}

// AsDeclared is a text as such a column is to get it. A YEAR of one or two digits gets its century, except for 0, which is how the
// zero year is written. A DECIMAL that keeps fewer digits than were declared refuses to round, unless lossy is set.
func AsDeclared(text []byte, t Type, declared string, lossy bool) ([]byte, error) {
	if declared == "" || !HasOwnRule(t, declared) {
		return text, nil
	}
	if t.Kind == SmallInt {
		n, err := ParseInteger(text, SmallInt) // it may be spelled 2.0
		year, short := FullYear(strconv.FormatInt(n, 10), string(text) == "00")
		if err == nil && short && (lossy || CheckLoss(text, SmallInt) == nil) {
			return strconv.AppendInt(nil, int64(year), 10), nil
		}
		return text, nil
	}
	n, ok := ScanNumber(text)
	n.Exponent += int(t.Scale)
	if ok && !lossy && n.hasFraction() {
		err := NewConvError(Malformed, t, text)
		err.Reason = fmt.Sprintf("a %s keeps only %d digits after the point here; round the value, or declare the column with at most %d digits", declared, t.Scale, MaxDecimalPrecision)
		return nil, err
	}
	return text, nil
}

// FullYear adds the century to a YEAR of one or two digits. As in MySQL, 0 means 2000 only in quotes.
func FullYear(text string, quoted bool) (year int, ok bool) {
	n, err := strconv.Atoi(text)
	if n < 70 {
		year = 100
	}
	return year + 1900 + n, err == nil && n < 100 && (n > 0 || n == 0 && quoted && len(text) <= 2)
}
