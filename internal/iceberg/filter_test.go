package iceberg

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// domain is some values of a type in ascending order, as statistics and as filters have them.
type domain struct {
	typ      value.Type
	stored   []any
	literals []any
}

var prose = strings.Repeat("é", maxTextBound/2)

var domains = []domain{
	{value.Type{Kind: value.Boolean}, []any{false, true}, nil},
	{value.Type{Kind: value.BigInt}, []any{int64(math.MinInt64), int64(-1), int64(0), int64(256), int64(math.MaxInt64 - 1), int64(math.MaxInt64)}, nil},
	{value.Type{Kind: value.Float}, []any{float32(-1e30), float32(-0.1), float32(0), float32(0.1), float32(0.7)}, nil},
	{value.Type{Kind: value.Double}, []any{-1e300, -5e-324, 0.0, 0.1, 1e300}, nil},
	{value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}, []any{int32(-12900), int32(-128), int32(0), int32(127), int32(128)}, []any{-129, "-1.28", "0E-2", 1.27, "1.280"}},
	{value.Type{Kind: value.Decimal, Precision: 38, Scale: 1}, []any{int64(-129), int64(0), int64(128)}, []any{"-12.9", 0, 12.8}},
	{value.Type{Kind: value.Date}, []any{int32(-719528), int32(-1), int32(0), int32(1)}, []any{"0000-01-01", "1969-12-31", 0, "1970-01-02"}},
	{value.Type{Kind: value.DateTime}, []any{int64(-1), int64(0), int64(1), int64(1e6)}, []any{"1969-12-31T23:59:59.999999", "1970-01-01T00:00:00+00:00", 1, "1970-01-01T00:00:01"}},
	{value.Type{Kind: value.String}, []any{"", "a", "ab", "b", prose, prose + "a", prose + "b", "ê", "\uffff", "🙂"}, nil},
}

// A row is the place of its value in a domain, or null.
const null = -1

// randomFilter returns a filter and its meaning in two-valued logic, which matches the most rows.
func randomFilter(r *rand.Rand, d domain, depth int) (object, func(row int) bool) {
	if depth > 0 && r.IntN(2) == 0 {
		left, p := randomFilter(r, d, depth-1)
		right, q := randomFilter(r, d, depth-1)
		switch r.IntN(3) {
		case 0:
			return object{"type": "not", "child": left}, func(row int) bool { return !p(row) }
		case 1:
			return object{"type": "and", "left": left, "right": right}, func(row int) bool { return p(row) && q(row) }
		}
		return object{"type": "or", "left": left, "right": right}, func(row int) bool { return p(row) || q(row) }
	}
	literals := d.literals
	if literals == nil {
		literals = d.stored
	}
	a, b := r.IntN(len(literals)), r.IntN(len(literals))
	prefix, isText := d.stored[a].(string)
	starts := func(row int) bool { return row != null && strings.HasPrefix(d.stored[row].(string), prefix) }
	tests := []struct {
		op    string
		holds func(row int) bool
	}{
		{"is-null", func(row int) bool { return row == null }},
		{"not-null", func(row int) bool { return row != null }},
		{"eq", func(row int) bool { return row == a }},
		{"not-eq", func(row int) bool { return row != a }},
		{"lt", func(row int) bool { return row != null && row < a }},
		{"lt-eq", func(row int) bool { return row != null && row <= a }},
		{"gt", func(row int) bool { return row > a }},
		{"gt-eq", func(row int) bool { return row >= a }},
		{"in", func(row int) bool { return row == a || row == b }},
		{"not-in", func(row int) bool { return row != a && row != b }},
		{"starts-with", starts},
		{"not-starts-with", func(row int) bool { return !starts(row) }},
	}
	if !isText {
		tests = tests[:len(tests)-2]
	}
	test := tests[r.IntN(len(tests))]
	node := object{"type": test.op, "term": "c"}
	if strings.HasSuffix(test.op, "in") {
		node["values"] = []any{literals[a], literals[b]}
	} else if !strings.HasSuffix(test.op, "null") {
		node["value"] = literals[a]
	}
	return node, test.holds
}

func TestFilterKeepsFilesThatMatch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, d := range domains {
		s := &Schema{Fields: []Field{{ID: 1, Name: "c", Type: d.typ}}}
		var without, pruned int
		for range 1500 {
			rows := make([]int, 1+r.IntN(3))
			for i := range rows {
				rows[i] = r.IntN(len(d.stored)+1) + null
			}
			present := slices.DeleteFunc(slices.Clone(rows), func(row int) bool { return row == null })
			c := &bepb.ColumnStats{UniqueId: 1, Nulls: new(int64(len(rows)))}
			if len(present) > 0 {
				c = stats(1, int64(len(rows)-len(present)), d.stored[slices.Min(present)], d.stored[slices.Max(present)])
			}
			file := NewDataFile(s, &bepb.PinnedFile{Rows: int64(len(rows)), Columns: []*bepb.ColumnStats{c}}, url)
			tree, holds := randomFilter(r, d, 3)
			text, err := json.Marshal(tree)
			check(t, err)
			filter, err := ParseFilter(s, text, true)
			check(t, err)
			kept := filter.MayMatch(&file)
			if !slices.ContainsFunc(rows, holds) {
				if without++; !kept {
					pruned++
				}
			} else if !kept {
				t.Fatalf("%s excludes the rows %v of %v", text, rows, d.stored)
			}
		}
		if pruned < without/2 {
			t.Errorf("%s: only %d of %d files without a match are excluded", d.typ, pruned, without)
		}
	}
}

func FuzzParseFilter(f *testing.F) {
	s, files := sample()
	r := rand.New(rand.NewPCG(1, 2))
	for i, d := range domains {
		tree, _ := randomFilter(r, d, 2)
		text, err := json.Marshal(tree)
		check(f, err)
		f.Add(strings.ReplaceAll(string(text), `"c"`, fmt.Sprintf("%q", s.Fields[i%len(s.Fields)].Name)))
	}
	f.Add(`{"type":"in","child":{"type":"reference","id":3},"values":{"type":"literals","data-type":"decimal(9,2)","values":["1e2"]}}`)
	f.Add(`{"type":"lt","left":{"type":"literal","value":1},"right":{"type":"reference","name":"f"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		filter, err := ParseFilter(s, []byte(text), false)
		if err != nil {
			return
		}
		for i := range files {
			if v := filter.root(&files[i]); !v.some && !v.others {
				t.Errorf("the rows of %s neither match nor fail to", files[i].Path)
			}
		}
		_, err = json.Marshal(NewScanTasks(s, files, filter, nil))
		check(t, err)
	})
}
