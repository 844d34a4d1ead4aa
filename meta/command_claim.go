package meta

import (
	"slices"
	"strings"
)

// Claim reserves a table or column for one name in direct writes. Senders tell more names apart
// than SQL does, such as a.b and a_b. A claim lapses when its table or column is renamed or dropped.
type Claim struct {
	// Sent is the sender's name. Tag says that it is that of a tag, and not of a field.
	Sent string
	Tag  bool
	// Name is that of the table or column, and ColumnID the column's UniqueID.
	Name     string
	ColumnID int32
}

// Holds reports whether c is a claim on the column.
func (c *Claim) Holds(column *Column) bool {
	return c.ColumnID == column.UniqueID && c.Name == column.Name
}

// ClaimedBy is the sender's name that the table is reserved for, or "".
func (t *Table) ClaimedBy() string {
	if t.Claim.Name != t.Name {
		return ""
	}
	return t.Claim.Sent
}

// ClaimNames claims a table and some of its columns. The first claim wins, and a later one is ignored.
type ClaimNames struct {
	TableID int64
	Sent    string
	// Columns are found by their names.
	Columns []Claim
}

// Applied is t with the claims that it grants, or t itself if there are none.
func (c *ClaimNames) Applied(t *Table) *Table {
	owner := t.ClaimedBy()
	if owner != "" && owner != c.Sent {
		return t
	}
	claims := slices.DeleteFunc(slices.Clone(t.ColumnClaims), func(old Claim) bool {
		at := t.ColumnByID(old.ColumnID)
		return at < 0 || !old.Holds(&t.Columns[at])
	})
	held := len(claims)
	for _, claim := range c.Columns {
		at := slices.IndexFunc(t.Columns, func(has Column) bool { return strings.EqualFold(has.Name, claim.Name) })
		if at < 0 {
			continue
		}
		claim.Name, claim.ColumnID = t.Columns[at].Name, t.Columns[at].UniqueID
		if !slices.ContainsFunc(claims, func(old Claim) bool {
			return old.ColumnID == claim.ColumnID || old.Sent == claim.Sent && old.Tag == claim.Tag
		}) {
			claims = append(claims, claim)
		}
	}
	if owner == c.Sent && len(claims) == held {
		return t
	}
	next := *t
	next.Claim, next.ColumnClaims = Claim{Sent: c.Sent, Name: t.Name}, claims
	return &next
}

func (c *ClaimNames) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	if next := c.Applied(t); next != t {
		next.ModIndex = s.index
		s.putTable(next)
	}
	return Result{ID: t.ID}, nil
}
