package load

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// flaw is a value that is not stored as it was written, in a row that is not filtered for it.
type flaw struct {
	flawKey
	// row is the index in the block that the value went to.
	row  int
	text string
}

type flawKey struct {
	col  int
	kind flawKind
}

type flawKind uint8

const (
	// These became NULL.
	malformed flawKind = iota
	outOfRange
	tooDeep
	failedExpression
	// blank says NULL in another way than \N, where NULL does harm.
	blank
	// hiddenByExpression became NULL on the way to a result that has a value.
	hiddenByExpression
	// shortYear has a value: see value.HasShortYear.
	shortYear
	// keyless is a key column that a row lacks.
	keyless
)

// inCondition stands for the column of a flaw in a condition that chooses rows.
const inCondition = -1

// tally counts a column's flaws of one kind, and keeps the first.
type tally struct {
	flaw
	at place
	// where names at, which only Locate can tell, and only for a while.
	where string
	n     int64
}

// maxFlawText is how much of a value a warning quotes, in bytes.
const maxFlawText = 64

// appendText appends the value of a text to the table's column col, or gives the reason to
// filter the row and appends nothing.
func (r *Rows) appendText(c *block.Column, col int, text []byte, strict bool) (reason string) {
	date, err := r.m.convert(c, col, text, &r.opts)
	if err == nil {
		if date != nil {
			r.note(c.Len()-1, col, shortYear, date)
		}
		return ""
	}
	// The delete sign is a TINYINT, as in Doris, but change streams write it as a boolean.
	if r.m.table.Columns[col].Name == meta.DeleteSignColumn {
		if deleted, err := value.ParseBool(text); err == nil {
			appendSign(c, deleted)
			return ""
		}
	}
	// A JSON string that makes no attempt to be an object or array is a JSON value itself.
	if start := bytes.TrimSpace(text); r.m.jsonStrings && c.Type().Kind == value.JSON && (len(start) == 0 || start[0] != '{' && start[0] != '[') {
		if err = c.AppendText(value.AppendQuoted(nil, text), &r.opts); err == nil {
			return ""
		}
	}
	if reason = r.refused(c.Len(), col, text, err, strict); reason == "" {
		c.AppendNull()
	}
	return reason
}

// convert is c.Convert for the table's column col, with the rule of its declared type.
func (m *Mapping) convert(c *block.Column, col int, text []byte, o *block.ConvertOptions) (shortYear []byte, err error) {
	if declared := m.table.Columns[col].Declared; declared != "" {
		if text, err = value.AsDeclared(text, c.Type(), declared, o.Lossy); err != nil {
			return nil, err
		}
	}
	return c.Convert(text, o)
}

func appendSign(c *block.Column, on bool) {
	if on {
		c.AppendInt64(1)
	} else {
		c.AppendInt64(0)
	}
}

// refused decides about a text that its column refused. Without a reason to filter the row,
// the value becomes NULL.
func (r *Rows) refused(row, col int, text []byte, err error, strict bool) (reason string) {
	c := &r.m.table.Columns[col]
	ce, ok := errors.AsType[*value.ConvError](err)
	switch {
	case !ok:
		return fmt.Sprintf("column_name[%s], %s", c.Name, err)
	case ce.Kind == value.BadUTF8:
		return fmt.Sprintf("column_name[%s], the value is not valid UTF-8", c.Name)
	case ce.Kind == value.BadMember:
		// A NULL would lose the good members too.
		return r.cannotConvert(col, ce.Text, ce.Reason)
	case ce.Kind == value.TooLong:
		limit := cmp.Or(r.opts.StringLimit, value.MaxStringLength)
		if c.Type.Length > 0 {
			limit = int(c.Type.Length)
		}
		return fmt.Sprintf("column_name[%s], the length of input is too long than schema. first 32 bytes of input str: [%s] schema length: %d; actual length: %d; ",
			c.Name, value.TruncateUTF8(text, 32), limit, len(text))
	case strict:
		return r.cannotConvert(col, ce.Text, cmp.Or(ce.Reason, ce.Kind.String()))
	case c.AutoIncrement && saysNull(text):
		return ""
	case !c.Nullable:
		return strings.TrimSuffix(fmt.Sprintf("%s: cannot convert '%s': %s", r.nullReason(col), ce.Text, ce.Reason), ": ")
	case ce.Reason == value.TooDeep:
		return r.lose(row, col, tooDeep, text, ce.Reason)
	case saysNull(text):
		if r.m.table.NullHarm(col, r.m.partial) != "" {
			r.note(row, col, blank, text)
		}
		return ""
	case ce.Kind == value.OutOfRange:
		return r.lose(row, col, outOfRange, text, ce.Kind.String())
	}
	return r.lose(row, col, malformed, text, cmp.Or(ce.Reason, ce.Kind.String()))
}

// saysNull reports whether a text that its column cannot read is a way to write no value,
// so that NULL loses nothing.
func saysNull(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) == 0 || value.IsNullToken(text)
}

// lose lets a value become NULL, or gives the reason why it must not.
func (r *Rows) lose(row, col int, kind flawKind, text []byte, why string) (reason string) {
	if harm := r.m.table.NullHarm(col, r.m.partial); harm != "" {
		why += ", and " + harm
	} else if !r.m.types[col].IsSet() {
		if !r.m.lossless {
			r.note(row, col, kind, text)
			return ""
		}
		why += ". " + r.overrule("store NULL instead")
	}
	return r.cannotConvert(col, string(value.TruncateUTF8(text, maxFlawText)), why)
}

func (r *Rows) cannotConvert(col int, text, why string) string {
	return fmt.Sprintf("column_name[%s], cannot convert '%s' to %s: %s", r.m.table.Columns[col].Name, text, r.m.typeName(col), why)
}

// note remembers a flaw until the fate of its row is known.
func (r *Rows) note(row, col int, kind flawKind, text []byte) {
	f := flaw{flawKey: flawKey{col, kind}, row: row}
	if r.tallies[f.flawKey] == nil {
		f.text = string(value.TruncateUTF8(text, maxFlawText))
	}
	r.flaws = append(r.flaws, f)
}

// count adds the noted flaws to their tallies, and forgets them. placeOf is asked for the
// first of each tally.
func (r *Rows) count(placeOf func(row int) place) {
	for _, f := range r.flaws {
		t := r.tallies[f.flawKey]
		if t == nil {
			if r.tallies == nil {
				r.tallies = map[flawKey]*tally{}
			}
			t = &tally{flaw: f, at: placeOf(f.row)}
			t.where, r.tallies[f.flawKey] = r.nameOf(t.at), t
		}
		if t.n++; f.kind < shortYear {
			r.counts.Unconverted++
		}
	}
	r.flaws = r.flaws[:0]
}

// describe words a tally as a warning.
func (r *Rows) describe(t *tally) string {
	subject := "The condition that chooses rows"
	if t.col != inCondition {
		subject = "Column " + r.m.table.Columns[t.col].Name
	}
	if t.kind == keyless {
		return fmt.Sprintf("%s is part of the key, and is missing in %d of the rows, first in %s. Rows that differ only there count as one: %s.", subject, t.n, t.where, r.keyCure(t.col))
	}
	what, advice := r.explain(t.flaw)
	if t.n == 1 {
		return fmt.Sprintf("%s: the value '%s' in %s %s. %s.", subject, t.text, t.where, what, advice)
	}
	return fmt.Sprintf("%s: %d values %s, the first of them '%s' in %s. %s.", subject, t.n, what, t.text, t.where, advice)
}

const shortYearRead, shortYearAdvice = "had the first two digits read as the year", "Write the year with four digits, or compute the column with str_to_date"

// explain says what happened to the values with a flaw, and what to do about it.
func (r *Rows) explain(f flaw) (what, advice string) {
	switch f.kind {
	case shortYear:
		return shortYearRead, shortYearAdvice
	case failedExpression:
		return "could not be converted by its expression and became NULL", "Correct the value or the expression"
	case hiddenByExpression:
		if f.col != inCondition && r.m.types[f.col].Kind == value.Bitmap {
			return "could not be converted and added no member", "to_bitmap takes integers from 0 to 18446744073709551615: use bitmap_hash64 for other values"
		}
		return "could not be converted and counted as NULL in its expression", "Correct the value, or test the conversion with IS NULL if that is meant"
	}
	typ := r.m.table.Columns[f.col].Type
	what, advice = "could not be converted to "+r.m.typeName(f.col)+" and became NULL", spelling(typ)
	switch {
	case f.kind == blank:
		advice = `Write \N, or null in JSON, if NULL is meant: ` + r.m.table.NullHarm(f.col, r.m.partial)
	case f.kind == tooDeep:
		advice = "Make the column a STRING, or the value flatter: " + value.TooDeep
	case f.kind == outOfRange && (typ.Kind == value.Date || typ.Kind == value.DateTime || typ.Kind == value.Time):
		advice = "There is no such day or time: correct the value"
	case f.kind == outOfRange:
		advice = "It is out of range: give the column a wider type"
	}
	return what, advice
}

// spelling says how to write a value of a type.
func spelling(t value.Type) string {
	switch t.Kind {
	case value.Boolean:
		return "Write true or false"
	case value.Date, value.DateTime:
		return "Write dates as YYYY-MM-DD HH:MM:SS, or compute the column with str_to_date or from_unixtime"
	case value.Time:
		return "Write times as HH:MM:SS"
	case value.JSON, value.Variant:
		return "Write valid JSON, or make the column a STRING"
	case value.Array:
		return "Write arrays as [1, 2]"
	case value.Map, value.Struct:
		return `Write it as {"name": 1}`
	}
	return "Write numbers as -1234.5, without thousands separators, decimal commas or units"
}
