package duck

import (
	"errors"
	"fmt"
	"testing"

	"dorisgo/block"
)

// streamed has the numbers below rows, in blocks of a hundred, and then err unless that is nil.
func streamed(name string, rows int, err error) TableInput {
	return TableInput{Name: name, Columns: numberCols, Prefiltered: true, Rows: func(yield func(*block.Block, error) bool) {
		for first := 0; first < rows; first += 100 {
			if !yield(numbers(first, min(100, rows-first)), nil) {
				return
			}
		}
		if err != nil {
			yield(nil, err)
		}
	}}
}

func TestAJoinOfFewRowsNeedsNoTables(t *testing.T) {
	d, _ := open(t)
	const join = "FROM a JOIN b USING (n) JOIN c USING (n)"
	for _, tc := range []struct{ a, b, c, tables int }{
		{0, 5, 5, 0},
		{700, 700, fewJoinedRows - 1400, 0},
		{700, 700, fewJoinedRows - 1399, 3},
		{3000, 250, 250, 3},
		{250, 3000, 250, 3},
	} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			tables := []TableInput{streamed("a", tc.a, nil), streamed("b", tc.b, nil), streamed("c", tc.c, nil)}
			if got := single(t, d, &Query{SQL: "SELECT count(*) " + join, Tables: tables}); got != int64(min(tc.a, tc.b, tc.c)) {
				t.Errorf("%d rows", got)
			}
			if got := single(t, d, &Query{SQL: "SELECT count(*) FROM duckdb_tables() WHERE temporary", Tables: tables}); got != int64(tc.tables) {
				t.Errorf("%d tables", got)
			}
			broken := errors.New("broken")
			tables[1] = streamed("b", tc.b, broken)
			if _, _, err := all(t, d, &Query{SQL: join, Tables: tables}); !errors.Is(err, broken) {
				t.Errorf("got %v, want %v", err, broken)
			}
		})
	}
}
