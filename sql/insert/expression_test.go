package insert

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
)

func TestExpressions(t *testing.T) {
	for _, c := range []struct{ col, in, want string }{
		{"i", "1+1", "2"},
		{"i", "1 + 100", "101"},
		{"i", "-(-5)*2-3", "7"},
		{"i", "- 1", "-1"},
		{"i", "7 % 4 + 10/5", "5"},
		{"v", "10/4", "2.5"},
		{"v", "1.10 + 2", "3.10"},
		{"v", "0.1 + 0.2", "0.3"},
		{"v", "1.0/3", "0.33333"},
		{"v", "-2.0/3", "-0.66667"},
		{"v", "1.5e0*2", "3"},
		{"v", "'2'*3", "6"},
		{"v", "concat('a', 1, -2.50, \"b\")", "a1-2.50b"},
		{"v", "concat('a', null)", "NULL"},
		{"v", "null + 1", "NULL"},
		{"v", "null/0", "NULL"},
		{"i", "2.0/300000*1000000", "7"},
		{"v", "true + true", "2"},
		{"v", "curdate()", "2024-02-29"},
		{"at", "now()", "2024-02-29 23:59:58.000"},
		{"at", "CURRENT_TIMESTAMP", "2024-02-29 23:59:58.000"},
		{"at", "current_timestamp(3)", "2024-02-29 23:59:58.987"},
		{"at", "now(1+1)", "2024-02-29 23:59:58.980"},
		{"day", "current_date", "2024-02-29"},
		{"v", "((((1))))", "1"},
		{"i", strings.Repeat("1+", 2000) + "1", "2001"},
	} {
		d := Decoder{Expressions: true}
		b, _, err := load(t, &d, wide, []string{c.col}, "("+c.in+")")
		if err != nil {
			t.Errorf("%s: %v", c.in, err)
			continue
		}
		if got := strings.Split(dump(b), ",")[wide.ColumnByName(c.col)]; got != c.want {
			t.Errorf("%s is %s, want %s", c.in, got, c.want)
		}
	}
}

// TestRepeatedExpressions: a text that starts as that of the row before may be another expression.
func TestRepeatedExpressions(t *testing.T) {
	pk := &packet{}
	for i := range int32(5) {
		pk.long(i)
	}
	const sql = `(?+1, concat('a'), 1+1), (?+1 , concat('a'), 1+10), (?+1*2, concat('a','b'), 1+1), (?+1/**/+?, concat('a'), 1+1--1)`
	d, b := Decoder{Expressions: true}, block.New(t3.Types())
	if _, err := d.Decode([]byte(sql), 0, pk.params(), newTarget(t, t3, nil), b); err != nil || dump(b) != "1,a,2;2,a,11;4,ab,2;8,a,3" {
		t.Errorf("%s, %v", dump(b), err)
	}
}

func TestExpressionErrors(t *testing.T) {
	for _, c := range []struct {
		in   string
		kind doriserr.Kind
		want string
	}{
		{"upper('a')", doriserr.Unsupported, "upper('a') is not supported in VALUES"},
		{"@x + 1", doriserr.Unsupported, "@x + 1 is not supported in VALUES"},
		{"cast(1 as int)", doriserr.Unsupported, "cast(1 as int) is not"},
		{"abc", doriserr.Unsupported, "abc is not supported in VALUES"},
		{"`id` + 1", doriserr.Unsupported, "`id` + 1 is not supported in VALUES"},
		{"1 + ", doriserr.Parse, "expecting expression"},
		{"1 2", doriserr.Parse, "mismatched input '2'"},
		{"(1 2)", doriserr.Parse, "mismatched input '2' expecting {',', ')'}"},
		{"now(7)", doriserr.Analysis, "wrong arguments of function NOW"},
		{"'x' + 1", doriserr.DataQuality, "'x' is not a number"},
		{"1e308*10", doriserr.OutOfRange, "DOUBLE value is out of range"},
		{strings.Repeat("9", 76) + "*10", doriserr.OutOfRange, "more than 76 digits"},
		{strings.Repeat("(", 1000), doriserr.Analysis, "nests deeper"},
		{strings.Repeat("1+", 100_000) + "1", doriserr.Analysis, "nests deeper"},
		{"2147483647+1", doriserr.OutOfRange, "column_name[i], value '2147483648' is out of range"},
		{"?", doriserr.Unsupported, "? is not supported in VALUES"},
	} {
		d := Decoder{Expressions: true}
		b, _, err := load(t, &d, wide, []string{"i"}, "("+c.in+")")
		if !doriserr.Is(err, c.kind) || !strings.Contains(err.Error(), c.want) || b.Rows() != 0 {
			t.Errorf("%.40s: %v (%s), want %s", c.in, err, doriserr.KindOf(err), c.want)
		}
	}
}

func TestDeferredExpressionsAreBounded(t *testing.T) {
	d := Decoder{Expressions: true, Compute: func([]Deferred, time.Time) ([]Computed, error) {
		return nil, errors.New("computed")
	}}
	b, _, err := load(t, &d, wide, []string{"i"}, strings.Repeat("(1<2),", maxDeferred)+"(@x)")
	if !doriserr.Is(err, doriserr.ExceededLimit) || b.Rows() != 0 {
		t.Errorf("%d rows, %v", b.Rows(), err)
	}
}
