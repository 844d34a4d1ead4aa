package admin

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/inverted"
)

func (s *request) buildIndex(t *meta.Table, st *ddl.BuildIndex) (meta.Command, error) {
	i := slices.IndexFunc(t.Indexes, func(x meta.Index) bool { return !x.Kind.IsConstraint() && strings.EqualFold(x.Name, st.Index) })
	if i < 0 {
		return nil, doriserr.New(doriserr.Analysis, "table %s has no index '%s'", t.Name, st.Index)
	}
	c := &meta.BuildIndex{TableID: t.ID, Index: t.Indexes[i]}
	for _, name := range st.Partitions {
		p := t.PartitionByName(name)
		if p == nil {
			return nil, doriserr.New(doriserr.Analysis, "table %s has no partition '%s'", t.Name, name)
		}
		c.PartitionIDs = append(c.PartitionIDs, p.ID)
	}
	for i := 0; st.Partitions == nil && i < len(t.Partitions); i++ {
		c.PartitionIDs = append(c.PartitionIDs, t.Partitions[i].ID)
	}
	slices.Sort(c.PartitionIDs)
	c.PartitionIDs = slices.Compact(c.PartitionIDs)
	if why := inverted.WhyNotBuilt(t, &c.Index); why != "" {
		s.user.Warn(why)
	}
	if t.Cools() {
		s.user.Warn("files that are already in S3 get no index: searches still find their rows, but read all of them")
	}
	return c, nil
}

func cancelBuildIndex(t *meta.Table, st *ddl.CancelBuildIndex) (meta.Command, error) {
	jobs := t.RunningBuilds()
	if jobs == nil {
		return nil, doriserr.New(doriserr.Analysis, "table %s has no unfinished job of BUILD INDEX", t.Name)
	}
	for _, id := range st.Jobs {
		if !slices.Contains(jobs, id) {
			return nil, doriserr.New(doriserr.Analysis, "table %s has no unfinished job %d: see SHOW BUILD INDEX", t.Name, id)
		}
	}
	if st.Jobs != nil {
		jobs = st.Jobs
	}
	return &meta.EndIndexBuild{TableID: t.ID, JobIDs: jobs, Failure: "user cancelled"}, nil
}
