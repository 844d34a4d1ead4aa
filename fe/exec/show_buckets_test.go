package exec

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestANoticeNamesATabletThatHasOutgrownItsBuckets(t *testing.T) {
	const hashed, byDay = "DISTRIBUTED BY HASH(id) BUCKETS ", "PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (5)) "
	for _, c := range []struct {
		clause, properties string
		// gib are the sizes of the tablets.
		gib  []int64
		want string
	}{
		{hashed + "2", "", []int64{9, 9}, ""},
		{hashed + "2", "", []int64{9, 11}, "ALTER TABLE `db`.`t` DISTRIBUTED BY HASH(`id`) BUCKETS 16"},
		{hashed + "1", "", []int64{1}, ""},
		{hashed + "1", "", []int64{3}, "ALTER TABLE `db`.`t` DISTRIBUTED BY HASH(`id`) BUCKETS 3"},
		{"DISTRIBUTED BY RANDOM BUCKETS AUTO", "", []int64{12}, "ALTER TABLE `db`.`t` DISTRIBUTED BY RANDOM BUCKETS 12"},
		{byDay + "DISTRIBUTED BY RANDOM BUCKETS AUTO", "", []int64{12}, ""},
		{hashed + "8", "", []int64{12, 0, 0, 1, 0, 0, 0, 0}, "choose other columns"},
		{hashed + "1", "", []int64{1 << 20}, "BUCKETS"},
		{hashed + "1", `, "colocate_with" = "g"`, []int64{12}, `ALTER TABLE ` + "`db`.`t`" + ` SET ("colocate_with" = ""); ALTER TABLE`},
	} {
		w, run := startAsRoot(t)
		must(t, run, "CREATE DATABASE db", fmt.Sprintf(`CREATE TABLE db.t (id INT) DUPLICATE KEY(id) %s PROPERTIES ("replication_num" = "1"%s)`, c.clause, c.properties))
		var tablets []*meta.Tablet
		w.View(func(st *meta.State) { tablets = st.Tables(0)[0].Partitions[0].Tablets })
		for i, tablet := range tablets {
			r := tablet.Replicas[0]
			w.reports.NoteReplicas(r.BackendID, &fepb.ReplicaState{TabletId: tablet.ID, ReplicaId: r.ID, Bytes: c.gib[i] << 30})
		}
		cure := func() string {
			for _, row := range must(t, run, "SHOW PROC '/cluster_health/notices'").Rows {
				if strings.Contains(*row[2], "table db.t has outgrown its buckets: tablet ") {
					return *row[3]
				}
			}
			return ""
		}
		got := cure()
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s with %v GiB: got %q, want %q", c.clause, c.gib, got, c.want)
		}
		if strings.HasPrefix(c.want, "ALTER") {
			must(t, run, strings.Split(got[strings.Index(got, "ALTER"):], "; ")...)
			if got := cure(); got != "" {
				t.Errorf("%s: the notice stays during the job: %s", c.clause, got)
			}
		}
	}
}
