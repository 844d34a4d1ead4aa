package plan

import (
	"fmt"
	"strings"

	"dorisgo/rpc/bepb"
)

// describeShortcut is the shortcut of a relation as EXPLAIN shows it.
func describeShortcut(t *bepb.QueryTable) string {
	if s := t.Shortcut.Summary; s != nil {
		return describeSummary(s, t.Columns)
	}
	first, kind := t.Shortcut.First, "first rows"
	switch {
	case first.Column == nil:
		kind = "any rows"
	case first.Groups:
		kind = "first groups"
	}
	text := fmt.Sprintf("%s (%d)", kind, first.Count)
	if first.Column != nil {
		text += " by " + t.Columns[*first.Column].Name
	}
	if first.Descending {
		text += " DESC"
	}
	if t.Shortcut.Filter != "" {
		text += ", with a filter on " + namesAt(t.Columns, t.Shortcut.Tested)
	}
	return text
}

func describeSummary(s *bepb.Summary, cols []*bepb.ColumnDesc) string {
	var by []int32
	for _, e := range s.Extremes {
		if len(by) == 0 || by[len(by)-1] != e.By {
			by = append(by, e.By)
		}
	}
	switch {
	case s.Weight != nil && s.Keys != nil:
		return "tally of " + namesAt(cols, s.Keys)
	case s.Weight != nil && by == nil:
		return "count"
	case s.Weight != nil:
		return "count, and extremes of " + namesAt(cols, by)
	case by == nil:
		return strings.TrimSpace("distinct " + namesAt(cols, s.Keys))
	case s.Keys == nil:
		return "extremes of " + namesAt(cols, by)
	}
	return "extremes of " + namesAt(cols, by) + " for each " + namesAt(cols, s.Keys)
}

func namesAt(cols []*bepb.ColumnDesc, places []int32) string {
	names := make([]string, len(places))
	for i, place := range places {
		names[i] = cols[place].Name
	}
	return strings.Join(names, ", ")
}
