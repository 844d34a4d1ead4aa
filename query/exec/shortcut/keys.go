package shortcut

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

// maxKeys bounds the combinations of keys that are looked up for a unit.
const maxKeys = 1 << 16

// keysOf has a row for each group that a unit may have, or is nil if these are unknown or too many.
// exact says that the unit stores all of them.
func (s *summary) keysOf(ctx context.Context, u *tablescan.Unit) (keys *block.Block, exact bool, _ error) {
	all, types, combinations, exact := make([]*block.Column, len(s.keys)), make([]value.Type, len(s.keys)), 1, true
	for i, column := range s.keys {
		values, stored, err := s.valuesOf(ctx, u, column)
		if values == nil {
			return nil, false, err
		}
		exact = exact && stored && min(combinations, values.Len()) == 1
		all[i], types[i], combinations = values, values.Type(), min(combinations*values.Len(), maxKeys+1)
	}
	if !exact && len(all) > 1 && s.credit > 0 && !u.Rowset().Inline() {
		if keys, err := s.keysOfRuns(ctx, u); keys != nil || err != nil {
			return keys, true, err
		}
	}
	if combinations > min(maxKeys, hashCost*u.Rows) {
		return nil, false, nil
	}
	keys, stride := block.New(types), 1
	for i, values := range all {
		if values.Len() == combinations {
			keys.Col(i).AppendColumn(values)
			continue
		}
		for n := range combinations {
			keys.Col(i).AppendFrom(values, n/stride%values.Len())
		}
		stride *= values.Len()
	}
	keys.EndRows(combinations)
	return keys, exact, nil
}

// keysOfRuns reads the keys where one of them changes, if all are stored as runs, as the tags of series are.
func (s *summary) keysOfRuns(ctx context.Context, u *tablescan.Unit) (*block.Block, error) {
	starts := []int32{0}
	for _, column := range s.keys {
		v, err := u.Vector(ctx, column)
		if err != nil {
			return nil, err
		}
		ends, _ := v.Runs()
		if ends == nil {
			s.credit -= u.Rows
			return nil, nil
		}
		starts = append(starts, ends[:len(ends)-1]...)
	}
	slices.Sort(starts)
	keys := new(block.Block)
	if err := s.reader.ReadRows(ctx, u, keys, s.keys, slices.Compact(starts)); err != nil {
		return nil, err
	}
	return keys, nil
}

// valuesOf is a column's dictionary, which is exact. Without one, it is the integers within close bounds, or nil.
func (s *summary) valuesOf(ctx context.Context, u *tablescan.Unit, column int) (_ *block.Column, exact bool, _ error) {
	values, err := u.Dictionary(ctx, column)
	typ := s.Scan.Columns[column].Type
	if values != nil || err != nil || typ.IsVar() {
		return values, true, err
	}
	stats, err := u.Stats(ctx, column)
	if !stats.Bounded {
		return nil, false, err
	}
	least, most := value.Int64FromBytes(stats.Min), value.Int64FromBytes(stats.Max)
	if uint64(most-least) >= uint64(u.Rows) {
		return nil, false, err
	}
	values = block.NewColumn(typ)
	for n := range most - least + 1 {
		values.AppendInt64(least + n)
	}
	if stats.Nulls != 0 {
		values.AppendNull()
	}
	return values, values.Len() == 1, nil
}

// inDomain reports whether the scan needs the group in a row of keys.
func (s *summary) inDomain(keys *block.Block, row int) bool {
	for i, column := range s.keys {
		set, ok := s.Scan.Domain[column]
		if c := keys.Col(i); ok && !set.Has(c.Raw(row), c.IsNull(row)) {
			return false
		}
	}
	return true
}
