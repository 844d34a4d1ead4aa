package sniff

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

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
	// clock says that a date has a time, and seconds is the most digits of their fractions.
	clock   bool
	seconds int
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
		s.exponent = s.exponent || strings.ContainsAny(n, "eE")
	}
	if d := slices.Max(date[:]); d != "" {
		_, err := value.ParseDateTime([]byte(d), value.MaxDateTimeScale, time.UTC)
		s.noDate, s.clock = s.noDate || err != nil, s.clock || len(d) > len(time.DateOnly)
		if i := strings.IndexAny(d, ".,"); i >= 0 {
			s.seconds = max(s.seconds, len(d[i+1:])-len(strings.TrimLeft(d[i+1:], "0123456789")))
		}
	}
}

// mayBeAmount tells numbers from codes that look like them, and would lose something as
// numbers: 007, +49 30, 555 123 456, 192.168.100.200.
func mayBeAmount(text string) bool {
	text = strings.TrimSpace(text)
	bare, _ := cutCurrency(text)
	return !strings.HasPrefix(text, "+") && (len(text) < 2 || text[0] != '0' || !isDigits(text[1:2])) &&
		(strings.Contains(text, ",") || !strings.Contains(bare, " ") && strings.Count(text, ".") != 3)
}

// mayBeDate tells dates from versions and codes: 1.2.10, 10-11-12.
func mayBeDate(text string) bool {
	return len(text) > len("10.11.12") || strings.Contains(text, "/")
}

// decide gives a field the kind that all of its values have.
func (x *field) decide() {
	switch n := x.values; {
	case n > 0 && x.booleans == n:
		x.kind = boolean
	case n > 0 && (x.plainNumbers == n || x.number.values == n && x.number.possible(numbers) != 0):
		x.kind = fraction
	case n > 0 && x.date.values == n && !x.noDate && x.date.possible(dates) != 0:
		x.kind = moment
	default:
		x.kind = anyText
	}
}

// Digits that the types hold. A fraction of more than exactScale is a measurement or the
// result of a division.
const (
	bigintDigits = 18
	exactScale   = 9
)

// typeName is the type for a field whose kind and spelling are settled.
func (x *field) typeName() string {
	mark := max(0, slices.Index(numbers.choices, x.choice))
	switch digits, scale := x.digits[mark], x.scale[mark]; {
	case x.kind == boolean:
		return "BOOLEAN"
	case x.kind == moment && !x.clock:
		return "DATE"
	case x.kind == moment && x.seconds == 0:
		return "DATETIME"
	case x.kind == moment:
		return fmt.Sprintf("DATETIME(%d)", min(x.seconds, value.MaxDateTimeScale))
	case x.values > 0 && x.nested == x.values:
		return "JSON"
	case x.kind == anyText:
		return "STRING"
	case x.exponent, scale > exactScale && digits+scale <= 24:
		return "DOUBLE"
	case digits+scale > value.MaxDecimalPrecision:
		return "STRING"
	case scale == 0 && digits <= bigintDigits:
		return "BIGINT"
	case scale == 0:
		return "LARGEINT"
	case digits+scale <= bigintDigits-3: // with room for later files
		return fmt.Sprintf("DECIMAL(%d,%d)", bigintDigits, scale)
	default:
		return fmt.Sprintf("DECIMAL(%d,%d)", value.MaxDecimalPrecision, scale)
	}
}

// Columns are those of a table that holds some files, by all of their values; of a stream, by
// those of its sample.
func Columns(ctx context.Context, files []*File) ([]streamload.Column, error) {
	all := &plan{}
	for _, f := range files {
		switch {
		case f.format() == "parquet":
			return f.parquetColumns(ctx)
		case !f.isText():
			return nil, fmt.Errorf("a table cannot be made from format %s: write its CREATE TABLE", f.format())
		}
		t, err := f.lay(ctx, &table{fresh: true})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.source.Name, err)
		}
		rows := t.plan()
		for _, x := range rows.fields {
			if i := all.index(x.name); i >= 0 {
				x.evidence = all.fields[i].evidence
			}
		}
		if err := f.survey(ctx, t, true); err != nil {
			return nil, fmt.Errorf("%s: %w", f.source.Name, err)
		}
		for _, x := range rows.fields {
			if i := all.index(x.name); i >= 0 {
				all.fields[i] = x
			} else if x.column != "" {
				all.fields = append(all.fields, x)
			}
		}
		all.commaLand = all.commaLand || rows.commaLand
	}
	if len(all.fields) == 0 {
		return nil, errors.New("there are no columns to make a table of: the file is empty")
	}
	for _, x := range all.fields {
		x.decide()
	}
	if err := all.settle(&files[0].o); err != nil {
		return nil, err
	}
	columns := make([]streamload.Column, len(all.fields))
	for i, x := range all.fields {
		columns[i] = streamload.Column{Name: x.column, Type: x.typeName()}
	}
	return columns, nil
}

func (p *plan) index(name string) int {
	return slices.IndexFunc(p.fields, func(x *field) bool { return strings.EqualFold(x.name, name) })
}

// columnName is a text as the name of a column, which is none of taken.
func columnName(text string, place int, taken map[string]bool) string {
	name := strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == '`' || unicode.IsSpace(r) || !unicode.IsPrint(r) }), " ")
	if name = string(value.TruncateUTF8([]byte(name), 200)); name == "" {
		name = fmt.Sprintf("c%d", place+1)
	}
	for base, n := name, 2; taken[strings.ToLower(name)]; n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	taken[strings.ToLower(name)] = true
	return name
}

// Quoted is a name in SQL.
func Quoted(name string) string { return string(token.AppendName(nil, name)) }

// CreateTable is the statement for a table that keeps every row as it comes. db may be empty.
func CreateTable(db, table string, columns []streamload.Column) string {
	name := Quoted(table)
	if db != "" {
		name = Quoted(db) + "." + name
	}
	lines := make([]string, len(columns))
	for i, c := range columns {
		lines[i] = "  " + Quoted(c.Name) + " " + c.Type
	}
	return "CREATE TABLE IF NOT EXISTS " + name + " (\n" + strings.Join(lines, ",\n") + "\n) DISTRIBUTED BY RANDOM BUCKETS AUTO\n" +
		`PROPERTIES ("enable_duplicate_without_keys_by_default" = "true")`
}
