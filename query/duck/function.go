package duck

/*
void dorisgo_scalar(void *, void *, void *);
void dorisgo_release(void *);
*/
import "C"

import (
	"fmt"
	"slices"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// function is a scalar function of this package, which every instance has.
type function struct {
	name   string
	args   []mapping.Type
	result mapping.LogicalType
	run    func(call)
	// options change the function before it is registered.
	options []func(mapping.ScalarFunction)
	// db is the handle of the instance that it is registered in.
	db unsafe.Pointer
}

// call is what a function is given for one chunk of rows.
type call struct {
	info   mapping.FunctionInfo
	input  mapping.DataChunk
	output mapping.Vector
	rows   int
}

func (c call) arg(i int) vector { return vectorOf(c.input, i) }

// fail fails the query that has called the function.
func (c call) fail(message string) { mapping.ScalarFunctionSetError(c.info, message) }

// dorisgo_scalar is the engine's way into all functions.
//
//export dorisgo_scalar
func dorisgo_scalar(info, input, output unsafe.Pointer) {
	caller, chunk := mapping.FunctionInfo{Ptr: info}, mapping.DataChunk{Ptr: input}
	f := held(mapping.ScalarFunctionGetExtraInfo(caller)).(*function)
	f.run(call{info: caller, input: chunk, output: mapping.Vector{Ptr: output}, rows: int(mapping.DataChunkGetSize(chunk))})
}

// scalar describes a function whose result has a type without parameters.
func scalar(name string, run func(call), result mapping.Type, args ...mapping.Type) function {
	return function{name: name, run: run, args: args, result: mapping.CreateLogicalType(result)}
}

func (f function) with(options ...func(mapping.ScalarFunction)) function {
	f.options = append(f.options, options...)
	return f
}

// ownNulls is the option of a function that decides by itself which of its results are NULL.
var ownNulls = mapping.ScalarFunctionSetSpecialHandling

// ofTexts describes a function of so many texts, with ownNulls.
func ofTexts(name string, args int, result mapping.Type, run func(call)) function {
	return scalar(name, run, result, slices.Repeat([]mapping.Type{mapping.TypeVarchar}, args)...).with(ownNulls)
}

// otherFunctions are neither decimalFunctions nor textFunctions. Each is described where it is defined.
func otherFunctions() []function {
	const timestamp, zone, bigint, huge = mapping.TypeTimestamp, mapping.TypeVarchar, mapping.TypeBigInt, mapping.TypeHugeInt
	return []function{
		ofTexts("text_match", 4, mapping.TypeBoolean, textMatch),
		ofTexts("array_match", 4, mapping.TypeBoolean, arrayMatch),
		ofTexts("variant_match", 4, mapping.TypeBoolean, variantMatch),
		ofTexts("text_words", 2, mapping.TypeVarchar, textWords),
		ofTexts("variant_bigint", 1, bigint, byWord(variantInteger)),
		ofTexts("variant_double", 1, mapping.TypeDouble, byWord(variantDoubleBits)),
		ofTexts("moment", 2, timestamp, parseMoment).with(bindConnection),
		ofTexts("formatted_moment", 2, timestamp, momentByFormat).with(bindConnection),
		ofTexts("parse_instant", 2, timestamp, parseInstant).with(bindConnection),
		scalar("local_time", localTime, timestamp, timestamp, zone),
		scalar("instant_of", instantOf, timestamp, timestamp, zone),
		scalar("instant_near", instantNear, timestamp, timestamp, zone, timestamp),
		scalar("instant_like", instantLike, timestamp, timestamp, zone, timestamp),
		scalar("floor_instant", floorInstant, timestamp, timestamp, zone, bigint),
		scalar("floor_time", floorTime, timestamp, timestamp, mapping.TypeInteger),
		scalar("zone_offset", zoneOffset, bigint, bigint, zone, mapping.TypeBoolean),
		scalar("in_calendar", inCalendar, timestamp, timestamp).with(ownNulls),
		scalar("wrap_sum", wrapSum, huge, huge, huge, huge, huge),
		scalar("is_dead", isDead, mapping.TypeUTinyInt, mapping.TypeUInteger, bigint).with(bindConnection),
		drawFunction("seeded_random").with(mapping.ScalarFunctionSetVolatile),
		drawFunction("stable_random"),
		scalar("stable_error", stableError, mapping.TypeSQLNull, mapping.TypeVarchar),
		scalar("late_zero", lateZero, bigint, mapping.TypeAny).with(ownNulls),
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
	for _, a := range setAggregates {
		if err := registerSetAggregate(c, a); err != nil {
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
	f.db = c.in.db.Ptr
	mapping.ScalarFunctionSetFunction(s, C.dorisgo_scalar)
	mapping.ScalarFunctionSetExtraInfo(s, hold(f), C.dorisgo_release)
	for _, change := range f.options {
		change(s)
	}
	if mapping.RegisterScalarFunction(c.raw, s) == mapping.StateError {
		return fmt.Errorf("duck: cannot register function %s", f.name)
	}
	return nil
}
