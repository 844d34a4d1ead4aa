package tablescan

import (
	"context"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// valueSet collects distinct values.
type valueSet struct {
	values *block.Column
	seen   map[string]bool
}

func newValueSet(t value.Type) valueSet {
	return valueSet{block.NewColumn(t), map[string]bool{}}
}

func (s valueSet) add(c *block.Column) {
	var key []byte
	for row := range c.Len() {
		key = c.AppendKey(key[:0], row)
		if !s.seen[string(key)] {
			s.seen[string(key)] = true
			s.values.AppendFrom(c, row)
		}
	}
}

// distinct makes the dictionary of an inline rowset.
func (u *Unit) distinct(f *file, c *column) (*vector.Vector, error) {
	return cached(u.source, u.key(dictionaryKind, c), func() (*vector.Vector, int, error) {
		v, err := u.vector(f, c)
		if err != nil {
			return nil, 0, err
		}
		all, set := block.NewColumn(c.wanted.Type), newValueSet(c.wanted.Type)
		v.Gather(all, vector.All(u.Rows))
		set.add(all)
		return measured(vector.Plain(set.values), nil)
	})
}

// FileDictionary is the union of a column's dictionaries in the unit's file. It is nil if a row
// group has none, if the file is cold, or if it would exceed maxCachedBytes.
func (u *Unit) FileDictionary(ctx context.Context, column int) (*block.Column, error) {
	src, c := u.source, &u.source.layout.columns[column]
	if c.stored == nil || src.Inline() || src.Cold() {
		return nil, nil
	}
	whole := Unit{source: src, number: -1}
	values, err := cached(src, whole.key(dictionaryKind, c), func() (*block.Column, int, error) {
		o, err := src.outline(ctx)
		f, set := src.file(ctx), newValueSet(c.wanted.Type)
		defer f.close()
		for i := range o.ends {
			v, err := (&Unit{source: src, number: int32(i)}).dictionary(f, c)
			if v == nil || len(set.values.Data()) > maxCachedBytes {
				return nil, 0, err
			}
			set.add(v.Column())
		}
		return set.values, vector.Plain(set.values).MemSize(), err
	})
	return values, src.failed(err)
}
