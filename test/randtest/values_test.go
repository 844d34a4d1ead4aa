package randtest

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// sentValue is what a client sends: a text, or a number in SQL's spelling.
type sentValue struct {
	text   string
	number bool
	// loaded says that it is a field of a load, where a blank means NULL unless the column is a string.
	loaded bool
}

func (v sentValue) isFloat() bool { return v.number && strings.Contains(v.text, "e") }

func (v sentValue) literal() string {
	if v.number {
		return v.text
	}
	return quoted(v.text)
}

// storedType is a column's type here and, if that differs, in MariaDB, with a source of values near its limits.
type storedType struct {
	name, maria string
	draw        func(dice) sentValue
}

func (c storedType) is(prefixes ...string) bool {
	for _, p := range prefixes {
		if strings.HasPrefix(c.name, p) {
			return true
		}
	}
	return false
}

var storedTypes = []storedType{
	{"BOOLEAN", "", either(numbersNear("1"), texts("true|off|yes|maybe|0|1"))},
	{"TINYINT", "", numbersNear("127")},
	{"SMALLINT", "", numbersNear("32767")},
	{"INT", "", numbersNear("2147483647")},
	{"BIGINT", "", numbersNear("9223372036854775807")},
	{"LARGEINT", "DECIMAL(39,0)", numbersNear("170141183460469231731687303715884105727")},
	{"INT UNSIGNED", "", numbersNear("4294967295")},
	{"BIGINT UNSIGNED", "", numbersNear("18446744073709551615")},
	{"DECIMAL(5,2)", "", numbersNear("999")},
	{"DECIMAL(30,10)", "", numbersNear("99999999999999999999")},
	{"FLOAT", "", either(numbersNear("16777216"), floats)},
	{"DOUBLE", "", either(numbersNear("9007199254740992"), floats)},
	{"YEAR", "", either(numbersNear("69"), numbersNear("2024"))},
	{"DATE", "", moments},
	{"DATETIME", "", moments},
	{"DATETIME(3)", "", moments},
	{"TIME(1)", "", spans},
	{"CHAR(4)", "", either(words, numbersNear("9999"))},
	{"VARCHAR(8)", "", either(words, numbersNear("9999"))},
	{"ENUM('low','high','7')", "", either(texts("low|high|7|2|HIGH|none"), numbersNear("3"))},
	{"JSON", "VARCHAR(99) CHECK (json_valid(v))", texts(`{"a":1.50}|[1,"é"]|12345678901234567890123|{"a":1|[1,]|null`)},
}

func either(a, b func(dice) sentValue) func(dice) sentValue {
	return func(d dice) sentValue { return pick(d, a, b)(d) }
}

func texts(list string) func(dice) sentValue {
	return func(d dice) sentValue { return sentValue{text: pick(d, strings.Split(list, "|")...)} }
}

// numbersNear draws numbers around 0 and around a limit, and texts that look like numbers.
func numbersNear(limit string) func(dice) sentValue {
	return func(d dice) sentValue {
		if d.chance(15) {
			return texts("1.200|1,234|12 kg|0x10| 7 |+7|007|1e2|15e-1|1_000|--1|.5|5.||abc|inf")(d)
		}
		n := big.NewInt(int64(d.IntN(4)))
		if d.chance(50) {
			base, _ := new(big.Int).SetString(limit, 10)
			n.Add(base, big.NewInt(int64(d.IntN(4)-2)))
		}
		fraction := pick(d, "", "", ".0", ".5", ".49", ".995", fmt.Sprintf(".%d", d.Int64N(1e12)))
		v := sentValue{text: pick(d, "", "", "-") + n.Abs(n).String() + fraction, number: d.chance(70)}
		if v.number && d.chance(25) {
			f, _ := strconv.ParseFloat(v.text, 64)
			v.text = strconv.FormatFloat(f, 'e', -1, 64)
		}
		return v
	}
}

func floats(d dice) sentValue {
	return sentValue{text: fmt.Sprintf("%s%d.%de%d", pick(d, "", "-"), 1+d.IntN(9), d.IntN(1000), pick(d, -50, -5, 0, 20, 37, 38, 39, 307, 308, 309)), number: d.chance(60)}
}

func secondsFraction(d dice) string { return pick(d, "", "", ".0", ".5", ".123", ".9996", ".1234567") }

func moments(d dice) sentValue {
	year, month, day := pick(d, 1, 1970, 2023, 2024, 9999), pick(d, 1, 2, 2, 12, 12, 0, 13), pick(d, 1, 1, 28, 29, 31, 0)
	hour, second := pick(d, 0, 12, 23, 23, 24), pick(d, 0, 30, 59, 59, 60)
	switch d.IntN(6) {
	case 0:
		return sentValue{text: fmt.Sprintf("%d%02d%02d", max(year, 1970), month, day), number: d.chance(50)}
	case 1:
		return sentValue{text: fmt.Sprintf("%d%02d%02d%02d59%02d%s", max(year, 1970), month, day, hour, second, secondsFraction(d)), number: d.chance(50)}
	case 2:
		return sentValue{text: fmt.Sprintf("%04d%s%d%[2]s%[4]d", year, pick(d, "-", "/", "."), month, day)}
	case 3:
		return texts("0000-00-00|24-03-09|5/17/1990|2024-03-09 x|2024-03|yesterday|1709993100|")(d)
	}
	return sentValue{text: fmt.Sprintf("%04d-%02d-%02d%s%02d:59:%02d%s", year, month, day, pick(d, " ", "T"), hour, second, secondsFraction(d))}
}

func spans(d dice) sentValue {
	sign, hours, seconds := pick(d, "", "-"), pick(d, 0, 12, 100, 838, 839), pick(d, 0, 30, 59, 60)
	switch d.IntN(4) {
	case 0:
		return sentValue{text: fmt.Sprintf("%s%d59%02d%s", sign, max(hours, 1), seconds, secondsFraction(d)), number: d.chance(50)}
	case 1:
		return texts("12:30|1 10:11:12|2024-03-09 10:11:12|noon|12:30 pm|")(d)
	}
	return sentValue{text: fmt.Sprintf("%s%d:59:%02d%s", sign, hours, seconds, secondsFraction(d))}
}

func words(d dice) (v sentValue) {
	for range d.IntN(6) {
		v.text += pick(d, "a", "bc", " ", "é", "线", "😀", "'", `"`, "0")
	}
	return v
}

// refused stands for the value of a row that is not there.
const refused = "(refused)"

// dorisDifference is a way to store a value otherwise than MariaDB does, by which nothing is lost.
type dorisDifference struct {
	name    string
	applies func(c storedType, v sentValue, got string) bool
}

var dorisDifferences = []dorisDifference{
	{"a string or a field of a load is stored as it was sent, with its blanks and beyond an ENUM's list", func(c storedType, v sentValue, got string) bool {
		return c.is("CHAR", "VARCHAR", "ENUM") && (!v.number || v.loaded) && got == v.text
	}},
	{"a number in a string has another spelling", func(c storedType, v sentValue, got string) bool {
		return c.is("CHAR", "VARCHAR") && v.number && near(got, v.text, "0")
	}},
	{"an unsigned type and a YEAR take more than their range", func(c storedType, v sentValue, got string) bool {
		return (strings.HasSuffix(c.name, "UNSIGNED") || c.is("YEAR")) && near(got, v.text, "1/2") && (v.text[0] == '-' || len(got) > 2)
	}},
	{"a YEAR of 0 is not 2000", func(c storedType, v sentValue, got string) bool {
		return c.is("YEAR") && near(got, v.text, "1/2") && got == "0"
	}},
	{"a YEAR rounds a DOUBLE, as it does other numbers", func(c storedType, v sentValue, got string) bool {
		return c.is("YEAR") && v.isFloat() && slices.ContainsFunc([]int{1900, 2000}, func(century int) bool {
			year, _ := strconv.Atoi(got)
			return year-century < 100 && near(strconv.Itoa(year-century), v.text, "1/2")
		})
	}},
	{"an integer gets the digits that a DOUBLE was written with, or the other neighbour of its half", func(c storedType, v sentValue, got string) bool {
		return c.is("BIGINT", "LARGEINT") && v.isFloat() && near(got, v.text, "1/2")
	}},
	{"a float may be infinite if it says so", func(c storedType, v sentValue, got string) bool {
		return c.is("FLOAT", "DOUBLE") && v.text == "inf" && got == "+Inf"
	}},
	{"a BOOLEAN takes words", func(c storedType, v sentValue, got string) bool {
		return c.is("BOOLEAN") && got == map[string]string{"true": "1", "yes": "1", "off": "0"}[v.text]
	}},
}

// near reports whether two numbers are at most so far apart.
func near(a, b, distance string) bool {
	x, okA := new(big.Rat).SetString(strings.TrimSpace(a))
	y, okB := new(big.Rat).SetString(strings.TrimSpace(b))
	most, _ := new(big.Rat).SetString(distance)
	return okA && okB && x.Abs(x.Sub(x, y)).Cmp(most) <= 0
}
