package show

import (
	"cmp"
	"fmt"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// quotaRows are the last rows of SHOW DATA for a database that has a quota. They tell of all its tables, so a user
// who sees only some gets none.
func (s *request) quotaRows(name string) [][]string {
	db, _ := s.Catalog.Database(name)
	if db == nil || !db.HasQuota() || s.user.Check("SHOW QUOTA", meta.Scope{DB: name}) != nil {
		return nil
	}
	size, usedReplicas := s.Cluster.Reports.Charged(db.ID)
	bytes, replicas := cmp.Or(db.DataQuota, ddl.NoDataQuota), cmp.Or(db.ReplicaQuota, ddl.NoReplicaQuota)
	return [][]string{
		{"Quota", byteText(bytes), itoa(replicas), ""},
		{"Left", byteText(max(bytes-size.LiveAll, 0)), itoa(max(replicas-usedReplicas, 0)), ""},
	}
}

// reachedLimits are shown as notices, so that no user can make the cluster count as unhealthy.
func (s *Server) reachedLimits() []Problem {
	return append(meta.Read(s.Catalog, reachedQuotas), s.metadataNearLimit()...)
}

// metadataNearLimit has a problem once the metadata would take four fifths of its limit with rows in all tablets.
func (s *Server) metadataNearLimit() []Problem {
	u := s.Cluster.Metadata()
	if u.Limit == 0 || u.Filled < u.Limit/5*4 {
		return nil
	}
	largest := "a database in the recycle bin"
	s.Catalog.View(func(st *meta.State) {
		if db := st.Database(u.LargestDB); db != nil {
			largest = "database " + db.Name
		}
	})
	return []Problem{{
		Kind: problemMetadataLimit,
		What: fmt.Sprintf("tablets and other metadata take about %d MB on each node, or up to %d MB once all tablets have rows, and new ones are refused above %d MB (metadata_memory_limit); %s takes the most",
			u.Used>>20, u.Filled>>20, u.Limit>>20, largest),
		Cure: "drop tables or partitions with FORCE, empty the recycle bin, or give the nodes more memory",
	}}
}

// reachedQuotas has a problem for each database that takes no more rows or partitions.
func reachedQuotas(st *meta.State) (list []Problem) {
	for _, db := range st.Databases() {
		add := func(what, kind string) {
			list = append(list, Problem{
				Kind: problemQuota, On: meta.Scope{DB: db.Name}, What: "database " + db.Name + " " + what,
				Cure: "drop partitions or tables, or raise the quota with ALTER DATABASE ... SET " + kind + " QUOTA",
			})
		}
		if db.Full {
			add("refuses new rows, since it has reached its quota of "+byteText(db.DataQuota), "DATA")
		}
		if db.ReplicaQuota > 0 && st.ChargedReplicas(db.ID) >= db.ReplicaQuota {
			add(fmt.Sprintf("gets no new tables or partitions, since it has reached its quota of %d replicas", db.ReplicaQuota), "REPLICA")
		}
	}
	return list
}
