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
	used := s.Cluster.Charged(db.ID)
	bytes, replicas := cmp.Or(db.DataQuota, ddl.NoDataQuota), cmp.Or(db.ReplicaQuota, ddl.NoReplicaQuota)
	return [][]string{
		{"Quota", byteText(bytes), itoa(replicas), ""},
		{"Left", byteText(max(bytes-used.Bytes, 0)), itoa(max(replicas-int64(used.Replicas), 0)), ""},
	}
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
