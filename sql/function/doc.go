// Package function has the rules of Doris' scalar functions, operators and conversions. A rule takes typed
// arguments (Value), and returns the type of the result and how DuckDB computes it. It knows no names,
// scopes or queries. The tables of functions are in funcs_*.go; function.go has the forms of an entry.
//
// DuckDB means something else than MySQL with many of its functions, so nothing passes through: what
// has no rule is refused by name. MySQL compares a date with a string as dates, divides integers into
// a fraction and takes a number for a condition; DuckDB does none of it. A value whose type is not
// known (Invalid) is left alone.
package function
