// Package json reads JSON bodies into rows with a tokenizer of its own: values
// go from the body's bytes to the columns, numbers digit by digit, strings
// without any replacement of bytes.
//
// Rules (docs/stream-load.md and the tests of this package):
//   - By line, every line holds one or more values; blank lines are skipped. A
//     line that is not JSON filters its rest, and reading continues at the next.
//   - Otherwise the body is a series of values over any number of lines. With
//     strip_outer_array the elements of arrays are the rows, read one by one.
//     Damage after which no next value can be found fails the load.
//   - Keys match names without case; the last of repeated keys wins; a dot in a
//     key is a character like others.
//   - A missing key gives the column's default, else NULL; null gives NULL. A path
//     that ends at null, a scalar or nowhere is missing, at every depth.
//   - Objects and arrays go to string columns as written. A string in a JSON column
//     is JSON text, or else a JSON string (load.MappingOptions.JSONStrings). In a VARIANT
//     column it stays a string, unless it holds an object or an array.
//   - The root of an array is looked for in each of its elements.
//   - A row whose value is not an object is filtered, and so is an object that has none
//     of the load's fields.
//
// An object that is complete and valid is read in one pass (fast.go); what that
// refuses is read again by decoder.go and row.go, which tell why (FuzzDecode
// holds the two against each other).
//
// The messages of a change feed become rows and deletes in feed.go, and the keys of tombstones in tombstone.go.
// A block may end after any row, also within a line, an array or a message.
//
// Start reading at decoder.go. value.go is the tokenizer.
package json
