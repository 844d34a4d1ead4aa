// Package clustertest holds one cluster of containers against faults: clients
// insert by MySQL and by Stream Load while nodes are killed, stopped and paused, and
// their links and disks fail. At the end every acknowledged row must be
// there once, and every other statement whole and once, or not at all.
//
// It is a module of its own, so that the database does not depend on the Docker
// client. Start at chaos_test.go: plan_test.go chooses the faults, faults_test.go
// inflicts them, upgrade_test.go changes the nodes' build, cluster_test.go has the nodes,
// docker_test.go what it takes to make and remove them, clients_test.go and stream_test.go
// the load, keys_test.go that of UNIQUE KEY tables, ledger_test.go the bookkeeping.
// docs/chaos.md says how to run it.
package clustertest
