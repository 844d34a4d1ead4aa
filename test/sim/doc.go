// Package sim runs a whole cluster under a fake clock: three frontends with raft, three
// or more backends, and their MySQL and Stream Load clients, in one testing/synctest bubble. The nodes
// are the real ones with their default timers. The network and the disks are in memory.
//
// It has tests only. TestRandomFaults takes configuration, workload and faults from a seed:
// SIM_SEED=n runs one, SIM_FOR=30m continues for that long (make sim), and both together repeat
// one seed. The other tests are named cases, with faults tied to events:
//
//	simulate(t, defaults, func(c *cluster) {
//		c.after(3, event{kind: walSync}, func(o *op) { o.node.powerOff() })
//		c.before(1, event{kind: reply, name: commitService}, (*op).lose)
//		c.client().send(&load{mode: async})
//	})
//
// Every run ends alike (check_test.go). Links are mended, nodes start again, and a calm minute
// passes. Then
//
//   - each acknowledged load is there once, a refused one is not, and any other is there whole
//     or not at all;
//   - of two writes to a key, the one that was sent after the other's answer has won, and no
//     read has missed a visible write or, with read_own_writes = all, an acknowledged one;
//   - each message of Kafka that a Routine Load should have loaded is there once;
//   - each drawn table has the rows that its model demands, none that it forbids, and no expired partition;
//   - each acknowledged sample of a remote write is there, with the row of series by which PromQL finds it;
//   - each small direct write has its own answer, and its good rows are there once if it was acknowledged, however often it was sent;
//   - each Influx point has one row, whose value no acknowledged write has corrected;
//   - no INSERT that was sent after a swap of tables is in the retired one;
//   - all replicas of a tablet have the same rows, and all frontends the same metadata;
//   - if the nodes have zones, each tablet is in as many of them as it can be;
//   - no WAL file, group record, open transaction or pending rowset is left;
//   - no node has ended by itself, unless its disk failed, and every kind of load succeeds.
//
// With -short or -race, a named case ends as soon as its rows are right and nothing is left. It then
// neither compares the metadata nor sends the last loads (effort_test.go).
//
// A failure prints the history: faults, loads and the nodes' logs. SIM_HISTORY=1 prints it in
// any case. A seed does not repeat the scheduler, the order of maps or raft's election jitter,
// so a failure may need many runs. The mutations named sim in internal/lint test the checks.
//
// # Faults that last
//
// A fault that is healed after seconds cannot show an outage. So each seed has a second run, as in TigerBeetle's
// liveness mode (-run TestRandomFaults//lasting). It heals a core, which has a majority of the frontends and of each
// tablet's replicas. The other nodes keep their faults: links that are refused, silent, one-way or slow, and disks
// that hang or are slow. From 15 s later, for half a minute (progress_test.go),
//
//   - some frontend says that it is ready;
//   - through each that does, every kind of request in probes_test.go succeeds at the first try;
//   - the leader stays.
//
// TestLastingFaults has a named case for each fault in each place. TestASlowBackendSlowsNoTable bounds the median INSERT.
// Beside the faults of a backend, each background job in jobs_test.go must end within two minutes.
//
// # The status and its advice
//
// A third run (-run TestRandomFaults//advice, advice_test.go) has disks of different sizes, and troubles that may stop reads and
// writes. A probe may fail only within 15 s of a change of the faults, or of a status that admits it (status_test.go). The trouble
// then passes, or an operator does what the status says. Either way the cluster must be healthy within 150 s.
//
// # Size and long outages
//
// Every fifth seed has a fourth run (-run TestRandomFaults//outage, size_test.go), with up to 30 backends and 1,000 tables. A backend,
// a frontend or both stay down for up to three hours, in which every write must succeed. The run asserts counts, not times: the
// messages of a commit, the bytes of the metadata, and the partitions and tablets that a frontend visits in one hold of its
// state's lock. In the end all replicas must have all rows. Pings grow with the square of the backends, so only small clusters wait for hours.
//
// # Features
//
// A seed also draws the features of two more tables from the list in features_test.go: table models,
// partitions, retention, cooling, quotas, deletes, partial updates, overwrites, restores, schema changes, remote write, small direct writes and corrections of points.
// One model (model_test.go) says which of their rows must be there, and which may be gone. The test prints how often each feature has acted.
// A new feature is an entry in that list, and a name in TestEveryFeatureActs:
//
//	{name: "TRUNCATE", percent: 25, every: 20 * time.Second, act: func(_ context.Context, a actor) {
//		_, clause, chosen := a.somePartition()
//		a.erase(chosen, "TRUNCATE TABLE $table %s", clause)
//	}},
//
// Twice in a run, between a day and over a year passes while no node runs (night_test.go).
//
// # Limits
//
// The model knows only upper bounds on sizes, and a day that may have exceeded a bound in bytes may go until
// the next night. It treats retention by count as an age. The tests of fe/retention are exact.
//
// Backends run without DuckDB, so clients read by key only, writes read through a stand-in (query_test.go), and the checks read the storage
// engines. The histories of views, gossip, TLS, bbolt, clock skew and paused processes are left to test/e2e and
// cluster-test. The clock stands while a goroutine waits for a mutex, so what may be called
// under one takes no time: writes to the network, and Pebble's disk. A watchdog prints all
// stacks if it stands for good. slowdisk_test.go says how far a disk can be slow all the same.
//
// Start with cluster_test.go, node_test.go and event_test.go. holders_test.go has what the cases
// for two copies of a WAL share.
package sim
