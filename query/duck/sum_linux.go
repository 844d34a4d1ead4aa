package duck

/*
// For sum_linux.cc.
#cgo LDFLAGS: -Wl,--wrap=_ZN6duckdb22BoundAggregateFunction21ReplaceImplementationERKNS_17AggregateFunctionE
*/
import "C"
