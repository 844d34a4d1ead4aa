package rowset

import "dorisgo/value"

// GivenColumn follows the table's columns in the pending rowsets of a partial update.
// Its text has Given or Omitted for each of them, then MayInsert or OnlyUpdate. An omitted
// column holds the value for a new key.
var GivenColumn = value.Column{UniqueID: 1<<30 + 2, Name: "__DORIS_GIVEN__", Type: value.Type{Kind: value.String}}

// The letters of GivenColumn.
const (
	Given      = 'g'
	Omitted    = 'o'
	MayInsert  = 'i'
	OnlyUpdate = 'u'
)

// Partial reports whether the rowset is of a partial update.
func (m *Meta) Partial() bool {
	return len(m.Columns) > 0 && m.Columns[len(m.Columns)-1].UniqueID == GivenColumn.UniqueID
}
