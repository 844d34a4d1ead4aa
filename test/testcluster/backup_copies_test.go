package testcluster

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/client"
	"dorisgo/client/admin"
)

func TestARestoreGivesTheDefaultReplicas(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 2}, dir)
	created(s, "d", "k INT", oneBucket+`, "replication_num" = "1")`)
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'")
	s.job("BACKUP SNAPSHOT d.one TO r")
	for i, tc := range []struct {
		properties string
		want       int32
	}{
		{"", 2},
		{`PROPERTIES ("reserve_replica" = "false")`, 2},
		{`PROPERTIES ("reserve_replica" = "true")`, 1},
		{`PROPERTIES ("replication_num" = "1")`, 1},
	} {
		name := fmt.Sprint("t", i)
		s.job("RESTORE SNAPSHOT d.one FROM r ON (t AS " + name + ") " + tc.properties)
		if got := c.table(t, "d", name).Props.ReplicationNum; got != tc.want {
			t.Errorf("with %q there are %d replicas, want %d", tc.properties, got, tc.want)
		}
	}
}

func TestABackupWithoutAcknowledgedRowsFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := startWith(t, Options{
		Frontends: 1, Backends: 3, Faults: true,
		TuneBackend: func(c *be.Config) { c.UserFiles = dir },
	})
	s := connect(t, c, 0)
	created(s, "d", "k INT", `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "3600000", "group_commit_wal_replicas" = "1")`)
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'")
	s.exec("INSERT INTO t VALUES (1)")
	c.awaitHealthy(t, "t", 3)
	host, port, _ := net.SplitHostPort(c.FEs[0].MySQL)
	address := client.Address{Host: host, User: "root"}
	address.Port, _ = strconv.Atoi(port)
	conn, err := client.Connect(t.Context(), []client.Address{address})
	must(t, err)
	defer conn.Close()
	rotation := admin.Rotation{Repository: "r", Prefix: "p", Databases: []string{"d"}, Keep: 1, Timeout: time.Minute}
	whole, err := rotation.Run(t.Context(), conn, io.Discard)
	must(t, err)
	time.Sleep(time.Second) // a snapshot is named after its second

	s.exec("SET group_commit = async_mode")
	holder := c.holder(t, "d", s.insert("INSERT INTO t VALUES (2)").label)
	c.KillBackend(slices.IndexFunc(c.BEs, func(be *Backend) bool { return be.Node.ID == holder }))
	const incomplete = "the backup is incomplete"
	s.refused("BACKUP SNAPSHOT d.rest TO r", incomplete)
	s.jobEnds("SHOW BACKUP FROM d", incomplete)
	if done, err := rotation.Run(t.Context(), conn, io.Discard); len(done) > 0 || err == nil || !strings.Contains(err.Error(), incomplete) {
		t.Errorf("the rotation gives %v, %v", done, err)
	}
	left, err := admin.Snapshots(t.Context(), conn, "r")
	if err != nil || len(left) != 3 || left[0].Name != whole[0].Snapshot {
		t.Errorf("the repository has %v, %v, want the whole snapshot and two more", left, err)
	}
	s.job(`RESTORE SNAPSHOT d.rest FROM r ON (t AS saved) PROPERTIES ("replication_num" = "1")`)
	s.want("SELECT k FROM saved", "1")
}
