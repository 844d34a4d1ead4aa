package streamload

import (
	"context"
	"fmt"
	"strings"

	"dorisgo/load"
	"dorisgo/meta"
)

// readColumns matches a CSV's fields to the columns by the names in its first line, as the header columns would.
// If some names are not those of columns, a load that is no partial update keeps the table's order. Its decoder then
// refuses a column's name in the wrong place.
func (s *Settings) readColumns(ctx context.Context, t *meta.Table, b *body) error {
	names, err := b.peekNames(ctx, s)
	if err != nil || b.load.Received == 0 { // an empty body needs no names
		return err
	}
	switch unusable := checkDistinct(names); {
	case unusable != nil && s.Partial:
		return unusable
	case unusable != nil:
		return nil //nolint:nilerr // the fields keep the table's order
	}
	var unknown []string
	visible, hidden := len(t.Visible()), 0
	inPlace := len(names) >= visible
	for i, name := range names {
		at := t.ColumnByName(name)
		if at < 0 {
			unknown = append(unknown, name)
		} else if at >= visible {
			hidden++
		}
		inPlace = inPlace && (at < 0 || at == i)
	}
	switch {
	case !s.Partial && len(names)-hidden < visible && load.ReplacesRows(t):
		if hidden > 0 { // without those, the rows have too few fields and are bad
			return invalid("the line of names lacks some columns of table %s, whose values the load would erase: "+
				"send partial_columns: true to keep them, or give the names in the header columns", t.Name)
		}
	case unknown == nil && (!inPlace || len(names) > visible):
		s.columns = names
	case s.Partial && !inPlace:
		s.columns = names
		s.Warnings = append(s.Warnings, fmt.Sprintf("The table has no column for these names of the first line: %.1000s.", strings.Join(unknown, ", ")))
	}
	return nil
}
