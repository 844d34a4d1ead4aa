package tablescan

import (
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/value"
)

func TestUpdatedRowsAreReadCoded(t *testing.T) {
	r, cols := newRig(t, 16<<10), blocktest.Columns(bigint, text, value.Type{Kind: value.Int}, value.Type{Kind: value.TinyInt})
	cols[0].Key, cols[3].DeleteSign = true, true
	for _, step := range []int{1, 7, 11} {
		r.load(cols, r.rowsOf(cols, 3000/step, func(i int) []any { return []any{i * step, i % 5, -i, 0} }))
		s := r.open(r.pin(), Request{Columns: cols[:3]})
		d, err := s.Divide(t.Context(), false)
		r.must(err)
		want, err := r.read(s)
		r.must(err)
		got, reader, coded, dictionaries := block.New(want.Types()), s.NewReader(), &Coded{}, 0
		for _, u := range s.Units {
			r.must(reader.ReadCoded(t.Context(), u, coded, []int{0, 1, 2}))
			for i, codes := range coded.Codes {
				if len(codes) == 0 {
					got.Col(i).AppendColumn(coded.Rows.Col(i))
					continue
				}
				dictionaries++
				for _, code := range codes {
					got.Col(i).AppendFrom(coded.Rows.Col(i), int(code))
				}
			}
			got.EndRows(coded.Rows.Rows())
		}
		if d.Coded != (step > 1) || dictionaries == 0 || got.Rows() != 3000 || !slices.Equal(sortedRows(got), sortedRows(want)) {
			t.Errorf("step %d: %d rows with %d dictionaries, and Coded is %t", step, got.Rows(), dictionaries, d.Coded)
		}
	}
}
