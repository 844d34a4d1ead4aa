package prop

import (
	"regexp"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

// listedName is a name in a list. No name has a back quote, but it may have commas and blanks.
var listedName = regexp.MustCompile("\\s*(?:`([^`]+)`|([^,]*?))\\s*,")

// SplitNames reads a list of columns, as in series_key.
func SplitNames(list string) (names []string) {
	if list == "" {
		return nil
	}
	for _, m := range listedName.FindAllStringSubmatch(list+",", -1) {
		names = append(names, m[1]+m[2])
	}
	return names
}

// JoinNames is the inverse of SplitNames.
func JoinNames(names []string) string {
	quoted := slices.Clone(names)
	for i, name := range names {
		if strings.Contains(name, ",") || strings.TrimSpace(name) != name {
			quoted[i] = "`" + name + "`"
		}
	}
	return strings.Join(quoted, ",")
}

// SeriesKey returns the columns of a table's series_key: the tags, and then the time.
func SeriesKey(t *meta.Table) ([]*meta.Column, error) {
	return seriesColumns(&context{Target: &Target{Keys: t.Keys, Columns: t.Columns}}, t.Props.SeriesKey)
}

func seriesColumns(c *context, list string) (cols []*meta.Column, _ error) {
	if list == "" {
		return nil, nil
	}
	if c.Keys != meta.DuplicateKeys {
		return nil, bad("series_key needs a DUPLICATE KEY table: in another table, put the tags first in the key")
	}
	for _, name := range SplitNames(list) {
		col := column(c, name)
		if col == nil || slices.Contains(cols, col) {
			return nil, bad("column '%s' of series_key does not exist or is listed twice", name)
		}
		cols = append(cols, col)
	}
	last := cols[len(cols)-1]
	if !slices.Contains([]value.Kind{value.DateTime, value.Date, value.BigInt, value.Int}, last.Type.Kind) {
		return nil, bad("series_key must end with the time, a DATETIME, DATE, BIGINT or INT column, and '%s' is %s: change the property", last.Name, last.Type)
	}
	return cols, nil
}

func parseSeriesKey(c *context, _, v string) error {
	cols, err := seriesColumns(c, v)
	names := make([]string, len(cols))
	for i, col := range cols {
		names[i] = col.Name
	}
	c.p.SeriesKey = JoinNames(names)
	return err
}
