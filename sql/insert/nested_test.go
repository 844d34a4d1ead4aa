package insert

import (
	"errors"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
)

var nestedTable = table(
	col("a", value.Type{Kind: value.Array, Of: "text"}, true),
	col("m", value.Type{Kind: value.Map, Of: "int,array<decimal(3,1)>"}, true),
	col("s", value.Type{Kind: value.Struct, Of: "x:int,y:boolean"}, true))

// TestNestedLiterals: none of these is an expression, which would keep its statement out of a group.
func TestNestedLiterals(t *testing.T) {
	const expression = "an expression"
	for values, want := range map[string]string{
		`(['it''s', "a\"b", 007, -.5, NULL, 'null'], {1: [2], -3: []}, {1, TRUE})`: `["it's", "a\"b", "7", "-0.5", null, "null"],{1:[2.0], -3:[]},{"x":1, "y":1}`,
		`(array(), map(1, array(2), 3, NULL), struct(NULL, false))`:                `[],{1:[2.0], 3:null},{"x":null, "y":0}`,
		`([ /* none */ ], {}, named_struct('y', 1, 'x', 2))`:                       `[],{},{"x":2, "y":1}`,
		`('[a]', "{1:[]}", named_struct('p', 1, 'q', 0))`:                          `["a"],{1:[]},{"x":1, "y":0}`,
		`(NULL, {1: [100]}, NULL)`:                                                 `column_name[m], invalid value '{1:[100]}': entry 1: element 1: value "100" is out of range for decimal(3,1)`,
		`(NULL, NULL, '{"p":1, "q":0}')`:                                           `column_name[s], invalid value '{"p":1, "q":0}': the type has no field "p"`,
		`(1, NULL, NULL)`:                                                          `column_name[a], invalid value '1', type=array<text>`,
		`([1 + 1], NULL, NULL)`:                                                    expression,
		`([[1]][1], NULL, NULL)`:                                                   expression,
		`(NULL, map(1), NULL)`:                                                     expression,
		`([1), NULL, NULL)`:                                                        expression,
	} {
		b, _, err := load(t, new(Decoder), nestedTable, nil, values)
		got := dump(b)
		if errors.Is(err, ErrExpression) {
			got = expression
		} else if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", values, got, want)
		}
	}
}

func TestNestedParameters(t *testing.T) {
	p, err := Prepare([]byte("INSERT INTO t VALUES ([?, ?], {?: [?]}, ?)"), false)
	if err != nil || p.Width != 3 || p.Params != 5 {
		t.Fatalf("prepared as %+v: %v", p, err)
	}
	var pk packet
	pk.str(`", "`)
	pk.nul()
	pk.long(-1)
	pk.double(0.25)
	pk.str("{7, true}")
	params := *pk.params()
	b := block.New(nestedTable.Types())
	_, err = new(Decoder).Decode(p.SQL, p.Header.ValuesPos, &params, newTarget(t, nestedTable, nil), b)
	if got, want := dump(b), `["\", \"", null],{-1:[0.3]},{"x":7, "y":1}`; got != want {
		t.Errorf("got %s, want %s: %v", got, want, err)
	}
}
