// Package metrics are a BE's Prometheus metrics: dorisgo_be_* in Prometheus'
// conventions, and doris_be_* beside them where dashboards read Doris' names.
package metrics

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"dorisgo/be/pins"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/metric"
	"dorisgo/storage"
)

// Metrics are the metrics of one BE in a registry of their own.
type Metrics struct {
	// Both are set before the first scrape. Summaries is summary.Store.Stats.
	Groups    *groupcommit.Manager
	Summaries func() (bytes, pending int64)

	reg     *prometheus.Registry
	commits *prometheus.CounterVec
	seconds *prometheus.HistogramVec
	steps   *prometheus.HistogramVec
	wals    *wal.Manager
	engine  *storage.Engine
	pins    *pins.Registry
}

// New makes the metrics of a BE.
func New(e *storage.Engine, w *wal.Manager, p *pins.Registry) *Metrics {
	m := &Metrics{
		reg: prometheus.NewRegistry(), engine: e, wals: w, pins: p,
		commits: commits.CounterVec(), seconds: seconds.HistogramVec(0.001, 2, 14), steps: steps.HistogramVec(0.00025, 2, 16),
	}
	m.reg.MustRegister(m.commits, m.seconds, m.steps, m, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Step notes how long a step of a load took.
func (m *Metrics) Step(step string, took time.Duration) {
	m.steps.WithLabelValues(step).Observe(took.Seconds())
}

// Registry takes the metrics of other parts of the BE.
func (m *Metrics) Registry() prometheus.Registerer { return m.reg }

// Handler serves /metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.reg, promhttp.HandlerOpts{})
}

// NamelessHandler serves them with the numbers of the disks, from 0, in place of their paths.
func (m *Metrics) NamelessHandler() http.Handler {
	return promhttp.HandlerFor(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		numbers := map[string]string{}
		for i, d := range m.engine.Disks() {
			numbers[d.Path] = strconv.Itoa(i)
		}
		families, err := m.reg.Gather()
		for _, family := range families {
			for _, sample := range family.Metric {
				if len(sample.Label) == 1 && sample.Label[0].GetName() == "path" {
					sample.Label = []*dto.LabelPair{{Name: new("path"), Value: new(numbers[sample.Label[0].GetValue()])}}
				}
			}
		}
		return families, err
	}), promhttp.HandlerOpts{})
}

// Committed notes a group that is committed, took after it was sealed.
func (m *Metrics) Committed(sealed groupcommit.SealReason, took time.Duration) {
	m.commits.WithLabelValues(string(sealed)).Inc()
	m.seconds.WithLabelValues().Observe(took.Seconds())
}

// List is what docs/metrics.md says of them.
var List metric.List

var (
	// FailedLogins is registered by the node.
	FailedLogins = List.Counter("dorisgo_be_failed_logins_total", "logins", "Logins that this backend has refused.")

	diskState   = List.Gauge("doris_be_disks_state", "0 or 1", "1 while a storage root is in service, 0 after its disk failed.", "path")
	diskTotal   = List.Gauge("doris_be_disks_total_capacity", "bytes", "Size of a storage root's disk, without the blocks that its file system reserves.", "path")
	diskAvail   = List.Gauge("doris_be_disks_avail_capacity", "bytes", "Free space of a storage root's disk. Loads are refused below `storage_flood_stage_left_capacity_bytes`.", "path")
	diskUsed    = List.Gauge("doris_be_disks_local_used_capacity", "bytes", "Size of the rowsets in a storage root.", "path")
	diskTrash   = List.Gauge("doris_be_disks_trash_used_capacity", "bytes", "Size of the files in a storage root's trash.", "path")
	diskRefused = List.Counter("dorisgo_be_disk_refused_total", "writes", "Writes that a storage root refused because its disk is full.", "path")
	diskBallast = List.Gauge("dorisgo_be_disk_ballast_bytes", "bytes", "Size of the reserve file BALLAST; 0 while the file is deleted to make room on a full disk.", "path")
	diskDrops   = List.Counter("dorisgo_be_disk_ballast_drops_total", "times", "How often the reserve file BALLAST was deleted to make room.", "path")

	groupLoads  = List.Counter("dorisgo_be_group_commit_loads_total", "loads", "Loads that joined a group: INSERTs and Stream Loads with group commit, and direct writes.")
	repeats     = List.Counter("dorisgo_be_group_commit_repeats_total", "loads", "Retries of loads that were recognized by their token and not stored again, by when they were recognized: `joined` (on arrival, because the first try was in a group on this backend) or `left_out` (only at the commit, so the group was written again without the retry).", "found")
	groupRows   = List.Counter("dorisgo_be_group_commit_rows_total", "rows", "Rows of the loads that joined a group.")
	commits     = List.Counter("dorisgo_be_group_commits_total", "groups", "Groups that were committed, by why they were sealed: `interval` (the interval ended), `auto` (the automatic interval ended), `reader` (a statement waited for their rows), `bytes` (size limit), `tokens` (limit on tokens), `memory` (memory limit), `backlog` (a larger group would take too long to commit), `wal` (the WAL file failed), `witness` (the WAL's second copy failed), `schema` (the table was altered), `order` (a later write to a UNIQUE KEY table waited for them), `asked` (a statement waited for their commit), `stop` (the node was stopping), `replay` (committed from the WAL after a failure or restart).", "sealed")
	seconds     = List.Histogram("dorisgo_be_group_commit_seconds", "seconds", "Time from the sealing of a group to its commit. Clients in `sync_mode` wait that long after the interval.")
	lag         = List.Gauge("dorisgo_be_oldest_invisible_row_seconds", "seconds", "Age of a table's oldest row that was acknowledged in `async_mode` and is not visible yet; 0 if there is none.", "table_id")
	throttled   = List.Counter("dorisgo_be_group_commit_throttled_seconds_total", "seconds", "How long a table's loads in `async_mode` were made to wait because its commits were behind.", "table_id")
	groupFailed = List.Counter("dorisgo_be_group_commit_failures_total", "groups", "Groups in `sync_mode` that failed: their clients got an error and nothing was stored.")
	switched    = List.Counter("dorisgo_be_group_commit_async_to_sync_total", "loads", "Loads in `async_mode`, INSERTs included, that had to wait for their commit, for any reason.")
	noWitness   = List.Counter("dorisgo_be_group_commit_no_witness_total", "loads", "Loads in `async_mode` that had to wait for their commit because no other backend could keep the second copy of the WAL.")
	steps       = List.Histogram("dorisgo_be_load_step_seconds", "seconds", "Duration of each step of a load or group: `build` (making the files), `write` (sending them to all replicas), `commit` (from the commit request until the rows are visible).", "step")

	walFiles    = List.Gauge("doris_be_wal_files", "files", "WAL files of a table: one for each uncommitted group, including the copies that this backend keeps as a witness.", "table_id")
	walTotal    = List.Gauge("doris_be_wal_total_count", "files", "WAL files of all tables. If it keeps growing, groups cannot be committed.")
	replayFail  = List.Counter("doris_be_wal_replay_failures_total", "attempts", "Failed attempts to commit a group from its WAL. The backend tries again; its log has the reason in `replay failed`.")
	quarantined = List.Counter("doris_be_wal_quarantined_total", "files", "WAL files that were quarantined because rows in them are damaged, or can no longer be committed to their table.")
	walFailures = List.Counter("dorisgo_be_wal_failures_total", "files", "WAL files that could not be written any further, because the disk reported an error.")
	walCopies   = List.Gauge("dorisgo_be_wal_copies", "files", "WAL files that this backend keeps as the witness of other backends.")
	takeOvers   = List.Counter("dorisgo_be_wal_takeovers_total", "groups", "Groups that this backend took over as their witness.")
	witnessFail = List.Counter("dorisgo_be_wal_witness_failures_total", "times", "How often this backend stopped using a witness that was slow, full or unreachable.")
	walFsyncs   = List.Counter("dorisgo_be_wal_fsyncs_total", "fsyncs", "Fsyncs of the WAL. One fsync covers all loads that are waiting at that moment.")
	walRecords  = List.Counter("dorisgo_be_wal_records_total", "loads", "Loads written to the WAL.")
	walBytes    = List.Counter("dorisgo_be_wal_bytes_total", "bytes", "Bytes written to the WAL.")

	summaryBytes     = List.Gauge("dorisgo_be_summary_bytes", "bytes", "Size of the summaries of materialized views.")
	coldBytes        = List.Gauge("dorisgo_be_cold_bytes", "bytes", "Size of the objects in S3 that this backend's replicas read. The replicas of a tablet share theirs.")
	coldRequests     = List.Counter("dorisgo_be_cold_read_requests_total", "requests", "Requests that read or checked cold files in S3.")
	coldRead         = List.Counter("dorisgo_be_cold_read_bytes_total", "bytes", "Bytes that those requests asked for.")
	coldUploaded     = List.Counter("dorisgo_be_cold_uploaded_bytes_total", "bytes", "Bytes that cooling has written to S3.")
	coldErrors       = List.Counter("dorisgo_be_cold_errors_total", "errors", "Reads and uploads of cold files that failed after all retries.")
	summariesPending = List.Gauge("dorisgo_be_summaries_pending", "files", "Summaries of materialized views that are still to be built.")

	tablets      = List.Gauge("dorisgo_be_tablets", "tablets", "Tablets with rows.")
	rowsets      = List.Gauge("dorisgo_be_rowsets", "rowsets", "Rowsets of all tablets, by kind: `inline` (small rowsets in the key-value store) or `file`.", "kind")
	mostRowsets  = List.Gauge("doris_be_tablet_base_max_compaction_score", "rowsets", "The highest number of rowsets in any tablet. At `max_tablet_version_num`, that tablet refuses loads with E-235.")
	mostFiles    = List.Gauge("dorisgo_be_tablet_max_files", "files", "The highest number of files in any tablet.")
	flushes      = List.Counter("dorisgo_be_flushes_total", "flushes", "Flushes: each turns a tablet's inline rowsets into one file.")
	compactions  = List.Counter("dorisgo_be_compactions_total", "compactions", "Compactions: each merges files of a tablet.")
	slowedDown   = List.Counter("dorisgo_be_compaction_slowdown_seconds_total", "seconds", "How long loads were made to wait because compaction was behind, because a replica here was catching up with the others, or because many small commits would have filled the memory.")
	compactBytes = List.Counter("doris_be_compaction_bytes_total", "bytes", "Bytes of the files that compactions merged. There is one type: cumulative.", "type")
	engineTasks  = List.Counter("doris_be_engine_requests_total", "compactions", "Doris' name for the number of compactions. The type is always `cumulative_compaction`, and the status `total`.", "type", "status")

	pinCount    = List.Gauge("dorisgo_be_pins", "pins", "Files kept for Iceberg readers. A file counts once for each user who has pinned it.")
	pinnedBytes = List.Gauge("dorisgo_be_pinned_bytes", "bytes", "Size of the files kept for Iceberg readers, by state: `live` (still part of a table) or `retired` (kept only for pins).", "state")
	pinsRefused = List.Counter("dorisgo_be_pins_refused_total", "requests", "Requests to pin files that were refused because the user had reached a limit.")
	pinsEvicted = List.Counter("dorisgo_be_pins_evicted_total", "pins", "Pins that were ended early, by reason: `limit` (their user reached a limit) or `disk` (the disk was nearly full).", "reason")
)

// Describe implements prometheus.Collector: the metrics depend on the tables.
func (m *Metrics) Describe(chan<- *prometheus.Desc) {}

// disks are the metrics of the storage roots.
func (m *Metrics) disks(ch chan<- prometheus.Metric) {
	for _, d := range m.engine.Disks() {
		state := 0.0
		if d.InService {
			state = 1
		}
		diskState.Send(ch, state, d.Path)
		diskTotal.Send(ch, float64(d.Total), d.Path)
		diskAvail.Send(ch, float64(d.Avail), d.Path)
		diskTrash.Send(ch, float64(d.Trash), d.Path)
		diskBallast.Send(ch, float64(d.Ballast), d.Path)
		diskDrops.Send(ch, float64(d.BallastDrops), d.Path)
		diskRefused.Send(ch, float64(d.Refused), d.Path)
	}
}

// pinned are the metrics of the files that outside readers keep.
func (m *Metrics) pinned(ch chan<- prometheus.Metric) {
	s := m.pins.Stats()
	pinCount.Send(ch, float64(s.Pins))
	pinnedBytes.Send(ch, float64(s.Bytes-s.RetiredBytes), "live")
	pinnedBytes.Send(ch, float64(s.RetiredBytes), "retired")
	pinsRefused.Send(ch, float64(s.Refused))
	pinsEvicted.Send(ch, float64(s.EndedForLimit), "limit")
	pinsEvicted.Send(ch, float64(s.EndedForDisk), "disk")
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	w := m.wals.Counters()
	walFsyncs.Send(ch, float64(w.Frames.Load()))
	walRecords.Send(ch, float64(w.Records.Load()))
	walBytes.Send(ch, float64(w.Bytes.Load()))
	walFailures.Send(ch, float64(w.Failures.Load()))
	total := 0
	for table, n := range m.wals.Counts() {
		total += n
		walFiles.Send(ch, float64(n), strconv.FormatInt(table, 10))
	}
	walTotal.Send(ch, float64(total))
	walCopies.Send(ch, float64(m.wals.Copies()))
	m.disks(ch)
	m.pinned(ch)
	bytes, pending := m.Summaries()
	summaryBytes.Send(ch, float64(bytes))
	summariesPending.Send(ch, float64(pending))
	s := m.engine.Stats()
	objects := m.engine.Objects()
	coldBytes.Send(ch, float64(s.ColdBytes))
	coldRequests.Send(ch, float64(objects.Read.Requests.Load()))
	coldRead.Send(ch, float64(objects.Read.Bytes.Load()))
	coldUploaded.Send(ch, float64(objects.Uploaded.Load()))
	coldErrors.Send(ch, float64(objects.Errors.Load()))
	tablets.Send(ch, float64(s.Tablets))
	rowsets.Send(ch, float64(s.Files), "file")
	rowsets.Send(ch, float64(s.Inline), "inline")
	mostRowsets.Send(ch, float64(s.MostRowsets))
	mostFiles.Send(ch, float64(s.MostFiles))
	flushes.Send(ch, float64(s.Flushes))
	compactions.Send(ch, float64(s.Compactions))
	slowedDown.Send(ch, s.SlowedDown.Seconds())
	compactBytes.Send(ch, float64(s.CompactedBytes), "cumulative")
	engineTasks.Send(ch, float64(s.Compactions), "cumulative_compaction", "total")
	for _, d := range m.engine.Disks() {
		diskUsed.Send(ch, float64(s.Bytes[d.Path]), d.Path)
	}
	system(ch)
	for id, t := range m.Groups.Stats() {
		table := strconv.FormatInt(id, 10)
		lag.Send(ch, t.Lag.Seconds(), table)
		throttled.Send(ch, t.Throttled.Seconds(), table)
	}
	c := m.Groups.Counters()
	groupLoads.Send(ch, float64(c.Loads.Load()+c.Sharers.Load()))
	repeats.Send(ch, float64(c.Repeats.Load()), "joined")
	repeats.Send(ch, float64(c.LeftOut.Load()), "left_out")
	groupRows.Send(ch, float64(c.Rows.Load()))
	groupFailed.Send(ch, float64(c.Failed.Load()))
	switched.Send(ch, float64(c.Switched.Load()))
	noWitness.Send(ch, float64(c.NoWitness.Load()))
	takeOvers.Send(ch, float64(c.TakeOvers.Load()))
	witnessFail.Send(ch, float64(c.WitnessFailures.Load()))
	replayFail.Send(ch, float64(c.ReplayFailures.Load()))
	quarantined.Send(ch, float64(c.Quarantined.Load()))
}
