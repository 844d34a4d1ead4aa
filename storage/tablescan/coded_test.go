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
		d, err := s.Divide(t.Context(), Query{Relations: 1})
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

func TestOnlyWhatStaysCachedIsReadCoded(t *testing.T) {
	r, cols := newRig(t, 16<<10), blocktest.Columns(bigint, text, text, value.Type{Kind: value.Decimal, Precision: 9})
	r.load(cols, r.rowsOf(cols, 3000, func(i int) []any { return []any{i, i % 5, i, i} }))
	grouping := Query{Relations: 1, Blocking: true}
	for _, tc := range []struct {
		name   string
		column int
		query  Query
		limit  int64
		want   bool
	}{
		{"numbers", 0, grouping, 0, true},
		{"a dictionary", 1, grouping, 0, true},
		{"distinct texts", 2, grouping, 0, false},
		{"wide numbers", 3, grouping, 0, false},
		{"a join", 0, Query{Relations: 2, Blocking: true}, 0, false},
		{"rows in order", 0, Query{Relations: 1}, 0, false},
		{"a small cache", 0, grouping, 1 << 10, false},
	} {
		r.cache = Cache{Limit: tc.limit}
		d, err := r.open(r.pin(), Request{Columns: cols[tc.column : tc.column+1]}).Divide(t.Context(), tc.query)
		if err != nil || d.Coded != tc.want {
			t.Errorf("%s: Coded is %t: %v", tc.name, d.Coded, err)
		}
	}
}
