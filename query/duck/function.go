package duck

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

func registerFunctions(c *conn) error {
	for _, f := range slices.Concat(decimalFunctions(), textFunctions(), searchFunctions(), momentFunctions(), instantFunctions(), variantNumberFunctions(), stableFunctions(), []function{zoneFunction(), calendarFunction(), randomFunction(), wrapSumFunction(), deadFunction(), floorFunction()}) {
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
