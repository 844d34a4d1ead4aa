package pk

import (
	"bytes"
	"encoding/hex"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
)

// sampleRow has a value of each width, an empty text and a NULL.
func sampleRow(t testing.TB) ([]value.Column, *block.Block) {
	types := []value.Type{
		{Kind: value.TinyInt}, {Kind: value.SmallInt}, {Kind: value.Float}, {Kind: value.DateTime, Scale: 3},
		{Kind: value.Decimal, Precision: 9, Scale: 2}, {Kind: value.String}, {Kind: value.String}, {Kind: value.Int},
	}
	b, cols := block.New(types), make([]value.Column, len(types))
	for i, text := range []string{"-1", "258", "-2", "1970-01-01 00:00:00.001", "2.55", "ab", "", "NULL"} {
		cols[i] = value.Column{UniqueID: int32(i), Type: types[i], RowStore: true}
		if text == "NULL" {
			b.Col(i).AppendNull()
		} else if err := b.Col(i).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	b.EndRow()
	return cols, b
}

func TestRowReadsAsProjected(t *testing.T) {
	cols, b := sampleRow(t)
	stored := appendRow(nil, cols, b, 0)
	const golden = "0700020002ff01030003020102070005000000c0030b0309e80300000000000004090211ff000000000000000000000000000000050e00036162060e000107040000"
	if got := hex.EncodeToString(stored); got != golden {
		t.Errorf("the format changed: got %s", got)
	}
	text := value.Type{Kind: value.String}
	want := slices.Concat([]value.Column{
		{UniqueID: 4, Type: value.Type{Kind: value.Decimal, Precision: 12, Scale: 4}}, {UniqueID: 0, Type: value.Type{Kind: value.BigInt}},
		{UniqueID: 3, Type: text}, {UniqueID: 8, Type: text}, {UniqueID: 9, Type: text, Default: new("added")},
	}, cols)
	projected, err := b.Project(cols, want)
	if err != nil {
		t.Fatal(err)
	}
	d, got := RowDecoder{Columns: want}, block.New(value.Types(want))
	cols[7].RowStore = false
	if ok, err := d.Append(got, appendRow(nil, cols, b, 0)); ok || err != nil {
		t.Errorf("a row without one of its columns: %t, %v", ok, err)
	}
	if ok, err := d.Append(got, stored); !ok || !bytes.Equal(block.AppendEncoded(nil, got), block.AppendEncoded(nil, projected)) {
		t.Errorf("got %v, %v, want %v", got, err, projected)
	}
}

func TestRowCutWithinAValueIsRefused(t *testing.T) {
	cols, b := sampleRow(t)
	stored := appendRow(nil, cols, b, 0)
	var whole RowDecoder
	if _, err := whole.split(stored); err != nil {
		t.Fatal(err)
	}
	ends := map[int]bool{1: true} // the highest id alone is a row
	for _, c := range whole.cells {
		ends[c.to] = true
	}
	for n := range len(stored) {
		if _, err := new(RowDecoder).split(stored[:n]); (err == nil) != ends[n] {
			t.Errorf("the first %d of %d bytes: %v", n, len(stored), err)
		}
	}
}

func FuzzEntry(f *testing.F) {
	cols, b := sampleRow(f)
	f.Add(entry{Row: Row{2, 1}, sequence: []byte{0}, stored: appendRow(nil, cols, b, 0)}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		e, _ := decodeEntry(data)
		d, got := RowDecoder{Columns: cols}, block.New(b.Types())
		_, err := d.Append(got, e.stored)
		for i := range cols {
			if err == nil && got.Col(i).Len() != got.Rows() {
				t.Errorf("column %d has %d values for %d rows", i, got.Col(i).Len(), got.Rows())
			}
		}
	})
}
