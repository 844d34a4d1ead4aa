// Package scantest asks random queries of any table, once with the shortcuts of scans and once as a
// plain scan (enable_scan_shortcuts = false), and compares the answers. It knows only SQL.
//
// queries.go makes the queries from a table's columns and a sample of its rows. check.go compares
// the answers, and reads from EXPLAIN ANALYZE which shortcuts were taken.
//
// TestRandomScans in test/testcluster runs it on random tables while they are loaded, changed and
// merged, and TestReleasedData in test/e2e on the files of each release.
package scantest
