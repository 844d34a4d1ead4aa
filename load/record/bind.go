package record

import (
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// Resolve sets t.Name to the table that its rows belong in. find returns nil if there is no such table.
//
// An alias that exists goes before a plain name without a claim, here and for columns. So rows stay
// together after their rival is dropped, and after a dump, which has no claims.
func (t *Table) Resolve(find func(name string) *meta.Table) {
	t.Name = t.plain
	has := find(t.plain)
	if has != nil && has.ClaimedBy() == t.Sent {
		return
	}
	free := func(has *meta.Table) bool { return has == nil || has.ClaimedBy() == "" || has.ClaimedBy() == t.Sent }
	for n := 1; ; n++ {
		alias := t.alias(n)
		if other := find(alias); free(other) {
			if other != nil || !free(has) {
				t.Name = alias
			}
			return
		}
	}
}

// Binding says where the columns of a Table go in a stored table.
type Binding struct {
	// Places are indexes in its visible columns, -1 for those that it lacks.
	Places []int
	// Names are what SQL calls them. Unclaimed has the meta.Claim.Sent of those that still need a
	// claim, and "" for the others. Both are nil if all columns exist and have their claims.
	Names, Unclaimed []string
}

// Name is what SQL calls column i of the Table that was bound to stored.
func (b *Binding) Name(stored *meta.Table, i int) string {
	if at := b.Places[i]; at >= 0 {
		return stored.Columns[at].Name
	}
	return b.Names[i]
}

// presence says whether one of a row's values goes to a stored column.
func (b *Binding) presence(values []Value, at int) Presence {
	if slices.ContainsFunc(values, func(v Value) bool { return b.Places[v.Column] == at }) {
		return Present
	}
	return Absent
}

// Bind gives each of t's columns a column of its own in stored, which may have none yet.
func (t *Table) Bind(stored *meta.Table) Binding {
	if stored == t.bound && len(t.Columns) <= len(t.places) {
		return Binding{Places: t.places[:len(t.Columns)]}
	}
	has, claims := stored.Visible(), stored.ColumnClaims
	b := Binding{Places: make([]int, len(t.Columns))}
	at, claim := -1, -1
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Role == ByName {
			at = indexFrom(at+1, len(has), func(j int) bool { return has[j].Name == c.Name || strings.EqualFold(has[j].Name, c.Name) })
		} else {
			sent := claimName(c.Name)
			claim = indexFrom(claim+1, len(claims), func(j int) bool { return claims[j].Sent == sent && claims[j].Tag == (c.Role == Tag) })
			at = indexFrom(at+1, len(has), func(j int) bool { return claim >= 0 && claims[claim].Holds(&has[j]) })
		}
		b.Places[i] = at
	}
	if slices.Contains(b.Places, -1) {
		newBinder(t, stored, &b).bindRest()
	} else {
		t.bound, t.places = stored, b.Places
	}
	return b
}

// indexFrom searches n places, starting at the likeliest: senders mostly keep their order.
func indexFrom(start, n int, match func(int) bool) int {
	for i := range n {
		i += start
		if i >= n {
			i -= n
		}
		if match(i) {
			return i
		}
	}
	return -1
}

// binder finds names for the tags and fields that have no claim.
type binder struct {
	*Binding
	wanted []Column
	has    []meta.Column
	// places and taken are by caseless names.
	places map[string]int
	taken  map[string]bool
}

func newBinder(t *Table, stored *meta.Table, into *Binding) *binder {
	b := &binder{into, t.Columns, stored.Visible(), map[string]int{}, map[string]bool{}}
	b.Names, b.Unclaimed = make([]string, len(t.Columns)), make([]string, len(t.Columns))
	for i := range b.has {
		b.places[caseless(b.has[i].Name)] = i
	}
	for _, claim := range stored.ColumnClaims {
		if at, ok := b.places[caseless(claim.Name)]; ok && claim.Holds(&b.has[at]) {
			b.taken[caseless(claim.Name)] = true
		}
	}
	for i, c := range t.Columns {
		if c.Role == ByName {
			b.Names[i], b.taken[caseless(c.Name)] = c.Name, true
		} else if at := b.Places[i]; at >= 0 {
			b.Names[i] = b.has[at].Name
		}
	}
	return b
}

func (b *binder) bindRest() {
	for i := range b.wanted {
		b.takeExisting(i, b.wanted[i].alias(1))
	}
	for i, c := range b.wanted {
		if at, ok := b.places[caseless(c.Name)]; ok && b.has[at].Name == c.Name && c.kind.Fits(b.has[at].Type) {
			b.take(i, c.Name)
		}
	}
	for i, c := range b.wanted {
		if ddl.CheckNewColumnName(c.Name) == nil {
			b.take(i, c.Name)
		}
	}
	for i := range b.wanted {
		for n := 1; b.Names[i] == ""; n++ {
			b.take(i, b.wanted[i].alias(n))
		}
	}
}

func (b *binder) takeExisting(i int, name string) {
	if _, ok := b.places[caseless(name)]; ok {
		b.take(i, name)
	}
}

// take gives a column a name, unless it has one or the name is taken.
func (b *binder) take(i int, name string) {
	key := caseless(name)
	if b.Names[i] != "" || b.taken[key] {
		return
	}
	if at, ok := b.places[key]; ok {
		b.Places[i], name = at, b.has[at].Name
	}
	b.Names[i], b.Unclaimed[i], b.taken[key] = name, claimName(b.wanted[i].Name), true
}
