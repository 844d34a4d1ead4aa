package sniff

import (
	"math/bits"
	"regexp"
	"slices"
	"strings"
)

// field is a column of a CSV, or a key of JSON objects.
type field struct {
	// name is the file's for it, and column the load's; "" if it is left out.
	name, column string
	kind         kind
	evidence
	// respell is nil if the server reads the values as they are.
	respell *spelling
	choice  string
	// past says that years of two digits are read as 1930 to 2029.
	past bool
	// blanks says that a word such as NA is sent as an empty field. With keepsNaN, NaN is a value.
	blanks, keepsNaN bool
	// row is the last object of JSON that had it, and spelling its key there.
	row      int
	spelling string
	// firstCode is its first string there with a leading zero.
	firstCode witness
}

// noteCode keeps the first of some texts that are digits with a leading zero, such as the postcode 01067.
func noteCode(first *witness, line int, text string) {
	if first.line == 0 && isCode(text) {
		first.note(line, text)
	}
}

func isCode(text string) bool { return len(text) > 1 && text[0] == '0' && isDigits(text) }

// warnOfCode tells of a code in a numeric column. The server does not, since it is the same number.
func (n *notes) warnOfCode(x *field, code witness) {
	if code.line != 0 && (x.kind == integer || x.kind == fraction) {
		n.warn("column %s is numeric, so %s loses its leading zeros: if it is a code, make the column a STRING", x.column, code)
	}
}

// evidence is what a field's values have shown.
type evidence struct {
	// values counts those that are not NULL.
	values int
	// nullWord says that NULL was written in a way that the server does not know.
	nullWord     bool
	number, date ballot
	// pointed counts the ambiguous numbers that have a point.
	pointed int
	// currency is the first currency sign seen. An amount with another one does not count as a number.
	currency rune
	// serials counts what may be a spreadsheet's count of days; serial is the first.
	serials int
	serial  witness
	// shortYear is the date with the latest year of two digits, under each order. decades has a bit for those of all such years.
	shortYear [maxChoices]witness
	year      [maxChoices]string
	decades   [maxChoices]uint16
	// odd is the first text with each of the oddities.
	odd [maxOddities]witness
	shape
	merges
}

// escapes matches a text whose backslashes may all be escapes of PostgreSQL or MySQL.
var escapes = regexp.MustCompile(`^[^\\]*(\\[\\tnr][^\\]*)+$`)

const maxOddities = 4

// oddities are what a text keeps, though its writer may have meant something else by it.
var oddities = [maxOddities]struct {
	what string
	in   func(v item) bool
}{
	{"texts with spaces around them or no-break spaces", func(v item) bool {
		return strings.Trim(v.text, " ") != v.text || strings.Contains(v.text, "\u00a0")
	}},
	{"words that may stand for NULL (which is \\N here)", func(v item) bool {
		return !v.quoted && !v.enclosed && (v.text == "NA" || v.text == "NULL")
	}},
	{"backslashes that may be escapes (LOAD DATA reads those)", func(v item) bool {
		return !v.quoted && !v.enclosed && strings.Contains(v.text, `\`) && escapes.MatchString(v.text)
	}},
	{"a spreadsheet's formulas", func(v item) bool { return strings.HasPrefix(v.text, `="`) }},
}

func (x *field) see(line int, v item) {
	if x.kind == anyText && !v.json {
		for i := range oddities {
			if x.odd[i].line == 0 && oddities[i].in(v) {
				x.odd[i].note(line, v.text)
			}
		}
	}
	if x.kind == anyText || x.kind == boolean || v.null {
		return
	}
	if !v.json && isNull(v.text) {
		x.nullWord = x.nullWord || v.text != "" && !strings.EqualFold(v.text, "null")
		return
	}
	if x.kind == undecided && !v.json && strings.Trim(v.text, "0123456789.,+-eE ") != "" {
		if word := strings.TrimLeft(v.text, "+-"); !v.quoted && (strings.EqualFold(word, "inf") || strings.EqualFold(word, "infinity")) {
			x.infinite = true
			return
		}
		x.strays++
		x.stray.note(line, v.text)
	}
	x.values++
	var number, date [maxChoices]string
	switch {
	case v.json:
	case x.kind == integer && isDigits(v.text):
	case x.kind == moment:
		x.seeDate(line, v.text)
		if days, _, _ := strings.Cut(strings.Replace(v.text, ",", ".", 1), "."); len(days) == 5 && isDigits(days) {
			x.serials++
			x.serial.note(line, v.text)
		}
	case x.kind != undecided:
		x.seeNumber(line, v.text)
	default:
		// Once a value is neither, the field is a text, whatever follows.
		if x.number.values == x.values-1 && !v.quoted && mayBeAmount(v.text) {
			if number = x.seeNumber(line, v.text); x.number.values == x.values {
				x.weigh(line, v.text, number)
			}
		}
		if x.date.values == x.values-1 && mayBeDate(v.text) {
			date = x.seeDate(line, v.text)
		}
	}
	if x.kind == undecided {
		x.shape.add(v, number, date)
		x.compare(line, v, number, date)
	}
}

func (x *field) seeDate(line int, text string) [maxChoices]string {
	readings, _ := x.date.cast(dates, line, text)
	for i, d := range readings {
		if d == "" || strings.Contains(text, d[:4]) {
			continue
		}
		if x.decades[i] |= 1 << (d[2] - '0'); d[:4] > x.year[i] {
			x.shortYear[i], x.year[i] = witness{line, strings.Clone(text)}, d[:4]
		}
	}
	return readings
}

func (x *field) seeNumber(line int, text string) (readings [maxChoices]string) {
	_, sign := cutCurrency(text)
	if x.currency == 0 {
		x.currency = sign
	}
	if sign != 0 && sign != x.currency {
		return readings
	}
	before := x.number.ambiguous
	readings, _ = x.number.cast(numbers, line, text)
	if x.number.ambiguous > before && strings.Contains(text, ".") {
		x.pointed++
	}
	return readings
}

// ballot is the field's on a spelling, nil if its values are not of that kind.
func (x *field) ballot(s *spelling) *ballot {
	switch {
	case s == numbers && (x.kind == integer || x.kind == fraction):
		return &x.number
	case s == dates && x.kind == moment:
		return &x.date
	}
	return nil
}

// chosen is the place of the choice by which the values are read.
func (x *field) chosen(s *spelling) int {
	if i := slices.Index(s.choices, x.choice); i >= 0 {
		return i
	}
	return bits.TrailingZeros(x.ballot(s).possible(s)) % maxChoices
}

// doubtful reports whether some value is not spelled as in SQL, so that all have to be seen.
func (x *field) doubtful() bool {
	return x.number.refuted[0] > 0 || x.number.changed[0] || x.kind == integer && x.pointed > 0 || x.date.changed != [maxChoices]bool{}
}

// rewritten reports whether some values may be sent in another spelling.
func (x *field) rewritten() bool { return x.respell != nil || x.blanks }

// spelled is a value as it is sent. One that cannot be read stays, for the server to tell of.
func (x *field) spelled(text string) string {
	if x.blanks && isNull(text) && !(x.keepsNaN && strings.EqualFold(text, "nan")) {
		return ""
	}
	if x.respell == nil {
		return text
	}
	if _, sign := cutCurrency(text); sign != 0 && x.currency != 0 && sign != x.currency {
		return text
	}
	if out, ok := x.respell.read(text, x.choice); ok {
		if x.past && out >= "2030" && !strings.Contains(text, out[:4]) {
			return "19" + out[2:]
		}
		return out
	}
	return text
}
