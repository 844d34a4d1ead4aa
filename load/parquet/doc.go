// Package parquet decodes Parquet bodies for package load. It knows no engine:
// who reads the file gives it blocks of values or of texts (Rows). What a column cannot
// hold as it is goes through the same conversion as the fields of a CSV row.
package parquet
