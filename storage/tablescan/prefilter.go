package tablescan

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// Prefilter chooses rows by some of their columns, in any way. The query tests the passing rows again, so
// a Reader applies it only to avoid assembling split documents.
type Prefilter struct {
	Columns []int
	// Passing gets blocks with an INT that counts through their rows from 0, and then the Columns. It returns the ascending
	// numbers of the rows that pass, or false if it cannot tell. It is called from several goroutines.
	Passing func(context.Context, []*block.Block) (rows []int32, ok bool)
}

const (
	// A call of Prefilter.Passing takes about as long as assembling documents from prefilterCost values.
	prefilterCost = 8192
	// After a call in which most rows have passed, the next prefilterPause calls are left out.
	prefilterPause = 8
)

// prefiltering is a Reader's state for Request.Prefilter.
type prefiltering struct {
	// tested has a block for each unit.
	tested []*block.Block
	piece  block.Block
	pause  int
}

// ReadPassing is ReadColumns for several units, without the rows that fail the Prefilter. It reports false if that would not pay.
func (r *Reader) ReadPassing(ctx context.Context, units []*Unit, b *block.Block, columns []int) (done bool, _ error) {
	p, state := r.scan.Prefilter, &r.prefilter
	state.pause--
	if p == nil || state.pause >= 0 || !slices.ContainsFunc(units, func(u *Unit) bool { return p.untestedParts(u, columns) > 0 }) {
		return false, nil
	}
	selected, passing, err := r.selectPassing(ctx, units, columns)
	if err != nil {
		return false, err
	}
	first, into := int32(0), b
	for i, u := range units {
		var places, rows []int32
		for ; len(passing) > 0 && int(passing[0]-first) < len(selected[i]); passing = passing[1:] {
			places, rows = append(places, passing[0]-first), append(rows, selected[i][passing[0]-first])
		}
		err := r.fill(ctx, u, into, columns, len(rows), func(dst *block.Column, column int) error {
			if at := slices.Index(p.Columns, column); at >= 0 {
				dst.Gather(state.tested[i].Col(1+at), places)
				return nil
			}
			return u.gather(&r.file, dst, &u.source.layout.columns[column], rows)
		})
		if err != nil {
			return false, err
		}
		if into != b && into.Rows() > 0 {
			b.AppendBlock(into)
		}
		first, into = first+int32(len(selected[i])), &state.piece
	}
	return true, nil
}

// selectPassing returns what Select does for each unit, and what Prefilter.Passing says of all those rows.
func (r *Reader) selectPassing(ctx context.Context, units []*Unit, columns []int) (selected [][]int32, passing []int32, _ error) {
	p, state := r.scan.Prefilter, &r.prefilter
	var count, parts int
	for i, u := range units {
		if i == len(state.tested) {
			state.tested = append(state.tested, new(block.Block))
		}
		rows, err := r.Select(ctx, u)
		if err == nil {
			err = r.readTested(ctx, u, state.tested[i], rows, count)
		}
		if err != nil {
			return nil, nil, err
		}
		selected = append(selected, slices.Clone(rows))
		count, parts = count+len(rows), parts+len(rows)*p.untestedParts(u, columns)
	}
	if parts < prefilterCost {
		return selected, vector.All(count), nil
	}
	passing, ok := p.Passing(ctx, state.tested[:len(units)])
	if !ok {
		passing = vector.All(count)
	}
	if 2*len(passing) > count {
		state.pause = prefilterPause
	}
	return selected, passing, nil
}

// readTested makes a block for Prefilter.Passing, whose numbers begin with first.
func (r *Reader) readTested(ctx context.Context, u *Unit, b *block.Block, rows []int32, first int) error {
	columns := r.scan.Prefilter.Columns
	r.types = append(r.types[:0], value.Type{Kind: value.Int})
	for _, column := range columns {
		r.types = append(r.types, r.scan.Columns[column].Type)
	}
	b.Reuse(r.types)
	if len(rows) == 0 {
		return nil
	}
	for i := range rows {
		b.Col(0).AppendInt64(int64(first + i))
	}
	f := u.source.file(ctx)
	defer f.close()
	for i, column := range columns {
		if err := u.gather(f, b.Col(1+i), &u.source.layout.columns[column], rows); err != nil {
			return u.source.failed(err)
		}
	}
	b.EndRows(len(rows))
	return nil
}

// untestedParts counts the stored values that need not be assembled for a row that fails.
func (p *Prefilter) untestedParts(u *Unit, columns []int) (n int) {
	for _, i := range columns {
		if c := &u.source.layout.columns[i]; c.parts != nil && !c.nullTested() && !slices.Contains(p.Columns, i) {
			n += len(c.parts.Columns)
		}
	}
	return n
}
