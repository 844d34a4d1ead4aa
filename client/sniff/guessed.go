package sniff

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/value"
)

// The server rounds a number to the scale of its column, drops its leading zeros, and drops the time of day from a DATE.
// That is right only for a type that somebody has chosen. So a comment marks a guessed type, and a file that it would cut
// is refused. So is a file with more columns than such a table.

const guessedComment = "type guessed from a file"

func scaleOf(typ string) int {
	_, scale, _ := digitsOf(strings.ToUpper(typ))
	return scale
}

// IsGuessed reports whether a column has a guessed type.
func IsGuessed(c streamload.Column) bool { return c.Comment == guessedComment }

// rounds reports whether a number in SQL's spelling has more than so many digits after the point.
func rounds(scale int, text string) bool {
	if strings.ContainsAny(text, "eE") {
		n, _ := strconv.ParseFloat(text, 64) // the server tells of other texts
		text = strconv.FormatFloat(n, 'f', -1, 64)
	}
	_, fraction, _ := strings.Cut(text, ".")
	return len(strings.TrimRight(fraction, "0")) > scale && isDigits(fraction)
}

// widerThan names a type for a value that a column's would change, and is "" for any other.
func (x *field) widerThan(typ string, scale int, text string) string {
	switch numeric := x.kind == integer || x.kind == fraction; { // a field that an expression reads has no kind
	case numeric && isCode(text):
		return "STRING"
	case (x.kind == integer || numeric && scale > 0) && rounds(scale, text):
		return "DECIMAL(38,18)"
	case x.kind == moment && strings.EqualFold(typ, "DATE"):
		if micros, err := value.ParseDateTime([]byte(text), value.MaxDateTimeScale, time.UTC); err == nil && micros%(24*time.Hour).Microseconds() != 0 {
			return dateTime
		}
	}
	return ""
}

func cutError(c streamload.Column, what, wider string) error {
	return fmt.Errorf("column %s has the guessed type %s, which would cut %s: choose a type, as in ALTER TABLE … MODIFY COLUMN %s %s COMMENT ''",
		c.Name, strings.ToUpper(c.Type), what, Quoted(c.Name), wider)
}

func newColumnError(name, what, typ string) error {
	return fmt.Errorf("the table was made from a file without the column %s, and would lose %s: add it, as in ALTER TABLE … ADD COLUMN %s %s, or name the fields to load with -H 'columns: …'",
		name, what, Quoted(name), typ)
}

// checkGuessed refuses a text with a value that a guessed type would cut, or that a guessed table has no column for.
func (f *File) checkGuessed(ctx context.Context, t text, columns []streamload.Column) (cut error) {
	type guess struct{ at, scale int }
	guessed := map[string]guess{}
	for i, c := range columns {
		if IsGuessed(c) {
			guessed[c.Name] = guess{i, scaleOf(c.Type)}
		}
	}
	if len(guessed) == 0 {
		return nil
	}
	chosen := f.namesFields()
	see := func(line int, values []item) bool {
		for _, v := range values {
			x := v.field
			switch g, ok := guessed[x.column]; {
			case v.null, v.text == "":
			case x.column == "" && !chosen:
				cut = newColumnError(x.name, witness{line, v.text}.String(), "STRING")
			case ok:
				if wider := x.widerThan(columns[g.at].Type, g.scale, strings.TrimSpace(v.sent())); wider != "" {
					cut = cutError(columns[g.at], witness{line, v.text}.String(), wider)
				}
			}
		}
		return cut == nil && ctx.Err() == nil
	}
	_ = f.scan(ctx, f.rereadable(), func(r io.Reader) error { return t.walk(r, see) }) // the load tells of damage
	return cmp.Or(cut, ctx.Err())
}

// namesFields reports whether the user has said which fields to load.
func (f *File) namesFields() bool { return f.o.Headers["columns"]+f.o.Headers["jsonpaths"] != "" }

// refuseUnchecked is for a source whose types cannot be compared with guessed ones.
func refuseUnchecked(columns []streamload.Column) error {
	at := slices.IndexFunc(columns, IsGuessed)
	if at < 0 {
		return nil
	}
	c := columns[at]
	return fmt.Errorf("the table has guessed types, which might cut values of this source: load a plain Parquet file or a text, "+
		"or confirm each type, as in ALTER TABLE … MODIFY COLUMN %s %s COMMENT ''", Quoted(c.Name), strings.ToUpper(c.Type))
}

// checkGuessedParquet is checkGuessed by the types of a Parquet file.
func (f *File) checkGuessedParquet(ctx context.Context, columns []streamload.Column) error {
	if !f.source.IsFile() || !slices.ContainsFunc(columns, IsGuessed) {
		return refuseUnchecked(columns)
	}
	own, err := f.parquetColumns(ctx)
	for _, c := range own {
		at := indexOf(columns, c.Name)
		if at < 0 && !f.namesFields() {
			return newColumnError(c.Name, "its values", c.Type)
		}
		if at < 0 || !IsGuessed(columns[at]) {
			continue
		}
		_, scale, exact := digitsOf(strings.ToUpper(columns[at].Type))
		if exact && (scaleOf(c.Type) > scale || c.Type == "FLOAT" || c.Type == "DOUBLE") || strings.EqualFold(columns[at].Type, "DATE") && strings.HasPrefix(c.Type, "DATETIME") {
			return cutError(columns[at], "the file's "+c.Type, commonType(strings.ToUpper(columns[at].Type), c.Type))
		}
	}
	return err
}
