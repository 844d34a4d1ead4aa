package admin

import (
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/autotable"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// Settings are the FE's configuration for SHOW and ADMIN SET.
type Settings interface {
	List() [][2]string
	Set(key, value string) error
}

// Limits are the configuration keys that statements depend on.
type Limits struct {
	// ReplicationNum, IntervalMs and DataBytes are those of tables that name
	// none.
	ReplicationNum, IntervalMs, DataBytes int32
	// MaxBuckets is max_bucket_num_per_partition.
	MaxBuckets int
	// MaxAutoPartitions is max_auto_partition_num.
	MaxAutoPartitions int
	// Auto bounds what direct writes create.
	Auto autotable.Limits
	// MaxRoutineLoads is max_routine_load_job_num.
	MaxRoutineLoads int
	// KeepPartitions is dynamic_partition_enable, KeepPartitionsEvery its interval.
	KeepPartitions      bool
	KeepPartitionsEvery time.Duration
	// WaitGroups is wait_internal_group_commit_finish: async becomes sync.
	WaitGroups bool
	// OutfileToLocal is enable_outfile_to_local, S3Endpoints s3_load_endpoint_white_list.
	OutfileToLocal bool
	S3Endpoints    string
	// SkipRootLock is skip_root_lock_check, and SkipLocalAuth is skip_localhost_auth_check.
	SkipRootLock, SkipLocalAuth bool
}

// Upkeep returns the keys that upkeep depends on.
func (l Limits) Upkeep() upkeep.Limits {
	return upkeep.Limits{MaxBuckets: l.MaxBuckets, MaxAutoPartitions: l.MaxAutoPartitions, KeepPartitions: l.KeepPartitions, KeepPartitionsEvery: l.KeepPartitionsEvery}
}

func (s *request) adminSet(st *ddl.AdminSetConfig) (meta.Command, error) {
	if len(st.Config) != 1 {
		return nil, doriserr.New(doriserr.Analysis, "config parameter size is not equal to 1")
	}
	return s.setConfig(st.Config[0].Key, st.Config[0].Value)
}

// SetConfig changes a configuration key of this FE or, if it is cluster-wide, of all.
func (s *Server) SetConfig(ctx context.Context, key, value string) error {
	c, err := s.setConfig(key, value)
	if err != nil {
		return err
	}
	return s.change(ctx, c)
}

// setConfig sets a key here. A cluster-wide one counts once the command that it returns
// is applied.
func (s *Server) setConfig(key, value string) (meta.Command, error) {
	if key == "commit_timeout_second" { // scripts for Doris raise it; a commit here has its load's timeout
		return nil, nil
	}
	if err := s.Settings.Set(key, value); err != nil {
		return nil, err
	}
	if !slices.Contains(meta.ConfigKeys, key) {
		return nil, nil
	}
	for _, kv := range s.Settings.List() {
		if kv[0] == key {
			return &meta.SetConfig{Key: key, Value: kv[1]}, nil
		}
	}
	return nil, doriserr.New(doriserr.Internal, "key %s is the cluster's and not the frontend's", key)
}
