package rowio

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// RuledOut counts the predicates, from the first one on, that the bounds in a cold rowset's stub rule out. It sends no request.
func (s *Store) RuledOut(ctx context.Context, rs *tablet.Rowset, predicates []block.Predicate) (int, error) {
	file, r, err := rowfile.Open(ctx, s.File(rs))
	if err != nil {
		return 0, err
	}
	defer file.Close()
	for i, p := range predicates {
		for group := range r.Groups() {
			if mayMatch(r, group, p) {
				return i, nil
			}
		}
	}
	return len(predicates), nil
}

// coldRowsLeft is Reader.RowsLeft. It fetches only the tested columns, of the row groups that a predicate may match.
func (s *Store) coldRowsLeft(ctx context.Context, rs *tablet.Rowset, predicates []block.Predicate) (int64, error) {
	file, r, err := rowfile.Open(ctx, s.File(rs))
	if err != nil {
		return 0, err
	}
	defer file.Close()
	if object, ok := file.(*cold.File); ok {
		object.Planned = true // reading ahead would fetch the other columns too
	}
	left, tested := rs.Rows, r.Stored(block.Tested(predicates))
	for group := range r.Groups() {
		if !slices.ContainsFunc(predicates, func(p block.Predicate) bool { return mayMatch(r, group, p) }) {
			continue
		}
		b := block.New(value.Types(tested))
		if err := r.ReadGroup(b, group, tested); err != nil {
			return 0, err
		}
		kept, err := b.Without(tested, predicates)
		if err != nil {
			return 0, err
		}
		left -= int64(b.Rows() - kept.Rows())
	}
	return left, nil
}

// mayMatch is false only if the bounds of a row group rule out a term of the predicate.
func mayMatch(r *parquet.Reader, group int, p block.Predicate) bool {
	return !slices.ContainsFunc(p, func(t block.Term) bool {
		stored := r.Stored([]value.Column{t.Column})
		if len(stored) == 0 || stored[0].Type != t.Column.Type {
			return false // the column was added or widened later
		}
		chunk, err := r.Chunk(group, &stored[0])
		if err != nil {
			return false
		}
		stats := chunk.Stats()
		if t.Op == block.IsNull {
			return stats.Nulls == 0
		}
		return stats.Bounded && outside(&t, stats.Min, stats.Max)
	})
}

// outside reports whether no value from least through most passes a term.
func outside(t *block.Term, least, most []byte) bool {
	compare := func(bound []byte, i int) int { return value.Compare(t.Column.Type, bound, t.Values.Col(0).Raw(i)) }
	switch t.Op {
	case block.In:
		for i := range t.Values.Rows() {
			if compare(least, i) <= 0 && compare(most, i) >= 0 {
				return false
			}
		}
		return true
	case block.Less:
		return compare(least, 0) >= 0
	case block.LessEqual:
		return compare(least, 0) > 0
	case block.Greater:
		return compare(most, 0) <= 0
	case block.GreaterEqual:
		return compare(most, 0) < 0
	}
	return false
}
