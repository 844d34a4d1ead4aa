package sniff

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// shape is what the values of a field ask of its type.
type shape struct {
	// booleans, nested and plainNumbers count values: true and false, JSON's objects and
	// arrays, and its numbers.
	booleans, nested, plainNumbers int
	// digits and scale are the most before and after the decimal mark, under each choice of it.
	digits, scale [maxChoices]int
	exponent      bool
	// infinite says that there is a value such as inf, which is not counted.
	infinite bool
	// strays counts the values that do not look like numbers; stray is the first.
	strays int
	stray  witness
	// inexact says that a DOUBLE would change some number.
	inexact [maxChoices]bool
	// code is the first number that may as well be a code, such as 12- or 1E5; amount says that
	// another shows the field to have amounts.
	code   witness
	amount bool
	// list is the first that is a number only with a decimal comma, and may as well be a list or
	// a code, such as 1,2. comma says that another proves the mark, and cents counts those
	// with two digits after it.
	list  witness
	comma bool
	cents int
	// clock says that a date has a time, zoned that a time names its zone, and seconds is the most digits of their fractions.
	clock, zoned bool
	seconds      int
	// noDate says that the server cannot read some value that begins as a date does.
	noDate bool
}

// add notes a value, and what each choice makes of it as a number and as a date.
func (s *shape) add(v item, number, date [maxChoices]string) {
	switch text := strings.TrimSpace(v.text); {
	case strings.EqualFold(text, "true"), strings.EqualFold(text, "false"):
		s.booleans++
	case v.json && strings.ContainsAny(text[:1], "[{"):
		s.nested++
	case v.json:
		s.plainNumbers++
		number = [maxChoices]string{text, text}
	}
	for i, n := range number {
		whole, part, _ := strings.Cut(strings.TrimPrefix(n, "-"), ".")
		s.digits[i], s.scale[i] = max(s.digits[i], len(whole)), max(s.scale[i], len(part))
		exponent := strings.ContainsAny(n, "eE")
		s.exponent = s.exponent || exponent
		s.inexact[i] = s.inexact[i] || (exponent || len(n) > doubleDigits) && !isDouble(n)
	}
	if d := slices.Max(date[:]); d != "" {
		_, err := value.ParseDateTime([]byte(d), value.MaxDateTimeScale, time.UTC)
		s.noDate, s.clock = s.noDate || err != nil, s.clock || len(d) > len(time.DateOnly)
		s.zoned = s.zoned || value.NamesZone([]byte(d))
		if i := strings.IndexAny(d, ".,"); i >= 0 {
			s.seconds = max(s.seconds, len(d[i+1:])-len(strings.TrimLeft(d[i+1:], "0123456789")))
		}
	}
}

// signs are what may stand around the digits of a number.
const signs = "+-−–() "

// weigh notes whether a number is spelled as only amounts are, or as codes are too.
func (s *shape) weigh(line int, text string, readings [maxChoices]string) {
	text = strings.TrimSpace(text)
	if isDigits(text) {
		return
	}
	bare, currency := cutCurrency(text)
	core := strings.Trim(bare, signs)
	mantissa, exponent, _ := strings.Cut(strings.ToLower(core), "e")
	mark := strings.LastIndexAny(mantissa, ".,")
	whole, part := mantissa[:max(mark, 0)], mantissa[mark+1:]
	plus := text[0] == '+'
	// +49.301234 is a telephone number.
	s.amount = s.amount || currency != 0 || mark >= 0 && part != "" && (!plus || len(part) <= 4) || exponent != "" && !isDigits(exponent)
	if plus || !strings.HasSuffix(bare, core) || part == "" || isDigits(exponent) {
		s.code.note(line, text)
	}
	if readings[0] != "" || mark < 0 {
		return
	}
	if mantissa[mark] == ',' && (text != mantissa || !isDigits(whole) || whole == "0" || strings.HasPrefix(part, "0")) || currency != 0 {
		s.comma = true
	} else if s.list.note(line, text); len(part) == 2 {
		s.cents++
	}
}

// mayBeAmount tells numbers from codes that look like them, and would lose something as
// numbers: 007, 555 123 456, 192.168.100.200.
func mayBeAmount(text string) bool {
	bare, _ := cutCurrency(strings.TrimSpace(text))
	core := strings.Trim(bare, signs)
	return (len(core) < 2 || core[0] != '0' || !isDigits(core[1:2])) &&
		(strings.Contains(text, ",") || !strings.Contains(bare, " ") && strings.Count(text, ".") != 3)
}

// mayBeDate tells dates from versions and codes: 1.2.10, 10-11-12, 2024-01-31-07.
func mayBeDate(text string) bool {
	if n := len(time.DateOnly); isISO(text) && len(text) > n {
		return text[n] == ' ' || text[n] == 'T'
	}
	return len(text) > len("10.11.12") || strings.Contains(text, "/")
}

// decide gives a field the kind that all of its values have.
func (p *plan) decide(x *field, o *Options) {
	n := x.values
	// readable reports whether one choice reads all values: the one that is given, if any is.
	readable := func(b *ballot, s *spelling, given string) bool {
		return b.values == n && b.possible(s) != 0 && (given == "" || b.refuted[slices.Index(s.choices, given)] == 0)
	}
	x.kind = anyText
	switch numeric := readable(&x.number, numbers, o.Decimal); {
	case n == 0:
	case x.infinite && !numeric && x.plainNumbers < n:
	case x.booleans == n:
		x.kind = boolean
	case numeric && x.code.line != 0 && !x.amount:
		p.warn("column %s is made a STRING, since %s may be a code. If it is a number, make the table by the statement of --dry-run with another type", x.column, x.code)
	case numeric && x.list.line != 0 && !x.comma && x.cents < n && !p.commaLand && o.Decimal == "":
		p.warn("column %s is made a STRING, since %s may be a list or a code. If it is a number, give --decimal ,", x.column, x.list)
	case numeric, x.plainNumbers == n:
		x.kind = fraction
	case !x.noDate && readable(&x.date, dates, o.DateOrder):
		x.kind = moment
	case x.stray.line != 0 && x.strays*10 <= n:
		p.warn("column %s is made a STRING, since %s is no number (%d of %d values), so it sorts as text", x.column, x.stray, x.strays, n)
	}
}

// Digits that the types hold. A fraction of more than exactScale is a measurement or the
// result of a division.
const (
	bigintDigits = 18
	doubleDigits = 15
	exactScale   = 9
)

// typeName is the type for a field whose kind and spelling are resolved.
func (x *field) typeName() string {
	mark := max(0, slices.Index(numbers.choices, x.choice))
	switch digits, scale := x.digits[mark], x.scale[mark]; {
	case x.kind == boolean:
		return "BOOLEAN"
	case x.kind == moment && !x.clock:
		return "DATE"
	case x.kind == moment:
		return x.timeType()
	case x.values > 0 && x.nested == x.values:
		return "JSON"
	case x.kind == anyText:
		return "STRING"
	case (x.exponent || x.infinite || scale > exactScale) && !x.inexact[mark]:
		return "DOUBLE"
	case x.exponent, x.infinite, digits+scale > value.MaxDecimalPrecision:
		return "STRING"
	case scale == 0 && digits <= bigintDigits:
		return "BIGINT"
	case scale == 0:
		return "LARGEINT"
	}
	return decimalType(x.digits[mark], x.scale[mark])
}

// decimalType holds so many digits before and after the point, and has room on both sides for later files.
func decimalType(digits, scale int) string {
	precision := bigintDigits
	if scale > 0 {
		scale = max(scale, min(max(scale+2, 4), value.MaxDecimalPrecision-3-digits))
	}
	if digits+scale > bigintDigits-3 {
		precision = value.MaxDecimalPrecision
	}
	return fmt.Sprintf("DECIMAL(%d,%d)", precision, scale)
}

const (
	// dateTime has all digits of a second, which later files may need.
	dateTime = "DATETIME(6)"
	// withLocalZone makes a DATETIME keep instants.
	withLocalZone = " WITH LOCAL TIME ZONE"
)

// timeType is the type of dates with times.
func (s *shape) timeType() string {
	if s.zoned {
		return dateTime + withLocalZone
	}
	return dateTime
}

// integerDigits are the most that each type's values have.
var integerDigits = map[string]int{"BOOLEAN": 1, "TINYINT": 3, "SMALLINT": 5, "INT": 10, "BIGINT": 19, "LARGEINT": 39}

// digitsOf are those of an integer or DECIMAL type before and after the point.
func digitsOf(typ string) (digits, scale int, ok bool) {
	if _, err := fmt.Sscanf(typ, "DECIMAL(%d,%d)", &digits, &scale); err == nil {
		return digits - scale, scale, true
	}
	digits, ok = integerDigits[typ]
	return digits, 0, ok
}

// commonType holds the values of two types.
func commonType(a, b string) string {
	digitsA, scaleA, exactA := digitsOf(a)
	digitsB, scaleB, exactB := digitsOf(b)
	both := func(types ...string) bool { return slices.Contains(types, a) && slices.Contains(types, b) }
	switch digits, scale := max(digitsA, digitsB), max(scaleA, scaleB); {
	case a == b, exactA && exactB && digits == digitsA && scale == scaleA:
		return a
	case exactA && exactB && digits == digitsB && scale == scaleB:
		return b
	case exactA && exactB && digits+scale <= value.MaxDecimalPrecision:
		return fmt.Sprintf("DECIMAL(%d,%d)", digits+scale, scale)
	case both("FLOAT", "DOUBLE"), exactA && (b == "FLOAT" || b == "DOUBLE"), exactB && (a == "FLOAT" || a == "DOUBLE"):
		return "DOUBLE"
	case both("DATE", dateTime):
		return dateTime
	case both("DATE", dateTime, dateTime+withLocalZone):
		return dateTime + withLocalZone
	}
	return "STRING"
}

// merged adds columns to some others. One whose name is there gets a type for the values of both.
func merged(columns []streamload.Column, more ...streamload.Column) []streamload.Column {
	for _, c := range more {
		if i := indexOf(columns, c.Name); i >= 0 {
			columns[i].Type = commonType(columns[i].Type, c.Type)
		} else {
			columns = append(columns, c)
		}
	}
	return columns
}

func indexOf(columns []streamload.Column, name string) int {
	return slices.IndexFunc(columns, func(c streamload.Column) bool { return strings.EqualFold(c.Name, name) })
}

// Quoted is a name in SQL.
func Quoted(name string) string { return string(token.AppendName(nil, name)) }

// CreateTable is the statement for a table that keeps every row as it comes. db may be empty.
func CreateTable(db, table string, columns []streamload.Column) string {
	name := Quoted(table)
	if db != "" {
		name = Quoted(db) + "." + name
	}
	isLog := len(columns) == 1 && columns[0] == logColumn || slices.Contains(columns, levelColumn) && slices.Contains(columns, logColumn)
	lines := make([]string, len(columns))
	for i, c := range columns {
		lines[i] = "  " + Quoted(c.Name) + " " + c.Type
		if !isLog {
			lines[i] += " COMMENT '" + guessedComment + "'"
		}
	}
	if isLog {
		lines = append(lines, "  "+logIndex)
	}
	return "CREATE TABLE IF NOT EXISTS " + name + " (\n" + strings.Join(lines, ",\n") + "\n) DISTRIBUTED BY RANDOM BUCKETS AUTO\n" +
		`PROPERTIES ("enable_duplicate_without_keys_by_default" = "true")`
}
