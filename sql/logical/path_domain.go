package logical

import (
	"maps"
	"slices"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// A path has a domain for each way in which conditions read it: as it is stored, as a text, or as a number. The
// domain of the stored JSON is like that of any column. The others are only tests by which a scan drops rows
// early, so they guarantee no condition.

// kinds is more than the number of value.Kinds.
const kinds = 256

// readingKey is the index in TableRef.Domain of a path that is read as a kind. It follows those of the table's columns.
func (r *TableRef) readingKey(path int, as value.Kind) int {
	return len(r.Table.Columns) + path*kinds + int(as)
}

// reading is the inverse of readingKey. The kind is value.Invalid for one of the table's columns.
func (r *TableRef) reading(key int) (path int, as value.Kind) {
	if key < len(r.Table.Columns) {
		return 0, value.Invalid
	}
	key -= len(r.Table.Columns)
	return key / kinds, value.Kind(key % kinds)
}

// isTest reports whether the set with an index in Domain is that of a converted path.
func (r *TableRef) isTest(key int) bool {
	_, as := r.reading(key)
	return as != value.Invalid && as != value.Variant
}

// domainKey is the index in the table's Domain of a column, a path or a converted path, and the type of its set.
func (s *solver) domainKey(x *expr.Node) (key int, typ value.Type, ok bool) {
	if column, ok := s.ref.ColumnIndex(x); ok {
		return column, x.Type, x.Type.Kind != value.Variant
	}
	typ = x.Type
	if as, ok := function.ConvertedVariant(x); ok {
		x, typ = x.Args[0], as
	}
	c := ColumnOf(x)
	if c == nil || c.Path == "" || c.Table.number != s.ref.number || !s.ref.stored() {
		return 0, typ, false
	}
	return s.ref.readingKey(c.Index, typ.Kind), typ, true
}

// unquoted is the VARIANT of which x is the text, or else x. Both are NULL in the same rows.
func unquoted(x *expr.Node) *expr.Node {
	if as, ok := function.ConvertedVariant(x); ok && as.IsVar() {
		return x.Args[0]
	}
	return x
}

// solveStored is solve for a path, or its text, that is tested for equality with texts. It is nil for anything else.
func (s *solver) solveStored(x *expr.Node, o domain.Order, constants []*expr.Node, join func(...domain.Set) domain.Set) domain.Columns {
	path := unquoted(x)
	key, typ, ok := s.domainKey(path)
	if !ok || typ.Kind != value.Variant || o != domain.Equal && o != domain.Equal.Negated() || len(constants) > maxOperands {
		return nil
	}
	sets := make([]domain.Set, len(constants))
	for i, c := range constants {
		text, ok := function.StoredConstant(c)
		if path != x {
			text, ok = function.TextConstant(c)
		}
		if !ok {
			return nil
		}
		sets[i] = domain.Compared(typ, domain.Equal, value.AppendQuoted(nil, []byte(text)))
		if value.ValidJSON([]byte(text)) && text[0] != '"' { // the number 7 has the text of the string "7"
			sets[i] = domain.Union(sets[i], domain.Compared(typ, domain.Equal, []byte(text)))
		}
		if o != domain.Equal {
			sets[i] = domain.Intersection(sets[i].Complement(), domain.NotNull(typ))
		}
	}
	return domain.Columns{key: join(sets...)}
}

// PathDomains are the sets of Domain for Paths, by their places in Stored.
func (r *TableRef) PathDomains() (stored []*bepb.ColumnDomain, tests []*bepb.PathTest) {
	for _, key := range slices.Sorted(maps.Keys(r.Domain)) {
		path, as := r.reading(key)
		if as == value.Invalid || !r.paths[path].used || r.Plain {
			continue
		}
		set := schema.SetToPB(int(r.place(&Column{Index: path, Path: r.paths[path].path})), r.Domain[key])
		switch {
		case as == value.Variant:
			stored = append(stored, set)
		case !set.Null && r.Shortcut.GetSummary() == nil: // as for patterns
			tests = append(tests, &bepb.PathTest{Kind: uint32(as), Values: set})
		}
	}
	return stored, tests
}

// DescribeDomain is Domain for EXPLAIN.
func (r *TableRef) DescribeDomain() string {
	cols, sets := r.Table.Stored(), domain.Columns{}
	for _, key := range slices.Sorted(maps.Keys(r.Domain)) {
		path, as := r.reading(key)
		if as == value.Invalid {
			sets[key] = r.Domain[key]
			continue
		}
		name := r.Table.Columns[r.paths[path].column].Name
		for key := range r.paths[path].path.Keys() {
			name += "[" + key + "]"
		}
		if as != value.Variant {
			name += " as " + value.Type{Kind: as}.String()
		}
		sets[len(cols)], cols = r.Domain[key], append(cols, value.Column{Name: name})
	}
	return sets.Describe(cols)
}
