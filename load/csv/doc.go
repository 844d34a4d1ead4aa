// Package csv reads delimited text into rows.
//
// Rules (docs/stream-load.md and the tests of this package):
//   - A UTF-8 byte order mark at the very start of the body is dropped.
//   - With the line delimiter LF a CR just before it belongs to the line end; a
//     CR elsewhere is data. Other delimiters are taken to the letter.
//   - Bytes after the last delimiter are a row. Blank lines are skipped.
//   - Separators of several bytes match from left to right without overlap.
//   - The field \N is NULL; an empty field is the empty string, or NULL with
//     empty_field_as_null. A field in quotes is never NULL, nor is a line with NoSeparator.
//   - With enclose, a field that starts with that byte ends at the next one;
//     between them everything is data and a doubled enclose byte means one. The
//     escape byte makes an enclose or escape byte after it data. If more text
//     follows the closing byte, the field continues to the next separator or line
//     end, and enclose bytes inside it are data: "a"b" is a"b, and "a"b is "a"b.
//   - A row with more or fewer fields than the load's columns is filtered.
//   - LOAD DATA has MySQL's escapes instead (mysql.go).
//   - Skipped lines and the first rows are checked for signs of another form, such as
//     names in another order, and the client is warned (lint.go).
//
// There are two ways through a body that give the same rows, errors and counts
// (FuzzDecode): scan.go cuts whole rows of plain fields eight bytes at a time;
// decoder.go and enclose.go read one row of any form, wherever its bytes end.
//
// Start reading at decoder.go. Header texts are read in separator.go.
package csv
