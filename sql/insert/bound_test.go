package insert

import (
	"fmt"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

func TestBoundValuesAreChecked(t *testing.T) {
	pk := &packet{}
	pk.add(typeBool, 0, 1)
	pk.add(typeNewDate, 0, 4, 0xe8, 0x07, 2, 29)
	pk.long(7)
	tab := table(col("a", typeInt, true), col("b", varchar(64), true), col("c", typeInt, true))
	for _, sql := range []string{"(?,?,?)", "(?,?,?+0)", "(?,?,7)"} {
		for _, strict := range []bool{true, false} {
			run := func(types []ParamType, values []byte) (*block.Block, error) {
				var p Params
				p.Bind(types, pk.nulls(), values, nil)
				target, b := newTarget(t, tab, nil), block.New(tab.Types())
				target.strict = strict
				_, err := (&Decoder{Expressions: true}).Decode([]byte(sql), 0, &p, target, b)
				return b, err
			}
			types := slices.Clone(pk.types)
			want, _, _ := load(t, &Decoder{}, tab, nil, "(1,'2024-02-29',7)")
			if b, err := run(types, pk.values); err != nil || dump(b) != dump(want) {
				t.Errorf("%s: %s, %v", sql, dump(b), err)
			}
			for cut := range pk.values {
				if b, err := run(types, pk.values[:cut]); err == nil || b.Rows() > 0 {
					t.Errorf("%s, cut at %d: %d rows, %v", sql, cut, b.Rows(), err)
				}
			}
			types[1].Type = 0x20
			if b, err := run(types, pk.values); !doriserr.Is(err, doriserr.MalformedPacket) || b.Rows() > 0 {
				t.Errorf("%s, an unknown type: %d rows, %v", sql, b.Rows(), err)
			}
		}
	}
}

func TestBinaryDatesAreTheirTexts(t *testing.T) {
	outcome := func(typ value.Type, pk *packet) string {
		b, err := execute(t, table(col("a", typ, true)), []string{"a"}, true, pk)
		return fmt.Sprint(dump(b), err)
	}
	for _, typ := range []value.Type{{Kind: value.Date}, {Kind: value.DateTime}, {Kind: value.DateTime, Scale: 3}, {Kind: value.DateTime, Scale: 6}, typeInt, varchar(30)} {
		for _, day := range [][3]int{{0, 0, 0}, {0, 1, 1}, {0, 2, 29}, {0, 3, 1}, {69, 1, 1}, {1969, 12, 31}, {2023, 2, 29}, {2024, 2, 29}, {2024, 13, 1}, {9999, 12, 31}, {10000, 1, 1}} {
			for _, clock := range [][4]int{{}, {23, 59, 59, 0}, {23, 59, 59, 999_999}, {1, 2, 3, 120_000}, {0, 0, 0, 1}, {24, 0, 0, 0}, {0, 60, 0, 0}, {0, 0, 60, 0}, {0, 0, 0, 1e6}} {
				whole := append(le(2, uint64(day[0])), byte(day[1]), byte(day[2]), byte(clock[0]), byte(clock[1]), byte(clock[2]))
				whole = append(whole, le(4, uint64(clock[3]))...)
				for _, sent := range []byte{typeDate, typeDateTime} {
					for _, n := range []int{0, 4, 7, 11} {
						binary, text := &packet{}, &packet{}
						binary.add(sent, 0, append([]byte{byte(n)}, whole[:n]...)...)
						text.str(string(appendDateParam(nil, sent, whole[:n])))
						if got, want := outcome(typ, binary), outcome(typ, text); got != want {
							t.Errorf("%s into %s: %s, want %s", text.values[1:], typ, got, want)
						}
					}
				}
			}
		}
	}
}
