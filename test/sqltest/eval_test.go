package sqltest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"dorisgo/query/duck"
	"dorisgo/sql/eval"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// TestEvalAgrees: on generated expressions, package eval declines or says what the engine does.
func TestEvalAgrees(t *testing.T) {
	const seed = 1
	count := effort.Pick(100, 300, 1500)
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(words string) string {
		list := strings.Split(words, "|")
		return list[random.IntN(len(list))]
	}
	var number, condition func(depth int) string
	number = func(depth int) string {
		if depth == 0 || random.IntN(4) == 0 {
			return pick("0|1|-7|2147483648|9223372036854775807|-9223372036854775808|99999999999999999999|true|null|0.0|.5|-2.25|3.|0.007|" +
				"123456789012345678.9|1.2345678901234567891|-0.00000000000000000000000000000000000005|99999999999999999999999999999999.5|2.5e0|-1e300")
		}
		return fmt.Sprintf("(%s %s %s)", number(depth-1), pick("+|-|*|/|%"), number(depth-1))
	}
	operand := func() string {
		if random.IntN(3) == 0 {
			return pick("'1'|' 0.50 '|'-7e0'|'x'|''|'true'|'9223372036854775806'|concat(1, '')|curdate()")
		}
		return number(1)
	}
	condition = func(depth int) string {
		switch n := random.IntN(4); {
		case depth == 0 || n == 0:
			return fmt.Sprintf("(%s %s %s)", operand(), pick("=|<>|<|<=|>|>=|<=>"), operand())
		case n == 1:
			return fmt.Sprintf("(%s%s IS %s)", pick("|NOT "), operand(), pick("NULL|NOT NULL|TRUE|NOT TRUE|FALSE|NOT FALSE"))
		}
		return fmt.Sprintf("(%s %s %s)", condition(depth-1), pick("AND|OR"), condition(depth-1))
	}
	a := newAsker(t, readSuite(t))
	var exprs []string
	var ours []eval.Value
	for len(exprs) < count {
		text := []string{number(2), number(3), condition(2), "concat(" + number(1) + ", now(3))"}[random.IntN(4)]
		e, err := syntax.ParseExpr(text, false)
		if err != nil {
			t.Fatal(err)
		}
		if v, err := (&eval.Env{Now: a.env.Now}).Eval(e); err == nil {
			exprs, ours = append(exprs, text), append(ours, v)
		} else if !errors.Is(err, eval.ErrDeclined) && !strings.Contains(err.Error(), "out of range") {
			t.Errorf("%s: %v", text, err)
		}
	}
	for i, text := range exprs {
		tr, err := translate.Select("SELECT "+text, a.env)
		if err != nil {
			t.Fatalf("seed %d: %s: %v", seed, text, err)
		}
		_, b := a.all(&duck.Query{SQL: tr.SQL, Types: []value.Type{tr.Columns[0].Type}})
		got, want := answer{"NULL", ours[i].Type}, textRows(b)[0]
		if !ours[i].Null {
			got.text = string(ours[i].AppendText(nil))
		}
		// The engine may miss the DOUBLE that is nearest to a long DECIMAL by one step.
		if got.text != want && (got.typ.Kind != value.Double || !got.equals(want)) {
			t.Errorf("seed %d: %s is %s, and %s in the engine", seed, text, got.text, want)
		}
	}
}
