package meta

import "slices"

// IndexKind is the clause that declares an index. The texts are in the log.
type IndexKind string

// The kinds of indexes. SearchIndex is Doris', the others are MySQL's.
const (
	PrimaryKey    IndexKind = "PRIMARY KEY"
	UniqueIndex   IndexKind = "UNIQUE KEY"
	PlainIndex    IndexKind = "KEY"
	FulltextIndex IndexKind = "FULLTEXT KEY"
	SearchIndex   IndexKind = "INDEX"
	ForeignKey    IndexKind = "FOREIGN KEY"
	Check         IndexKind = "CHECK"
)

// IsConstraint reports whether the kind is a rule about rows, with no index behind it.
func (k IndexKind) IsConstraint() bool { return k == ForeignKey || k == Check }

// Index is an index or a constraint as it was declared. Only inverted indexes have an effect
// (package sql/inverted). The rest are kept for clients that compare a table with their model.
type Index struct {
	Name    string
	Kind    IndexKind
	Columns []string
	// Detail is the condition of a Check, what follows USING in an index that IsSearch, or Enforced.
	Detail string
	// References is set for a ForeignKey.
	References *Reference
}

// IsSearch reports whether the index is one of Doris': a SearchIndex, or the same in the spelling of a PlainIndex.
func (x *Index) IsSearch() bool {
	return x.Kind == SearchIndex || x.Kind == PlainIndex && x.Detail != ""
}

// Reference is the target of a foreign key. Fields that the statement left out are empty.
type Reference struct {
	DB, Table          string
	Columns            []string
	OnDelete, OnUpdate string
}

// Enforced is the Detail of each PrimaryKey that was declared after release 0.8.0.
const Enforced = "ENFORCED"

// EnforcesKey reports whether loads must refuse duplicate keys too. In other tables, RefuseDuplicates binds only INSERT.
func (t *Table) EnforcesKey() bool {
	return t.Props.RefuseDuplicates && slices.ContainsFunc(t.Indexes, func(x Index) bool { return x.Kind == PrimaryKey && x.Detail == Enforced })
}

// HasPrimaryKey reports whether the table's key was declared as MySQL's PRIMARY KEY.
func (t *Table) HasPrimaryKey() bool {
	return slices.ContainsFunc(t.Indexes, func(x Index) bool { return x.Kind == PrimaryKey })
}
