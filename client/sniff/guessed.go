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

// The server rounds a number to the scale of its DECIMAL, and drops the time of day from a DATE. That is right only for
// a type that somebody has chosen. So a comment marks a guessed type, and a file that it would cut is refused.

const guessedComment = "type guessed from a file"

// mayCut reports whether a type is a DATE, or a DECIMAL with a fraction.
func mayCut(typ string) bool { return scaleOf(typ) > 0 || strings.EqualFold(typ, "DATE") }

func scaleOf(typ string) int {
	_, scale, _ := digitsOf(strings.ToUpper(typ))
	return scale
}

// IsGuessed reports whether a column has a guessed type that could cut the values of later files.
func IsGuessed(c streamload.Column) bool { return c.Comment == guessedComment && mayCut(c.Type) }

// cuts reports whether a DATE, whose scale is 0, or a DECIMAL would change a value in SQL's spelling.
func cuts(scale int, text string) bool {
	text = strings.TrimSpace(text)
	if scale == 0 {
		micros, err := value.ParseDateTime([]byte(text), value.MaxDateTimeScale, time.UTC)
		return err == nil && micros%(24*time.Hour).Microseconds() != 0
	}
	if strings.ContainsAny(text, "eE") {
		n, _ := strconv.ParseFloat(text, 64) // the server tells of other texts
		text = strconv.FormatFloat(n, 'f', -1, 64)
	}
	_, fraction, _ := strings.Cut(text, ".")
	return len(strings.TrimRight(fraction, "0")) > scale && isDigits(fraction)
}

func cutError(c streamload.Column, what string) error {
	wider := dateTime
	if scaleOf(c.Type) > 0 {
		wider = "DECIMAL(38,18)"
	}
	return fmt.Errorf("column %s has the guessed type %s, which would cut %s: choose a type, as in ALTER TABLE … MODIFY COLUMN %s %s COMMENT ''",
		c.Name, strings.ToUpper(c.Type), what, Quoted(c.Name), wider)
}

// checkGuessed refuses a text with a value that a guessed type would cut.
func (f *File) checkGuessed(ctx context.Context, t text, columns []streamload.Column) (cut error) {
	scales := map[string]int{}
	for _, c := range columns {
		if IsGuessed(c) {
			scales[c.Name] = scaleOf(c.Type)
		}
	}
	if len(scales) == 0 {
		return nil
	}
	see := func(line int, values []item) bool {
		for _, v := range values {
			x := v.field
			// A field that an expression reads has no kind.
			if scale, ok := scales[x.column]; ok && x.kind != anyText && (v.json && cuts(scale, v.text) || !v.json && cuts(scale, x.spelled(v.text))) {
				cut = cutError(columns[indexOf(columns, x.column)], witness{line, v.text}.String())
			}
		}
		return cut == nil && ctx.Err() == nil
	}
	_ = f.scan(ctx, f.rereadable(), func(r io.Reader) error { return t.walk(r, see) }) // the load tells of damage
	return cmp.Or(cut, ctx.Err())
}

// checkGuessedParquet is checkGuessed by the types of a Parquet file.
func (f *File) checkGuessedParquet(ctx context.Context, columns []streamload.Column) error {
	if !f.source.IsFile() || !slices.ContainsFunc(columns, IsGuessed) {
		return nil
	}
	own, err := f.parquetColumns(ctx)
	for _, c := range own {
		at := indexOf(columns, c.Name)
		if at < 0 || !IsGuessed(columns[at]) {
			continue
		}
		if scaleOf(c.Type) > scaleOf(columns[at].Type) || c.Type == "FLOAT" || c.Type == "DOUBLE" || strings.HasPrefix(c.Type, "DATETIME") {
			return cutError(columns[at], "the file's "+c.Type)
		}
	}
	return err
}
