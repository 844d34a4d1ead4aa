package schema

import (
	"dorisgo/rpc/bepb"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// SetToPB is the wire form of the set of a relation's column.
func SetToPB(column int, s domain.Set) *bepb.ColumnDomain {
	bound := func(b domain.Bound) []byte { return append([]byte{byte(b.Side)}, b.Value...) }
	out := &bepb.ColumnDomain{Column: int32(column), Null: s.Null}
	for _, r := range s.Ranges {
		out.Bounds = append(out.Bounds, bound(r.Low), bound(r.High))
	}
	return out
}

// SetFromPB is the inverse of SetToPB, for a relation with these columns.
func SetFromPB(d *bepb.ColumnDomain, cols []value.Column) domain.Set {
	return SetOfType(d, cols[d.Column].Type)
}

// SetOfType is SetFromPB for values that have another type than their column.
func SetOfType(d *bepb.ColumnDomain, t value.Type) domain.Set {
	bound := func(b []byte) domain.Bound { return domain.Bound{Side: domain.Side(b[0]), Value: b[1:]} }
	s := domain.Set{Type: t, Null: d.Null}
	for i := 0; i+1 < len(d.Bounds); i += 2 {
		s.Ranges = append(s.Ranges, domain.Range{Low: bound(d.Bounds[i]), High: bound(d.Bounds[i+1])})
	}
	return s
}

// DomainFromPB has the sets of a relation by their columns' indexes in cols.
func DomainFromPB(sets []*bepb.ColumnDomain, cols []value.Column) domain.Columns {
	out := make(domain.Columns, len(sets))
	for _, d := range sets {
		out[int(d.Column)] = SetFromPB(d, cols)
	}
	return out
}
