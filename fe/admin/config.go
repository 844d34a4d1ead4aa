package admin

import (
	"context"
	"slices"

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
	upkeep.Limits
	// ReplicationNum, IntervalMs and DataBytes are those of tables that name
	// none.
	ReplicationNum, IntervalMs, DataBytes int32
	// Auto bounds what direct writes create.
	Auto autotable.Limits
	// MaxRoutineLoads is max_routine_load_job_num.
	MaxRoutineLoads int
	// WaitGroups is wait_internal_group_commit_finish: async becomes sync.
	WaitGroups bool
	// OutfileToLocal is enable_outfile_to_local, S3Endpoints s3_load_endpoint_white_list.
	OutfileToLocal bool
	S3Endpoints    string
	// SkipRootLock is skip_root_lock_check, and SkipLocalAuth is skip_localhost_auth_check.
	SkipRootLock, SkipLocalAuth bool
}

func (s *request) adminSet(ctx context.Context, st *ddl.AdminSetConfig) error {
	if len(st.Config) != 1 {
		return doriserr.New(doriserr.Analysis, "config parameter size is not equal to 1")
	}
	return s.SetConfig(ctx, st.Config[0].Key, st.Config[0].Value)
}

// SetConfig changes a configuration key of this FE or, if it is cluster-wide, of all. That counts once its command is applied.
func (s *Server) SetConfig(ctx context.Context, key, value string) error {
	if key == "commit_timeout_second" { // scripts for Doris raise it; a commit here has its load's timeout
		return nil
	}
	if err := s.Settings.Set(key, value); err != nil {
		return err
	}
	if !slices.Contains(meta.ConfigKeys, key) {
		return nil
	}
	for _, kv := range s.Settings.List() {
		if kv[0] == key {
			return s.change(ctx, &meta.SetConfig{Key: key, Value: kv[1]})
		}
	}
	return doriserr.New(doriserr.Internal, "key %s is the cluster's and not the frontend's", key)
}
