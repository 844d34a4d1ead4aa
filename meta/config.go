package meta

import (
	"strconv"

	"dorisgo/meta/txn"
)

// The configuration keys that Apply itself reads. They are cluster-wide
// (SetConfig), since Apply must see the same values on every FE. Values that
// are not numbers count as not set.
const (
	ConfigMaxRunningTxns = "max_running_txn_num_per_db"
	ConfigLabelKeepS     = "streaming_label_keep_max_second"
	ConfigLabelMax       = "label_num_threshold"
	ConfigDisableLoad    = "disable_load_job"
	ConfigTrashS         = "catalog_trash_expire_second"
	ConfigAbortDownS     = "abort_txn_after_lost_heartbeat_time_second"
	ConfigPrecommitS     = "stream_load_default_precommit_timeout_second"
	// The others have no counterpart in Doris.
	ConfigHoldLevel     = "hold_feature_level"
	ConfigPublishLogMax = "publish_log_max_versions_per_partition"
	ConfigTokenKeepS    = "group_commit_token_seconds"
	ConfigTokenMax      = "group_commit_max_tokens"
)

// ConfigLogTime is where the leader keeps the log's time (fe/wallclock). Apply never reads it, and nobody
// can set it as a configuration key. Builds of every feature level carry it along, so it works during an upgrade too.
const ConfigLogTime = "log_time"

// ConfigKeys are all keys that Apply reads. Whoever sets one sends it through the log.
var ConfigKeys = []string{
	ConfigMaxRunningTxns, ConfigLabelKeepS, ConfigLabelMax, ConfigDisableLoad, ConfigTrashS, ConfigAbortDownS, ConfigPrecommitS, ConfigHoldLevel, ConfigPublishLogMax,
	ConfigTokenKeepS, ConfigTokenMax,
}

const (
	defaultTrashS     = 86400
	defaultAbortDownS = 300
	defaultPrecommitS = 3600
)

// readLimits follows each change of the configuration or the feature level.
func (s *State) readLimits() {
	l, config := txn.DefaultLimits(), s.config
	l.Drafts, l.HoldLabels = s.has(ruleDrafts), s.featureLevel >= RetryLevel
	l.MaxRunningPerDB = int(configInt(config, ConfigMaxRunningTxns, int64(l.MaxRunningPerDB)))
	l.LabelKeepMs = configInt(config, ConfigLabelKeepS, l.LabelKeepMs/1000) * 1000
	l.LabelMax = int(configInt(config, ConfigLabelMax, int64(l.LabelMax)))
	l.PublishLogMax = int(configInt(config, ConfigPublishLogMax, int64(l.PublishLogMax)))
	l.TokenKeepMs = configInt(config, ConfigTokenKeepS, l.TokenKeepMs/1000) * 1000
	l.TokenMax = int(configInt(config, ConfigTokenMax, int64(l.TokenMax)))
	s.limits = l
}

func configInt(config map[string]string, key string, def int64) int64 {
	v, err := strconv.ParseInt(config[key], 10, 64)
	if err != nil || v < 0 || v > 1<<40 {
		return def
	}
	return v
}
