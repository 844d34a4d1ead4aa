package kafka

import (
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
)

// job holds a meta.RoutineLoad together with its parsed properties.
type job struct {
	*meta.RoutineLoad
	settings  routine.Settings
	whiteList string
}

func jobOf(r *bepb.RoutineJob) (*job, error) {
	stored, err := meta.DecodeRoutineLoad(r.GetJob())
	if err != nil {
		return nil, err
	}
	settings, err := routine.ParseSettings(stored.Properties)
	return &job{stored, settings, r.GetWhiteList()}, err
}

// missesDeletes reports whether tombstones may be the only deletes of the job's topic, and its user has not decided about them.
func (j *job) missesDeletes(t *meta.Table) bool {
	return t.Keys == meta.UniqueKeys && t.Sequence() == "" && !j.settings.Feed && j.Clauses["delete"] == "" && j.Properties[routine.DeleteOnTombstone] == ""
}
