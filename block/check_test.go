package block

import (
	"bytes"
	"errors"
	"testing"

	"dorisgo/value"
)

func TestCheckAgreesWithDecoding(t *testing.T) {
	texts := func(all ...string) func(*Column) {
		return func(c *Column) {
			for _, s := range all {
				c.AppendBytes([]byte(s))
			}
		}
	}
	number := func(v int64) func(*Column) { return func(c *Column) { c.AppendInt64(v) } }
	short, date := value.Type{Kind: value.VarChar, Length: 4}, value.Type{Kind: value.Date}
	for name, tc := range map[string]struct {
		typ  value.Type
		fill func(*Column)
		good bool
	}{
		"texts":             {short, texts("abcd", "", "éé"), true},
		"too long":          {short, texts("a", "abcde"), false},
		"not UTF-8":         {short, texts("a\xff"), false},
		"a split character": {short, texts("a\xc3", "", "\xa9b"), false},
		"the last date":     {date, number(int64(value.MaxDate)), true},
		"a later one":       {date, number(int64(value.MaxDate) + 1), false},
		"a boolean of two":  {value.Type{Kind: value.Boolean}, number(2), false},
		"too many digits":   {value.Type{Kind: value.Decimal, Precision: 2}, func(c *Column) { c.AppendInt128(value.Int128FromInt64(100)) }, false},
	} {
		for nulls := range 2 {
			b := New([]value.Type{tc.typ})
			b.Col(0).appendNulls(nulls)
			tc.fill(b.Col(0))
			b.EndRows(b.Col(0).Len())
			_, decoded := DecodeAppend(New(b.Types()), AppendEncoded(nil, b))
			if err := b.Check(); (decoded == nil) != tc.good || errors.Is(err, ErrCorrupt) == tc.good {
				t.Errorf("%s, %d NULLs: Check says %v, decoding %v", name, nulls, err, decoded)
			}
			if b.Col(0).AppendNull(); b.Check() == nil {
				t.Errorf("%s: an unfinished row passes", name)
			}
		}
	}
}

func TestAReusedBlockIsAsNew(t *testing.T) {
	text, number := value.Type{Kind: value.String}, value.Type{Kind: value.Int}
	fill := func(b *Block, nullEvery int) []byte {
		for row := range 20 {
			for i := range b.NumCols() {
				if row%nullEvery == nullEvery-1 {
					b.Col(i).AppendNull()
				} else if err := b.Col(i).AppendText([]byte("12"), &ConvertOptions{}); err != nil {
					t.Fatal(err)
				}
			}
			b.EndRow()
		}
		return AppendEncoded(nil, b)
	}
	b := new(Block)
	for i, types := range [][]value.Type{{text, number}, {text, number}, {number, text}, {text, text}, {number}, {number}} {
		b.Reuse(types)
		fresh, nullEvery := New(types), []int{2, 100, 7}[i%3]
		if !bytes.Equal(fill(b, nullEvery), fill(fresh, nullEvery)) || b.Bytes() != fresh.Bytes() {
			t.Errorf("use %d differs from a new block", i)
		}
	}
}
