package duck

/*
void dorisgo_array_match(void *, void *, void *);
void dorisgo_floor_instant(void *, void *, void *);
void dorisgo_floor_time(void *, void *, void *);
void dorisgo_formatted_moment(void *, void *, void *);
void dorisgo_in_calendar(void *, void *, void *);
void dorisgo_instant_like(void *, void *, void *);
void dorisgo_instant_near(void *, void *, void *);
void dorisgo_instant_of(void *, void *, void *);
void dorisgo_is_dead(void *, void *, void *);
void dorisgo_late_zero(void *, void *, void *);
void dorisgo_local_time(void *, void *, void *);
void dorisgo_moment(void *, void *, void *);
void dorisgo_parse_instant(void *, void *, void *);
void dorisgo_stable_error(void *, void *, void *);
void dorisgo_text_match(void *, void *, void *);
void dorisgo_text_words(void *, void *, void *);
void dorisgo_variant_bigint(void *, void *, void *);
void dorisgo_variant_double(void *, void *, void *);
void dorisgo_variant_match(void *, void *, void *);
void dorisgo_wrap_sum(void *, void *, void *);
void dorisgo_zone_offset(void *, void *, void *);
*/
import "C"

import (
	"fmt"
	"slices"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// function is a scalar function of this package, which every instance has. call is a
// C function, exported from Go, that is handed the arguments' vectors.
type function struct {
	name   string
	args   []mapping.Type
	result mapping.LogicalType
	call   unsafe.Pointer
	// options change the function before it is registered.
	options []func(mapping.ScalarFunction)
}

// scalar describes a function whose result has a type without parameters.
func scalar(name string, call unsafe.Pointer, result mapping.Type, args ...mapping.Type) function {
	return function{name: name, call: call, args: args, result: mapping.CreateLogicalType(result)}
}

func (f function) with(options ...func(mapping.ScalarFunction)) function {
	f.options = append(f.options, options...)
	return f
}

// ownNulls is the option of a function that decides by itself which of its results are NULL.
var ownNulls = mapping.ScalarFunctionSetSpecialHandling

// ofTexts describes a function of so many texts, with ownNulls.
func ofTexts(name string, args int, result mapping.Type, call unsafe.Pointer) function {
	return scalar(name, call, result, slices.Repeat([]mapping.Type{mapping.TypeVarchar}, args)...).with(ownNulls)
}

// failCall fails the query that has called a function.
func failCall(info unsafe.Pointer, message string) {
	mapping.ScalarFunctionSetError(mapping.FunctionInfo{Ptr: info}, message)
}

// otherFunctions are neither decimalFunctions nor textFunctions. Each is described where it is defined.
func otherFunctions() []function {
	const timestamp, zone, bigint, huge = mapping.TypeTimestamp, mapping.TypeVarchar, mapping.TypeBigInt, mapping.TypeHugeInt
	return []function{
		ofTexts("text_match", 4, mapping.TypeBoolean, C.dorisgo_text_match),
		ofTexts("array_match", 4, mapping.TypeBoolean, C.dorisgo_array_match),
		ofTexts("variant_match", 4, mapping.TypeBoolean, C.dorisgo_variant_match),
		ofTexts("text_words", 2, mapping.TypeVarchar, C.dorisgo_text_words),
		ofTexts("variant_bigint", 1, bigint, C.dorisgo_variant_bigint),
		ofTexts("variant_double", 1, mapping.TypeDouble, C.dorisgo_variant_double),
		ofTexts("moment", 2, timestamp, C.dorisgo_moment).with(bindConnection),
		ofTexts("formatted_moment", 2, timestamp, C.dorisgo_formatted_moment).with(bindConnection),
		ofTexts("parse_instant", 2, timestamp, C.dorisgo_parse_instant).with(bindConnection),
		scalar("local_time", C.dorisgo_local_time, timestamp, timestamp, zone),
		scalar("instant_of", C.dorisgo_instant_of, timestamp, timestamp, zone),
		scalar("instant_near", C.dorisgo_instant_near, timestamp, timestamp, zone, timestamp),
		scalar("instant_like", C.dorisgo_instant_like, timestamp, timestamp, zone, timestamp),
		scalar("floor_instant", C.dorisgo_floor_instant, timestamp, timestamp, zone, bigint),
		scalar("floor_time", C.dorisgo_floor_time, timestamp, timestamp, mapping.TypeInteger),
		scalar("zone_offset", C.dorisgo_zone_offset, bigint, bigint, zone, mapping.TypeBoolean),
		scalar("in_calendar", C.dorisgo_in_calendar, timestamp, timestamp).with(ownNulls),
		scalar("wrap_sum", C.dorisgo_wrap_sum, huge, huge, huge, huge, huge),
		scalar("is_dead", C.dorisgo_is_dead, mapping.TypeUTinyInt, mapping.TypeUInteger, bigint).with(bindConnection),
		drawFunction("seeded_random").with(mapping.ScalarFunctionSetVolatile),
		drawFunction("stable_random"),
		scalar("stable_error", C.dorisgo_stable_error, mapping.TypeSQLNull, mapping.TypeVarchar),
		scalar("late_zero", C.dorisgo_late_zero, bigint, mapping.TypeAny).with(ownNulls),
	}
}

func registerFunctions(c *conn) error {
	for _, f := range slices.Concat(decimalFunctions(), textFunctions(), otherFunctions()) {
		if err := f.register(c); err != nil {
			return err
		}
	}
	if err := registerDigest(c); err != nil {
		return err
	}
	for i := range setAggregates {
		if err := registerSetAggregate(c, i); err != nil {
			return err
		}
	}
	return registerFeed(c)
}

func (f *function) register(c *conn) error {
	s := mapping.CreateScalarFunction()
	defer mapping.DestroyScalarFunction(&s)
	mapping.ScalarFunctionSetName(s, f.name)
	for _, arg := range f.args {
		t := mapping.CreateLogicalType(arg)
		mapping.ScalarFunctionAddParameter(s, t)
		mapping.DestroyLogicalType(&t)
	}
	mapping.ScalarFunctionSetReturnType(s, f.result)
	mapping.DestroyLogicalType(&f.result)
	mapping.ScalarFunctionSetFunction(s, f.call)
	mapping.ScalarFunctionSetExtraInfo(s, c.in.db.Ptr, nil) // for callerOf
	for _, change := range f.options {
		change(s)
	}
	if mapping.RegisterScalarFunction(c.raw, s) == mapping.StateError {
		return fmt.Errorf("duck: cannot register function %s", f.name)
	}
	return nil
}
