// Package clustertest holds one cluster of containers against faults: clients
// insert by MySQL and by Stream Load while nodes are killed, stopped and paused, and
// their links and disks fail. At the end every acknowledged row must be
// there once, and every other statement whole and once, or not at all.
//
// It is a module of its own, so that the database does not depend on the Docker
// client. Start at chaos_test.go: plan_test.go chooses the faults, faults_test.go
// and destroy_test.go inflict them, upgrade_test.go changes the nodes' build, mixed_test.go asks queries meanwhile, cluster_test.go has the nodes,
// docker_test.go what it takes to make and remove them, clients_test.go and stream_test.go
// the load, keys_test.go that of UNIQUE KEY tables, ledger_test.go the bookkeeping,
// verdict_test.go the checks at the end, and what counts as late rather than failed.
// docs/internals/testing.md says how to run it.
//
// # Clients
//
// 34 clients insert rows with unique ids into a table with six buckets of three replicas:
// INSERTs as text and prepared, with and without a label, Stream Loads, and Stream Loads in
// two phases, some of which are aborted, in all modes of group commit. Loads with a label
// are repeated until their outcome is known. Each client uses any FE, and moves to another
// after an error. Other clients
//
//   - create, fill, truncate and drop their own tables, and reuse labels after CLEAN LABEL;
//   - create, drop and read one table concurrently, and check the history with porcupine;
//   - upsert into a UNIQUE KEY table in all modes, where the row acknowledged last must win
//     and an UPDATE must find it;
//   - increment counters, which must lie between the number of acknowledged increments and
//     the number of those not refused;
//   - move amounts between two tables in BEGIN ... COMMIT, whose sum must never change;
//   - repeat loads with their tokens after 3 s without an answer, read each row back at once,
//     and find each bad row in $rejected once;
//   - repeat direct writes in all four protocols until they get an answer, and find each row once;
//   - send fresh and expired rows to a table with a ttl, whose view must keep each in its history or the table;
//   - check that each FE has all rows that another has shown or acknowledged as visible.
//
// # Rounds
//
// The first round is short, and hits the cluster in the middle of an upgrade: a kill of the
// leader and of a BE, a stop of an FE and of a BE, three faults of the network, a link and a
// process, and an exchange of all addresses, in any order. After the upgrade two BEs are
// destroyed in turn, with their volumes, and replaced. The third is stopped while a table with one
// replica is made, and then gets its share beside long loads, none of which may fail. Then a BE is cut from
// the other BEs for a minute, and after 15 s no load may fail either (lasting_test.go). Later rounds have every fault on
// the leader, on any FE and on any BE, some at the same time. After two steps in three the
// cluster gets two minutes to recover, until every FE sees all nodes alive and every kind of
// load is acknowledged again. A fault that cannot be inflicted or undone fails the test. The
// FEs compare their metadata every 5 s, and one that differs would exit.
//
// Beside each node runs a small container (sidecar) that keeps the node's network and volume
// over restarts, and breaks them from inside. It cuts a link by a wrong entry in the node's
// neighbour table: packets vanish, nobody gets an error, and connections stay open. Slow
// links (200 ms) and lossy ones (a tenth) go through a relay. The last FE and the last BE have
// small disks, which are filled until 1 MiB is left.
package clustertest
