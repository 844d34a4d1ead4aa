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
	args   []mapping.LogicalType
	result mapping.LogicalType
	call   unsafe.Pointer
	// options change the function before it is registered.
	options []func(mapping.ScalarFunction)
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
	for _, t := range f.args {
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
