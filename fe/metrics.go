package fe

import (
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dorisgo/fe/backup"
	"dorisgo/fe/show"
	"dorisgo/internal/metric"
	"dorisgo/meta"
)

// MetricList is what docs/metrics.md says of a frontend's metrics.
var MetricList metric.List

var (
	isLeader       = MetricList.Gauge("dorisgo_fe_is_leader", "0 or 1", "1 on the leader. If the sum over all frontends is 0 for more than a moment, nothing can be committed.")
	appliedAt      = MetricList.Gauge("dorisgo_fe_applied_index", "commands", "Position of this frontend in the metadata log. All frontends should have nearly the same value: a frontend that stays lower is failing to catch up.")
	level          = MetricList.Gauge("dorisgo_fe_feature_level", "level", "The cluster's feature level. It rises some time after all nodes are upgraded.")
	snapshots      = MetricList.Counter("dorisgo_fe_snapshots_sent_total", "snapshots", "Snapshots of the metadata sent to another frontend, which was too far behind to catch up from the log. A frontend that needs several in a row is failing to catch up.", "frontend")
	connections    = MetricList.Gauge("doris_fe_connection_total", "connections", "Open MySQL connections.")
	failedLogins   = MetricList.Counter("dorisgo_fe_failed_logins_total", "logins", "Logins that this frontend has refused, on any port.")
	flightSessions = MetricList.Gauge("dorisgo_fe_flight_sessions", "sessions", "Open sessions of Arrow Flight SQL. They count as MySQL connections too.")
	flightCalls    = MetricList.Counter("dorisgo_fe_flight_calls_total", "calls", "Calls of Arrow Flight SQL, by their gRPC status code.", "code")
	flightBytes    = MetricList.Counter("dorisgo_fe_flight_sent_bytes_total", "bytes", "Bytes of record batches that the frontend has sent to clients of Arrow Flight SQL.")
	again          = MetricList.Counter("dorisgo_fe_queries_planned_again_total", "queries", "Times that a query was started again with other replicas, because a backend failed.")
	byKey          = MetricList.Counter("dorisgo_fe_short_circuit_queries_total", "queries", "SELECTs that were answered by a key lookup, without the planner.")
	badRows        = MetricList.Counter("dorisgo_fe_insert_bad_rows_total", "rows", "Rows that INSERTs filtered out of tables with `bad_rows_table`, by outcome: kept, or omitted because of a limit.", "outcome")
	unconverted    = MetricList.Counter("dorisgo_fe_insert_unconverted_values_total", "values", "Values that INSERTs without `enable_insert_strict` stored as NULL or truncated, because their columns could not hold them.")
	alive          = MetricList.Gauge("doris_fe_backend_alive", "0 or 1", "1 for each backend that answers, 0 for each that is missing.", "backend_id", "host")

	icebergRequests = MetricList.Counter("dorisgo_fe_iceberg_requests_total", "requests", "Requests to the Iceberg catalog, by result: served, refused (4xx) or failed (5xx).", "result")
	icebergBytes    = MetricList.Gauge("dorisgo_fe_iceberg_snapshot_bytes", "bytes", "Memory used by the Iceberg catalog's snapshots. Above 128 MB, idle snapshots are dropped before their pins expire.")

	undecided    = MetricList.Gauge("dorisgo_fe_undecided_txns", "transactions", "Transactions that are neither committed nor aborted: running loads, open groups, and two-phase loads that wait for their client.")
	tokens       = MetricList.Gauge("dorisgo_fe_tokens", "tokens", "Tokens of loads that the cluster remembers. At `group_commit_max_tokens`, new tokens are refused.")
	reusedTokens = MetricList.Gauge("dorisgo_fe_reused_tokens", "tokens", "Tokens under which two different loads were stored. A value above 0 means that a client reuses tokens.")
	committed    = MetricList.Gauge("dorisgo_fe_committed_txns", "transactions", "Transactions that are committed and not visible yet. If this stays above 0, backends are failing to publish commits.")
	lostGroups   = MetricList.Gauge("dorisgo_fe_lost_groups", "groups", "Groups that have lost acknowledged rows. A group is counted here until you confirm the loss with CLEAN LABEL.")
	takeOvers    = MetricList.Counter("dorisgo_fe_group_takeovers_total", "groups", "Groups that their witness took over, because the backend that had received their loads was down or had lost its WAL. The leader counts them.")
	problems     = MetricList.Gauge("dorisgo_fe_problems", "problems", "The number of problems that `SHOW PROC '/cluster_health/problems'` lists, by kind: `invisible` (commits that are not visible after a minute), `lag` (async rows that are not visible 10 s after their interval), `publish`, `flush`, `compaction` and `replay` (work that fails on a backend), `link` and `disk` (links between nodes, and disks, that fail or are slow; the status shows slow ones as notices), `disk_full` (loads are refused), `open_files` (a backend has run out of file descriptors or kernel memory), `wal_set_aside` (quarantined WAL files), `damaged_tablet` (no intact replica), `cooling` (old partitions that cannot be moved to S3, or read, compacted or deleted there), `object_lost` (cold rows whose object is missing or damaged), `folder_owner` (resources in which nothing is deleted until a cluster claims them), `upgrade` (pods whose restart waits because a majority needs them), `history` (materialized views whose history cannot take an expired partition), `retention` (rules that are paused or keep failing), `expired_early` (partitions in the recycle bin that a wrong clock put there), `partition_limit` (tables near their limit of partitions), `metadata_limit` (metadata near `metadata_memory_limit`; the status shows it as a notice), `quota` (databases at a quota; notices too), `refused_writes` (tables and databases whose direct writes keep being refused; notices too), `rebuild` (a rebuild from a backup that has not ended), `routine_load` (jobs that an error has paused, or that keep failing), and three kinds that follow `fe recover`: `unsettled` (tables that refuse loads because too few replicas have one of their partitions), `erased` (tables with a partition that the backends have erased) and `orphans` (partitions that only the backends know). Only the leader reports it.", "kind")
	tabletRisk   = MetricList.Gauge("dorisgo_fe_tablets_at_risk", "tablets", "Tablets that would lose the majority of their replicas with one `zone` or one `machine`. It is 0 if the backends name neither. Only the leader reports it.", "loss")
	voterRisk    = MetricList.Gauge("dorisgo_fe_majority_at_risk", "0 or 1", "1 if the frontends would lose their majority with one `zone` or one `machine`. It is 0 if they name neither. Only the leader reports it.", "loss")
	commitSteps  = MetricList.Histogram("dorisgo_fe_commit_step_seconds", "seconds", "Duration of each step of a commit, on the leader: `log` (replicating it to the other frontends), `publish` (one request to a backend to publish it), `report` (recording what backends have published), `visible` (everything after `log`).", "step")

	backupSuccess = MetricList.Gauge("dorisgo_fe_backup_success_timestamp_seconds", "Unix time", "When the last backup of any database finished, or 0 if there is none among the last 100 backup and restore jobs.")
	dropFailure   = MetricList.Gauge("dorisgo_fe_drop_snapshot_failure_timestamp_seconds", "Unix time", "When a DROP SNAPSHOT last failed on this frontend, or 0 if none has failed since the last one that succeeded, or since its start.")
	backupFailure = MetricList.Gauge("dorisgo_fe_backup_failure_timestamp_seconds", "Unix time", "When the last backup of a database failed, or 0 if none has failed since the last one that finished. A BACKUP that fails before it becomes a job is reported only by the frontend that ran it, until that frontend restarts. A database that does not exist is reported as `(unknown)`.", "db")

	routineLag  = MetricList.Gauge("dorisgo_fe_routine_load_lag", "messages", "Messages in a Routine Load's topic that are not loaded yet. Only the leader reports it, and only once the brokers have answered.", "db", "name")
	routineRows = MetricList.Counter("dorisgo_fe_routine_load_rows_total", "rows", "Rows that a Routine Load has read, by outcome: loaded, error (bad rows) or unselected (left out by the job's WHERE). Only the leader reports it.", "db", "name", "outcome")

	unhealthy  = MetricList.Gauge("dorisgo_fe_unhealthy_tablets", "tablets", "Tablets that have fewer complete replicas than they should. Only the leader reports it.")
	cloning    = MetricList.Gauge("dorisgo_fe_running_clones", "replicas", "Replicas that are being copied from other backends.")
	clones     = MetricList.Counter("dorisgo_fe_clones_total", "replicas", "Finished attempts to copy a replica, by result: success or failure.", "result")
	cloneBytes = MetricList.Counter("dorisgo_fe_clone_bytes_total", "bytes", "Bytes copied by clones of replicas.")
	replicas   = MetricList.Counter("dorisgo_fe_replica_changes_total", "replicas", "Replicas that were added or dropped, to repair tablets or to balance the backends.", "change")
	compared   = MetricList.Counter("dorisgo_fe_consistency_checks_total", "tablets", "Tablets whose replicas were compared, by result: equal or different.", "result")
	distrusted = MetricList.Counter("dorisgo_fe_distrusted_replicas_total", "replicas", "Replicas that were taken out of service and copied again, because their rows differed from the majority's.")
)

// timings are the metrics that are noted as things happen.
type timings struct {
	queries, failed atomic.Int64
	queryTimes      prometheus.Summary
	steps           *prometheus.HistogramVec
	// logWrites has step log once more, in milliseconds.
	logWrites prometheus.Summary
}

func (t *timings) queried(took time.Duration, err error) {
	t.queries.Add(1)
	if err != nil {
		t.failed.Add(1)
		return
	}
	t.queryTimes.Observe(took.Seconds() * 1000)
}

func (t *timings) observeStep(step string, took time.Duration) {
	t.steps.WithLabelValues(step).Observe(took.Seconds())
	if step == "log" {
		t.logWrites.Observe(took.Seconds() * 1000)
	}
}

// collector reads the node's state when metrics are asked for.
type collector struct {
	n *Node
	// names labels databases and jobs by their names, and not by their ids.
	names bool
}

func (c collector) label(name string, id int64) string {
	if c.names {
		return name
	}
	return fmtID(id)
}

// Describe implements prometheus.Collector: the metrics depend on the backends.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	number := func(b bool) float64 {
		if b {
			return 1
		}
		return 0
	}
	connections.Send(ch, float64(c.n.MySQL.Connections()))
	failedLogins.Send(ch, float64(c.n.guard.Failures.Load()))
	c.n.collectFlight(ch)
	c.n.collectDoris(ch)
	isLeader.Send(ch, number(c.n.Raft.IsLeader()))
	appliedAt.Send(ch, float64(c.n.Raft.AppliedIndex()))
	s := c.n.sched.Stats()
	if s.Unhealthy >= 0 {
		unhealthy.Send(ch, float64(s.Unhealthy))
	}
	if c.n.Raft.IsLeader() {
		count := map[string]float64{}
		for _, p := range c.n.show.Problems() {
			count[p.Kind]++
		}
		for _, kind := range show.ProblemKinds {
			problems.Send(ch, count[kind], kind)
		}
		for _, r := range c.n.show.Risks() {
			tabletRisk.Send(ch, float64(r.Tablets), r.Loss)
			voterRisk.Send(ch, number(r.Frontends), r.Loss)
		}
		c.collectRoutineLoads(ch)
	}
	backupFailures := c.n.Admin.Backups.Failures()
	dropFailure.Send(ch, float64(c.n.Admin.Backups.DropFailedMs.Load()/1000))
	cloning.Send(ch, float64(s.Running))
	for id, sent := range c.n.Raft.Snapshots() {
		snapshots.Send(ch, float64(sent), id)
	}
	clones.Send(ch, float64(s.Cloned), "success")
	clones.Send(ch, float64(s.Failed), "failure")
	cloneBytes.Send(ch, float64(s.Bytes))
	replicas.Send(ch, float64(s.Added), "added")
	replicas.Send(ch, float64(s.Dropped), "dropped")
	k := c.n.checker.Stats()
	compared.Send(ch, float64(k.Tablets-k.Differ), "equal")
	compared.Send(ch, float64(k.Differ), "different")
	distrusted.Send(ch, float64(k.Distrusted))
	takeOvers.Send(ch, float64(c.n.rpc.WitnessTakeOvers.Load()))
	again.Send(ch, float64(c.n.dispatch.PlannedAgain()))
	byKey.Send(ch, float64(c.n.Exec.ShortCircuits()))
	badRows.Send(ch, float64(c.n.Exec.BadRows.Kept.Load()), "kept")
	badRows.Send(ch, float64(c.n.Exec.BadRows.Omitted.Load()), "omitted")
	unconverted.Send(ch, float64(c.n.Exec.Unconverted.Load()))
	if catalog := c.n.iceberg.Load(); catalog != nil {
		s := catalog.Stats()
		icebergRequests.Send(ch, float64(s.Served), "served")
		icebergRequests.Send(ch, float64(s.Refused), "refused")
		icebergRequests.Send(ch, float64(s.Failed), "failed")
		icebergBytes.Send(ch, float64(s.Bytes))
	}
	c.n.Raft.View(func(st *meta.State) {
		level.Send(ch, float64(st.FeatureLevel()))
		for _, b := range st.Backends() {
			alive.Send(ch, number(b.Alive), fmtID(b.ID), b.Host)
		}
		for _, db := range st.Databases() {
			backupFailure.Send(ch, float64(backupFailures[db.Name]/1000), c.label(db.Name, db.ID))
		}
		if atMs := backupFailures[backup.UnknownDatabase]; atMs != 0 {
			backupFailure.Send(ch, float64(atMs/1000), backup.UnknownDatabase)
		}
		var backedUpMs int64
		for _, j := range st.BackupJobs() {
			if j.Ended && !j.Restore && j.Error == "" {
				backedUpMs = max(backedUpMs, j.EndedMs)
			}
		}
		backupSuccess.Send(ch, float64(backedUpMs/1000))
		lostGroups.Send(ch, float64(st.LostCount()))
		all, reused := st.TokenCount()
		tokens.Send(ch, float64(all))
		reusedTokens.Send(ch, float64(reused))
		committed.Send(ch, float64(len(st.CommittedTxns())))
		undecided.Send(ch, float64(len(st.UndecidedTxns())))
	})
}

func (c collector) collectRoutineLoads(ch chan<- prometheus.Metric) {
	dbs := map[*meta.RoutineLoad]string{}
	c.n.Raft.View(func(st *meta.State) {
		for _, j := range st.RoutineLoadsOf(0) {
			if db := st.DatabaseByName(st.RoutineScope(j).DB); db != nil {
				dbs[j] = c.label(db.Name, db.ID)
			}
		}
	})
	for j, db := range dbs {
		name := c.label(j.Name, j.ID)
		if status := c.n.Admin.Routines.Status(j); len(status.Lag) > 0 {
			routineLag.Send(ch, float64(status.TotalLag()), db, name)
		}
		routineRows.Send(ch, float64(j.Counts.Loaded), db, name, "loaded")
		routineRows.Send(ch, float64(j.Counts.Errors), db, name, "error")
		routineRows.Send(ch, float64(j.Counts.Unselected), db, name, "unselected")
	}
}

// Metrics serves /metrics, with or without the names that users have given.
func (n *Node) Metrics(names bool) http.Handler {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collector{n, names}, n.s3, n.refusals.Counter, n.timings.steps, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return promhttp.HandlerFor(reg, promhttp.HandlerOpts{})
}
