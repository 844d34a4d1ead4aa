package program

import (
	"context"

	"dorisgo/block"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// maxShapes bounds those of a Batch, which might otherwise push all other plans out of the cache.
const maxShapes = 64

// Batch collects formulas without Columns, and computes those of one shape as the rows of one run. Its zero value is empty.
type Batch struct {
	// open has the last group of each shape.
	open   map[itemShape]*group
	groups []*group
	bytes  int
}

type itemShape struct {
	sql string
	typ value.Type
}

type group struct {
	formula   *translate.Formula
	constants *block.Block
	// places has the place of each row's value among the results.
	places []int
}

// Add adds a formula whose value is to have a place among the results. It reports false if the batch has no room.
func (b *Batch) Add(f *translate.Formula, place int) bool {
	if b.open == nil {
		b.open = map[itemShape]*group{}
	}
	key := itemShape{f.SQL, f.Types[0]}
	g := b.open[key]
	if g == nil || len(g.places) == MaxRows {
		g = &group{formula: f, constants: newConstants(f)}
		b.open[key], b.groups = g, append(b.groups, g)
	}
	for i, constant := range f.Constants {
		appendConstant(g.constants.Col(i), constant, 1)
		b.bytes += len(constant.Text)
	}
	g.constants.EndRow()
	g.places = append(g.places, place)
	return len(b.open) <= maxShapes && b.bytes <= maxBytes
}

// RunBatch calls result for each formula of a batch. If it reports false, the caller runs the statement's own query.
func (c *Cache) RunBatch(ctx context.Context, b *Batch, result func(place int, values *block.Column, row int)) bool {
	bytes := 0
	for _, g := range b.groups {
		out := c.run(ctx, g.formula, g.constants)
		if out == nil || bytes+out.Bytes() > maxBytes {
			return false
		}
		bytes += out.Bytes()
		for row, place := range g.places {
			result(place, out.Col(0), row)
		}
	}
	return true
}
