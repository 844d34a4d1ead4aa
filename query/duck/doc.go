// Package duck runs SQL over blocks and Parquet files with DuckDB. It is
// the only importer of DuckDB in the project: the rest sees blocks
// (dorisgo/block) going in and coming out.
//
// Start at DB.Query (a SELECT over private relations).
//
// What the package guarantees, each with a test:
//
//   - A relation belongs to one query. Its rows in Go's memory are fed to the query's own
//     connection, or copied into a TEMP table there. So they may be scanned as often as the
//     query likes (self-joins), are seen by no other query, and are never read after
//     Rows.Close (TestHotRowsSelfJoin, TestConcurrentQueries, TestFeed).
//   - Spill files are private to an instance and go with it, or with RemoveLeftovers
//     after a crash (TestInstancesSpillApart).
//   - Every value of every type comes back bit for bit, through TEMP tables,
//     Parquet files and results. Parquet has no 128-bit integers in DuckDB, so
//     a LARGEINT is stored there as decimal text and cast in the scan
//     (TestLimitsOfTypes).
//   - DECIMALs are multiplied and divided to the last digit by functions of this
//     package (TestDecimalFunctions); DuckDB would divide them as DOUBLEs.
//   - SQL reaches no file outside Options.Dirs, no network and no extension, and
//     cannot change a limit (TestNoExternalAccess).
//   - Columns are found in files by field_id = unique column id, so renamed, widened
//     and later added columns are read from old files (TestSchemaChangeTouchesNoFile).
//     Filters and joins see a widened column in its present type (TestWidenedColumns).
//   - No damaged byte of a file with a Source reaches DuckDB: on Linux each of its reads is
//     checked, elsewhere the file before its use (TestFlippedBits).
//   - A call into C++ never outlives the Go call that made it: it is interrupted
//     when the context ends, and waited for (TestCancel). Options.MaxConcurrent
//     bounds how many threads may be in such calls.
//   - What functions make of texts is outside of DuckDB's memory limit: CapProcess
//     bounds it with everything else that the process has (TestCapProcess).
//   - Results are cut by bytes, so files of any size are read in the same memory (TestWideRows).
//   - A fatal error costs the query that met it; the instance is replaced
//     (TestFatalErrorReplacesInstance).
//
// DuckDB's SQL differs from MySQL's in meaning: only SQL made by
// sql/translate or by this program itself may be given to Query.
package duck
