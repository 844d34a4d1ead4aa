package block

import (
	"bytes"
	"math"

	"dorisgo/value"
)

// Doubtful reports whether the column may read a text as something else than its writer meant:
// an integer loses the fraction of 1.200, and a date takes 03/09/24 for one of 2003.
func (c *Column) Doubtful(text []byte) bool {
	switch k := c.typ.Kind; {
	case k >= value.TinyInt && k <= value.LargeInt:
		return hasFraction(text)
	case k == value.Date, k == value.DateTime:
		return MayBeginWithDay(text)
	}
	return false
}

func hasFraction(number []byte) bool {
	if bytes.IndexByte(number, '.') < 0 {
		return false
	}
	v, _ := value.ParseFloat(number, value.Double) // 0 if it is not a number
	return v != math.Trunc(v)
}

// MayBeginWithDay reports whether the first number of a date could be its day or its month.
func MayBeginWithDay(date []byte) bool {
	for len(date) > 0 && date[0] == ' ' {
		date = date[1:]
	}
	return len(date) > 2 && (date[2] == '/' || date[2] == '-') && string(date[:2]) > "00" && string(date[:2]) <= "31"
}
