package sniff

import (
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// The time that a header takes grows with the square of its width.
func TestRowsWiderThanAnyTable(t *testing.T) {
	effort.Needs(t, effort.Broad)
	wide := strings.Repeat("name,", 100_000) + "id\n"
	for _, text := range []string{wide + strings.Repeat("1,", 100_000) + "1\n", wide + "1,Amy\n2,Bob\n"} {
		for _, got := range []string{outcome(t, text, Options{}, nil), outcome(t, text, Options{}, people)} {
			if !strings.Contains(got, "line 1 has 100001 fields") {
				t.Errorf("got %.200s", got)
			}
		}
	}
}

func TestCellsAreBounded(t *testing.T) {
	row := strings.Repeat(",", 2*maxCells) + "x"
	d := dialect{separator: ",", eol: "\n", quote: '"'}
	records := d.records([]byte(row+"\n1,2\n"), 0, 2)
	if len(records) != 2 || len(records[0].cells) != maxCells || records[0].raw != row || records[1].raw != "1,2" {
		t.Errorf("%d records, the first with %d cells", len(records), len(records[0].cells))
	}
}
