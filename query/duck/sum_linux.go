package duck

/*
// For sum_linux.cc.
#cgo LDFLAGS: -Wl,--wrap=_ZN6duckdb22BoundAggregateFunction21ReplaceImplementationERKNS_17AggregateFunctionE
#cgo LDFLAGS: -Wl,--wrap=_ZN6duckdb12NumericStats6SetMinERNS_14BaseStatisticsERKNS_5ValueE -Wl,--wrap=_ZN6duckdb12NumericStats6SetMaxERNS_14BaseStatisticsERKNS_5ValueE
*/
import "C"
