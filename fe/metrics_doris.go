package fe

import (
	"net"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

var (
	nodeInfo   = MetricList.Gauge("node_info", "nodes", "Numbers of nodes, reported by the leader, by type: `is_master` (always 1), `fe_node_num` (frontends) or `be_node_num` (backends, by state: total, alive or decommissioned).", "type", "state")
	requests   = MetricList.Counter("doris_fe_request_total", "commands", "Commands received from MySQL clients.")
	queries    = MetricList.Counter("doris_fe_query_total", "queries", "Queries that have finished.")
	queryErrs  = MetricList.Counter("doris_fe_query_err", "queries", "Queries that failed.")
	queryTimes = MetricList.Summary("doris_fe_query_latency_ms", "milliseconds", "Duration of the queries that succeeded.")
	journalID  = MetricList.Gauge("doris_fe_max_journal_id", "commands", "Doris' name for `dorisgo_fe_applied_index`.")
	logTimes   = MetricList.Summary("doris_fe_editlog_write_latency_ms", "milliseconds", "Doris' name for the step `log` of `dorisgo_fe_commit_step_seconds`.")
	imagesSent = MetricList.Counter("doris_fe_image_push", "snapshots", "Doris' name for the sum of `dorisgo_fe_snapshots_sent_total`. The type is always `success`.", "type")
	scheduled  = MetricList.Gauge("doris_fe_scheduled_tablet_num", "replicas", "Doris' name for `dorisgo_fe_running_clones`.")
	txnStatus  = MetricList.Gauge("doris_fe_txn_status", "transactions", "Unfinished transactions by type: prepare, precommitted or committed.", "type")
	tabletNum  = MetricList.Gauge("doris_fe_tablet_num", "replicas", "Replicas on each backend. Only the leader reports it.", "backend")
	scores     = MetricList.Gauge("doris_fe_tablet_max_compaction_score", "rowsets", "The highest number of rowsets in any replica on a backend. Only the leader reports it.", "backend")
	topScore   = MetricList.Gauge("doris_fe_max_tablet_compaction_score", "rowsets", "The highest number of rowsets in any replica in the cluster.")
)

// collectDoris sends the metrics that Doris' own Grafana dashboard reads.
func (n *Node) collectDoris(ch chan<- prometheus.Metric) {
	n.timings.queryTimes.Collect(ch)
	n.timings.logWrites.Collect(ch)
	requests.Send(ch, float64(n.MySQL.Commands()))
	queries.Send(ch, float64(n.timings.queries.Load()))
	queryErrs.Send(ch, float64(n.timings.failed.Load()))
	journalID.Send(ch, float64(n.Raft.AppliedIndex()))
	scheduled.Send(ch, float64(n.sched.Stats().Running))
	images := 0.0
	for _, sent := range n.Raft.Snapshots() {
		images += float64(sent)
	}
	imagesSent.Send(ch, images, "success")
	states := map[txn.State]int{txn.Prepare: 0, txn.Precommitted: 0}
	n.Raft.View(func(st *meta.State) {
		states[txn.Committed] = len(st.CommittedTxns())
		for _, t := range st.UndecidedTxns() {
			states[t.State]++
		}
	})
	for state, count := range states {
		txnStatus.Send(ch, float64(count), strings.ToLower(state.String()))
	}
	if n.Raft.IsLeader() {
		n.collectNodes(ch)
	}
}

func (n *Node) collectNodes(ch chan<- prometheus.Metric) {
	var frontends int
	var backends []*meta.Backend
	var tables []*meta.Table
	n.Raft.View(func(st *meta.State) { frontends, backends, tables = len(st.Frontends()), st.Backends(), st.Tables(0) })
	held, most := map[int64]float64{}, map[int64]float64{}
	for _, t := range tables {
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				for _, r := range tablet.Replicas {
					report, _ := n.Reports.Replica(r.BackendID, tablet.ID, r.ID)
					held[r.BackendID]++
					most[r.BackendID] = max(most[r.BackendID], float64(report.GetVersions()))
				}
			}
		}
	}
	var live, leaving, top float64
	named := map[string]bool{} // two series of one name would fail the whole scrape
	for _, b := range backends {
		if name := net.JoinHostPort(b.Host, strconv.Itoa(b.HeartbeatPort)); !named[name] {
			named[name] = true
			tabletNum.Send(ch, held[b.ID], name)
			scores.Send(ch, most[b.ID], name)
		}
		top = max(top, most[b.ID])
		if b.Alive {
			live++
		}
		if b.Decommissioned {
			leaving++
		}
	}
	topScore.Send(ch, top)
	nodeInfo.Send(ch, 1, "is_master", "")
	nodeInfo.Send(ch, float64(frontends), "fe_node_num", "total")
	nodeInfo.Send(ch, float64(len(backends)), "be_node_num", "total")
	nodeInfo.Send(ch, live, "be_node_num", "alive")
	nodeInfo.Send(ch, leaving, "be_node_num", "decommissioned")
}
