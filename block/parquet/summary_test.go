package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Arrow reads position deletes in package storage/export (TestModel).

func TestSummarize(t *testing.T) {
	double := func(f float64) []byte { return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)) }
	wide := func(v int64) []byte { return appendBigEndian(nil, value.Int128FromInt64(v)) }
	for _, c := range []struct {
		typ value.Type
		// groups has one value for each row group.
		groups       []string
		nulls, nans  int64
		lower, upper []byte
	}{
		{value.Type{Kind: value.Boolean}, []string{"1", "0"}, 0, -1, []byte{0}, []byte{1}},
		{value.Type{Kind: value.TinyInt}, []string{"NULL", "2", "-1"}, 1, -1, []byte{255, 255, 255, 255}, []byte{2, 0, 0, 0}},
		{value.Type{Kind: value.Int}, []string{"NULL", "NULL"}, 2, -1, nil, nil},
		{value.Type{Kind: value.LargeInt}, []string{"9", "10", "-3"}, 0, -1, []byte("-3"), []byte("9")},
		{value.Type{Kind: value.Double}, []string{"0", "NULL"}, 1, 0, double(math.Copysign(0, -1)), double(0)},
		{value.Type{Kind: value.Double}, []string{"-2", "-1"}, 0, 0, double(-2), double(-1)},
		{value.Type{Kind: value.Double}, []string{"1", "NaN", "2"}, 0, -1, nil, nil},
		{value.Type{Kind: value.Decimal, Precision: 38}, []string{"256", "-2", "-1", "3"}, 0, -1, wide(-2), wide(256)},
		{value.Type{Kind: value.String}, []string{""}, 0, -1, []byte{}, []byte{}},
		{value.Type{Kind: value.String}, []string{"", "a" + strings.Repeat("€", 30)}, 0, -1, []byte{}, []byte("b")},
		{value.Type{Kind: value.String}, []string{"a", strings.Repeat("€", 30)}, 0, -1, nil, nil},
	} {
		cols := blocktest.Columns(c.typ)
		b := block.New(value.Types(cols))
		for _, text := range c.groups {
			if b.EndRow(); text == "NULL" {
				b.Col(0).AppendNull()
			} else if err := b.Col(0).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		data := file(t, cols, 0, func(w *Writer) error { return w.Write(b) })
		s, err := Summarize(bytes.NewReader(data), int64(len(data)), cols)
		if err != nil || s.Rows != int64(b.Rows()) || len(s.SplitOffsets) != b.Rows() {
			t.Fatalf("%s %q: %+v, %v", c.typ, c.groups, s, err)
		}
		got := s.Columns[0]
		if got.Nulls != c.nulls || got.NaNs != c.nans || !bytes.Equal(got.Lower, c.lower) || !bytes.Equal(got.Upper, c.upper) ||
			(got.Lower == nil) != (c.lower == nil) || (got.Upper == nil) != (c.upper == nil) {
			t.Errorf("%s %q: %+v", c.typ, c.groups, got)
		}
	}
}

func TestPatchesWidenOnlySmallIntegers(t *testing.T) {
	data := file(t, blocktest.Columns(blocktest.Types...), 0, func(*Writer) error { return nil })
	s, err := Summarize(bytes.NewReader(data), int64(len(data)), nil)
	if err != nil {
		t.Fatal(err)
	}
	patched, err := io.ReadAll(iotest.OneByteReader(io.NewSectionReader(Patched{bytes.NewReader(data), s.Patches}, 0, int64(len(data)))))
	if err != nil {
		t.Fatal(err)
	}
	want := open(t, data, nil).footer.Schema
	for i, typ := range blocktest.Types {
		if typ.Kind == value.TinyInt || typ.Kind == value.SmallInt {
			want[i+1].Converted.V, want[i+1].Logical.Value = deprecated.Int32, &format.IntType{BitWidth: 32, IsSigned: true}
		}
	}
	if got := open(t, patched, nil).footer.Schema; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestPositionDeletesOfSeveralGroups(t *testing.T) {
	const rows, url = 2*scanGroupRows + 1, "s3://bucket/data.parquet"
	var out bytes.Buffer
	info, err := WritePositionDeletes(&out, url, func(yield func(int64) bool) {
		for i := int64(0); i < rows && yield(3*i); i++ {
		}
	})
	if err != nil || info.Rows != rows || info.Bytes != int64(out.Len()) {
		t.Fatalf("%+v, %v", info, err)
	}
	s, err := Summarize(bytes.NewReader(out.Bytes()), info.Bytes, positionColumns)
	if err != nil || len(s.SplitOffsets) != 3 || string(s.Columns[0].Lower) != url || string(s.Columns[0].Upper) != url ||
		binary.LittleEndian.Uint64(s.Columns[1].Upper) != 3*(rows-1) {
		t.Errorf("%+v, %v", s, err)
	}
}

func FuzzSummarize(f *testing.F) {
	golden, err := os.ReadFile("testdata/version1.parquet")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(golden)
	f.Add(golden[len(golden)-100:])
	f.Fuzz(func(t *testing.T, data []byte) {
		_, err := Summarize(bytes.NewReader(data), int64(len(data)), blocktest.Columns(blocktest.Types...))
		if err != nil && !doriserr.Is(err, doriserr.Corrupt) && !errors.Is(err, ErrForeign) {
			t.Error(err)
		}
	})
}
