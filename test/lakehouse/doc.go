// Package lakehouse reads the tables of real processes with independent clients:
// Apache's iceberg-go and the Flight SQL clients of arrow-go and ADBC. They must agree with SELECT.
// It is a module of its own, so that they are not dependencies of the product.
//
// make lakehouse runs the tests, and make bench-lakehouse the benchmarks. rig_test.go starts the
// processes, and the scripts in testdata are the histories of the tables that are compared.
package lakehouse
