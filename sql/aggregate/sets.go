package aggregate

import (
	"maps"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// setFuncs are the aggregate functions of BITMAP and HLL. Those that they call in the engine are ours (package duck).
var setFuncs = map[string]entry{
	"bitmap_union":       takes(1, 1, bitmapUnion),
	"bitmap_union_count": takes(1, 1, counting(bitmapUnion)),
	"bitmap_agg":         takes(1, 1, bitmapOfValues),
	"bitmap_union_int":   ofScalar(countDistinct),
	"bitmap_intersect":   takes(1, 1, merging("bitmap_intersect", function.BitmapType)),
	"group_bitmap_xor":   takes(1, 1, bitmapXor),
	"intersect_count":    takes(3, syntax.MaxDepth, counting(commonMembers)),
	"hll_union":          takes(1, 1, hllUnion),
	"hll_raw_agg":        takes(1, 1, hllUnion),
	"hll_union_agg":      takes(1, 1, counting(hllUnion)),

	// In Doris these need buckets without common members. Here any table will do.
	"orthogonal_bitmap_union_count":     takes(1, 1, counting(bitmapUnion)),
	"orthogonal_bitmap_intersect":       takes(3, syntax.MaxDepth, commonMembers),
	"orthogonal_bitmap_intersect_count": takes(3, syntax.MaxDepth, counting(commonMembers)),
}

func init() { maps.Copy(aggregateFuncs, setFuncs) }

// TakesSets reports whether an aggregate function is one of BITMAP or HLL.
func TakesSets(name string) bool { return setFuncs[name].build != nil }

var bitmapUnion, hllUnion = merging("bitmap_union", function.BitmapType), merging("hll_union", function.HLLType)

// merging gives the empty set for no rows. In a window the engine's function needs DISTINCT, which changes no result.
func merging(duck string, typ value.Type) rule {
	return func(t *translator, a []operand) (operand, error) {
		return function.OrEmpty(operand{Node: t.aggOf(duck, t.call.Over != nil, t.Set(a[0], typ)), Type: typ}), nil
	}
}

func bitmapXor(t *translator, a []operand) (operand, error) {
	if t.call.Over != nil {
		return operand{}, function.Unsupported("group_bitmap_xor with OVER")
	}
	return operand{Node: t.agg("group_bitmap_xor", t.Set(a[0], function.BitmapType)), Type: function.BitmapType}, nil
}

func bitmapOfValues(t *translator, a []operand) (operand, error) {
	set, _ := t.Call("to_bitmap", a) // its errors are in t.Refusal
	return bitmapUnion(t, []operand{set.Meaning(expr.Node{Kind: expr.Call, Name: "to_bitmap", Args: function.NodesOf(a)})})
}

// counting is the size of the set that a rule gives.
func counting(build rule) rule {
	return func(t *translator, a []operand) (operand, error) {
		set, err := build(t, a)
		switch {
		case err != nil:
			return operand{}, err
		case set.Type == function.HLLType:
			return t.Call("hll_cardinality", []operand{set})
		}
		return t.Call("bitmap_count", []operand{set})
	}
}

// countMembers is count(DISTINCT) of a BITMAP or an HLL.
func countMembers(t *translator, a []operand) (operand, error) {
	return counting(merging(a[0].Type.String()+"_union", a[0].Type))(t, a)
}

// commonMembers takes a bitmap, a column and values of that column. It intersects the unions of each value's rows.
func commonMembers(t *translator, a []operand) (operand, error) {
	var unions []operand
	for _, wanted := range a[2:] {
		equal, err := t.Equality(a[1], wanted)
		if err != nil {
			return operand{}, err
		}
		chosen := expr.SQL("CASE WHEN $1 THEN $2 END", equal, t.Set(a[0], function.BitmapType))
		union, _ := bitmapUnion(t, []operand{{Node: chosen, Type: function.BitmapType}}) // never fails
		unions = append(unions, union)
	}
	if len(unions) == 1 {
		return unions[0], nil
	}
	return t.Call("bitmap_and", unions)
}
