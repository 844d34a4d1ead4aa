// Package e2e tests the real binary as its users meet it: processes that are
// started, stopped and killed, spoken to over the MySQL protocol and HTTP.
//
// main_test.go builds the binary, unless the flag -dorisgo names one. process_test.go
// starts and ends processes, standalone_test.go and cluster_test.go know their
// flags, configuration and directories, sql_test.go and http_test.go are the
// clients. Everything a test starts is a child that it ends by its own handle;
// a failed test prints the end of its nodes' logs.
//
// Waits poll with a deadline, and wait_test.go tells lateness from failure.
// A deadline only guards against a hang: bounds on time belong to test/sim.
// Tests that cause no fault give their nodes the setting noFaults.
// There are no fixed sleeps except where a random moment is the point of the
// test, and its seed is printed. The crash tests run
// E2E_CRASH_ROUNDS rounds (2 unless set; `make crash` sets 100), from the seed
// E2E_SEED if that is set. E2E_LOGS names a directory for the logs of failed
// tests.
//
// Tests in which a cluster loses nodes under load need effort.Full, as does the sweep over
// all damage to a node's files. `make faults` runs them, and `make test-all` does not.
// `make engines` runs those with the tag engines, and `make powercut` those with the tag powercut.
package e2e
