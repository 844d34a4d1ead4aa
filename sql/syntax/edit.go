package syntax

import (
	"cmp"
	"slices"

	"dorisgo/sql/token"
)

// Edit replaces the bytes of a statement from Pos up to End.
type Edit struct {
	Pos, End int
	Text     string
}

// Edited applies edits that do not overlap, and keeps their words apart from those around them.
// It sorts edits; insertions at one place keep their order.
func Edited(text string, edits []Edit) []byte {
	slices.SortStableFunc(edits, func(a, b Edit) int { return cmp.Or(a.Pos-b.Pos, a.End-b.End) })
	var out []byte
	inName := func(c byte) bool { return c == '`' || token.IsWordByte(c) }
	add := func(s string) {
		if len(out) > 0 && s != "" && inName(out[len(out)-1]) && inName(s[0]) {
			out = append(out, ' ')
		}
		out = append(out, s...)
	}
	done := 0
	for _, e := range edits {
		add(text[done:e.Pos])
		add(e.Text)
		done = e.End
	}
	add(text[done:])
	return out
}

// Replace is the edit that puts a text in the place of s.
func (s Span) Replace(text string) Edit { return Edit{s.Pos, s.End(), text} }

// Append is the edit that adds a text after s.
func (s Span) Append(text string) Edit { return Edit{s.End(), s.End(), text} }

// NamingItems is the select list that names the columns of a query. An edit of an item that has no
// alias renames its column.
func NamingItems(q Query) []*Item {
	switch q := q.(type) {
	case *SetOp:
		return NamingItems(q.Left)
	case *Select:
		return q.Items
	}
	return nil
}
