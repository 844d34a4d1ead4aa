package load

import (
	"time"

	"dorisgo/meta"
	"dorisgo/sql/token"
)

// IntervalWarning names the cure for a sync_mode write that has waited for most of the default interval. It is "" for any other.
func IntervalWarning(t *meta.Table, waited time.Duration) string {
	if t.Props.GroupCommitIntervalMs != meta.DefaultIntervalMs || waited < t.GroupInterval()/2 {
		return ""
	}
	return "sync_mode waited for the table's commit interval, which is 10 seconds by default. For quick replies, run ALTER TABLE " +
		string(token.AppendName(nil, t.Name)) + ` SET ("group_commit_interval_ms" = "auto")`
}
