package streamload

import (
	"cmp"
	"context"
	"fmt"
	"net/textproto"
	"slices"
	"strings"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/meta"
)

// resolvePartial decides whether a load into a UNIQUE KEY table is a partial update, from the signs other than
// partial_columns. The decision matters: a partial update that runs as an ordinary load erases columns.
func (s *Settings) resolvePartial(header textproto.MIMEHeader, plan *write.Plan) {
	s.Partial = s.Partial || s.starRocksPartial
	if s.statement != nil {
		s.applyVariables(header, plan)
	}
	if !s.Partial && s.merge != "DELETE" && len(s.Warnings) > 0 { // a misnamed header has left a warning
		s.onOmission = cmp.Or(s.onOmission, refuseMisnamedPartial(header))
	}
}

// namesFromBody reports whether the first line of a CSV may say which columns a partial update gives.
func (s *Settings) namesFromBody() bool {
	return s.Partial && s.namesLines > 0 && s.columns == nil && s.statement == nil
}

// readColumns takes the names in the body's first line as the setting columns. It ignores a line that has all
// columns in the table's order, and only calls some columns by other names.
func (s *Settings) readColumns(ctx context.Context, t *meta.Table, b *body) error {
	names, err := b.peekNames(ctx, s)
	if err != nil && (b.load.Received > 0 || !doriserr.Is(err, doriserr.DataQuality)) { // an empty body needs no names
		return err
	}
	var unknown []string
	inPlace := len(names) >= len(t.Visible())
	for i, name := range names {
		at := slices.IndexFunc(t.Columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, name) })
		if at < 0 {
			unknown = append(unknown, name)
		}
		inPlace = inPlace && (at < 0 || at == i)
	}
	if unknown == nil || !inPlace {
		s.columns = names
	}
	if unknown != nil && !inPlace {
		s.Warnings = append(s.Warnings, fmt.Sprintf("The table has no column for these names of the first line: %.1000s.", strings.Join(unknown, ", ")))
	}
	return nil
}
