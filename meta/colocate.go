package meta

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// Colocation names a group of tables whose equal buckets belong on the same backends. A
// group has no record of its own: it is the tables that name it in colocate_with, and its
// buckets belong wherever those of its oldest table are.
type Colocation struct {
	// DBID is 0 for a group that spans databases.
	DBID int64
	Name string
}

// globalColocation starts the name of a group that spans databases.
const globalColocation = "__global__"

// Colocation is the table's group; its Name is empty if there is none.
func (t *Table) Colocation() Colocation {
	if strings.HasPrefix(t.Props.ColocateWith, globalColocation) {
		return Colocation{Name: t.Props.ColocateWith}
	}
	return Colocation{t.DBID, t.Props.ColocateWith}
}

// Colocations are the tables of each group, oldest first. It walks all tables.
func (s *State) Colocations() map[Colocation][]*Table {
	groups := map[Colocation][]*Table{}
	for _, t := range s.tables {
		if g := t.Colocation(); g.Name != "" {
			groups[g] = append(groups[g], t)
		}
	}
	for _, tables := range groups {
		slices.SortFunc(tables, func(a, b *Table) int { return cmp.Compare(a.ID, b.ID) })
	}
	return groups
}

// Guide is the partition with whose buckets those of a group belong, nil if it has none.
func Guide(group []*Table) *Partition {
	for _, t := range group {
		if len(t.Partitions) > 0 {
			return t.Partitions[0]
		}
	}
	return nil
}

// checkColocation refuses a table that does not fit the others of its group.
func (s *State) checkColocation(t *Table) error {
	g := t.Colocation()
	if g.Name == "" {
		return nil
	}
	if len(t.DistCols) == 0 {
		return doriserr.New(doriserr.BadProperty, "colocate_with needs DISTRIBUTED BY HASH, and table '%s' is distributed at random", t.Name)
	}
	other := func(buckets int) bool { return buckets != 0 && buckets != t.Buckets }
	if other(int(t.Props.Dynamic.Buckets)) || slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return other(len(p.Tablets)) }) {
		return doriserr.New(doriserr.BadProperty, "Colocate tables must have same bucket num: each partition of table '%s' needs %d", t.Name, t.Buckets)
	}
	others := slices.DeleteFunc(s.Colocations()[g], func(o *Table) bool { return o.ID == t.ID })
	if len(others) == 0 {
		return nil
	}
	differs := func(what string, got, want any) error {
		return doriserr.New(doriserr.BadProperty, "Colocate tables must have same %s: %v should be %v, as in group '%s'", what, got, want, g.Name)
	}
	switch o := others[0]; {
	case t.Buckets != o.Buckets:
		return differs("bucket num", t.Buckets, o.Buckets)
	case t.Props.ReplicationNum != o.Props.ReplicationNum:
		return differs("replication allocation", t.Props.ReplicationNum, o.Props.ReplicationNum)
	case !slices.EqualFunc(t.DistTypes(), o.DistTypes(), sameButForLength):
		return differs("distribution column types", t.DistTypes(), o.DistTypes())
	}
	return nil
}

// DistTypes are the types of the HASH columns.
func (t *Table) DistTypes() []value.Type {
	return each(t.DistCols, func(i int) value.Type { return t.Columns[i].Type })
}

// sameButForLength ignores the declared length of a text, as the bucket hash does.
func sameButForLength(a, b value.Type) bool {
	a.Length = b.Length
	return a == b
}
