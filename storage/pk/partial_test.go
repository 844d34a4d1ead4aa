package pk

import (
	"testing"

	"dorisgo/block"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

func TestKeptAreWhatAnyRowOmits(t *testing.T) {
	cols := []value.Column{{Name: "k", Key: true}, {Name: "a"}, {Name: "b"}, {Name: "c"}}
	text := rowset.GivenColumn.Type
	rows := block.New([]value.Type{text, text, text, text, text})
	for _, omitted := range []int{1, 3} {
		letters := []byte{rowset.Given, rowset.Given, rowset.Given, rowset.Given, rowset.Given}
		letters[omitted] = rowset.Omitted
		for i := range rows.NumCols() {
			rows.Col(i).AppendBytes(letters)
		}
		rows.EndRow()
	}
	got := ""
	for _, c := range Kept(cols, rows) {
		got += c.Name
	}
	if got != "ac" {
		t.Errorf("kept the columns %q, want ac", got)
	}
}
