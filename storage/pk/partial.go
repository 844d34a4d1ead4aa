package pk

import (
	"bytes"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

func (e entry) live() bool { return e.exists() && !e.deleted }

// update is the rows of a partial update that have one key, and what holds it.
type update struct {
	first, end int
	holder     entry
}

// source is where a value of a row in the making comes from.
type source struct {
	col *block.Column
	row int
}

// stretch is consecutive values of a column.
type stretch struct {
	source
	n int
}

// add takes the next value for dst, which gets it with a later call or with flush.
func (s *stretch) add(dst *block.Column, next source) {
	if next.col != s.col || next.row != s.row+s.n {
		s.flush(dst)
		*s = stretch{source: next}
	}
	s.n++
}

func (s *stretch) flush(dst *block.Column) {
	if s.n > 0 && s.n == s.col.Len() {
		dst.AppendColumn(s.col)
		return
	}
	for i := range s.n {
		dst.AppendFrom(s.col, s.row+i)
	}
}

// Kept returns the columns whose old values some rows of a partial update keep.
func Kept(cols []value.Column, rows *block.Block) (kept []value.Column) {
	omitted := make([]bool, len(cols))
	for row := range rows.Rows() {
		given := rows.Col(len(cols)).Raw(row)
		for i := range omitted {
			omitted[i] = omitted[i] || given[i] == rowset.Omitted
		}
	}
	for i, c := range cols {
		if omitted[i] {
			kept = append(kept, c)
		}
	}
	return kept
}

// Complete applies rows of a partial update, in order, to what holds their keys so far, and
// returns one whole row or delete for each key that changes. rows are sorted by key and
// have cols, then rowset.GivenColumn. It changes nothing: that is for Add.
//
// It names each old row that it needs to want, and then gets them, in that order, from fetch.
// They have the columns kept, which are those of Kept.
func (p *Publish) Complete(cols, kept []value.Column, rows *block.Block, want func(Hit) error, fetch func() (*block.Block, error)) (*block.Block, error) {
	updates, err := p.updates(rowset.KeyColumns(cols), rows, want)
	if err != nil {
		return nil, err
	}
	old, err := fetch()
	if err != nil {
		return nil, err
	}
	m := merger{
		rows: rows, cells: make([]source, len(cols)),
		sign: slices.IndexFunc(cols, isSign), sequence: slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence }),
	}
	oldCols := make([]*block.Column, len(cols))
	for i, n := 0, 0; n < len(kept); i++ {
		if cols[i].UniqueID == kept[n].UniqueID {
			oldCols[i], n = old.Col(n), n+1
		}
	}
	out, stretches, next := block.New(value.Types(cols)), make([]stretch, len(cols)), 0
	for _, u := range updates {
		switch {
		case u.holder.live():
			for i := range cols {
				m.cells[i] = source{oldCols[i], next}
			}
			next++
		case u.holder.exists() && m.sequence >= 0:
			sequence := block.New([]value.Type{cols[m.sequence].Type})
			if err := DecodeKey(sequence, u.holder.sequence); err != nil {
				return nil, err
			}
			m.cells[m.sequence] = source{sequence.Col(0), 0}
		}
		if m.apply(u) {
			for i, c := range m.cells {
				stretches[i].add(out.Col(i), c)
			}
			out.EndRow()
		}
	}
	for i := range stretches {
		stretches[i].flush(out.Col(i))
	}
	return out, nil
}

func (p *Publish) updates(keys []int, rows *block.Block, want func(Hit) error) (out []update, err error) {
	for i := range rows.Rows() {
		if i > 0 && rows.CompareRows(keys, i-1, i) == 0 {
			out[len(out)-1].end++
			continue
		}
		key := rows.AppendKey(nil, keys, i)
		holder, _, err := p.find(key)
		if err == nil && holder.live() {
			err = want(Hit{holder.Row, key, holder.stored})
		}
		if err != nil {
			return nil, err
		}
		if p.forgotten(holder) {
			holder = entry{}
		}
		holder.sequence, holder.stored = bytes.Clone(holder.sequence), nil
		out = append(out, update{i, i + 1, holder})
	}
	return out, nil
}

type merger struct {
	rows           *block.Block
	sign, sequence int
	cells          []source
}

// apply changes cells, which start as the holder's, and reports whether any row took effect.
func (m *merger) apply(u update) (changed bool) {
	n, live, highest := len(m.cells), u.holder.live(), u.holder.sequence
	for row := u.first; row < u.end; row++ {
		given := m.rows.Col(n).Raw(row)
		if !live && given[n] == rowset.OnlyUpdate {
			continue // deleted since the load checked
		}
		// Even a delete passes its sequence value on, or its key could not come back.
		inherits := len(highest) > 0 && given[m.sequence] == rowset.Omitted
		if m.sequence >= 0 && !inherits {
			sequence := m.rows.AppendKey(nil, []int{m.sequence}, row)
			if bytes.Compare(sequence, highest) < 0 {
				continue
			}
			highest = sequence
		}
		for i := range m.cells {
			if keeps := live && given[i] == rowset.Omitted || inherits && i == m.sequence; !keeps {
				m.cells[i] = source{m.rows.Col(i), row}
			}
		}
		live, changed = m.rows.Col(m.sign).Int64(row) == 0, true
	}
	return changed
}
