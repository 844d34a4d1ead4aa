package testcluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/be"
	"dorisgo/fe"
)

// meteredDisk says that it has so many bytes free.
type meteredDisk struct {
	vfs.FS
	free *atomic.Uint64
}

// GetDiskUsage implements vfs.FS.
func (d meteredDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: d.free.Load(), TotalBytes: 100 << 30}, nil
}

func TestDiskSpace(t *testing.T) {
	t.Parallel()
	var free atomic.Uint64
	var root string
	free.Store(90 << 30)
	c := startWith(t, Options{Frontends: 1, Backends: 1, FS: func(int) vfs.FS { return meteredDisk{vfs.Default, &free} }, TuneBackend: func(c *be.Config) {
		c.Storage.InlineLimitBytes, c.Storage.MinFreeBytes, c.Storage.BallastBytes, root = 1, 1<<30, -1, c.Roots[0]
		c.Groups.ReplayRetryInterval, c.Groups.ReplayRetryMax = time.Hour, time.Hour
	}})
	s := connect(t, c, 0)
	await := func(query, column string, ok func(string) bool) {
		t.Helper()
		var got string
		if !poll(t, time.Minute, func() bool {
			got, _ = s.column(query, column)
			return ok(got)
		}) {
			t.Fatalf("%s: %s is %q", query, column, got)
		}
	}
	is := func(want string) func(string) bool { return func(got string) bool { return got == want } }
	const rest = `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "3600000")`
	created(s, "gone", "k INT", rest)
	s.exec("INSERT INTO t VALUES (1)")
	created(s, "d", "k INT", "PARTITION BY LIST(k) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2), PARTITION c VALUES IN (3)) "+rest)
	for _, table := range []string{"forced", "recycled", "erased", "overwritten"} {
		s.exec(fmt.Sprintf("CREATE TABLE %s (k INT) %s", table, rest))
		s.exec(fmt.Sprintf("INSERT INTO %s VALUES (1)", table))
	}
	s.script(`INSERT INTO t VALUES (1), (2), (3)
ALTER TABLE t DROP PARTITION a FORCE
TRUNCATE TABLE t PARTITION (b)
INSERT OVERWRITE TABLE overwritten VALUES (2)
DROP TABLE forced FORCE
DROP DATABASE gone FORCE
DROP TABLE recycled`)
	erased := c.table(t, "d", "erased").ID
	s.exec("DROP TABLE erased")
	s.exec(fmt.Sprint("DROP CATALOG RECYCLE BIN WHERE 'TableId' = ", erased))
	var left []string
	if !poll(t, time.Minute, func() bool {
		left, _ = filepath.Glob(filepath.Join(root, "data", "*"))
		return len(left) == 3
	}) {
		t.Fatalf("the tablets of c, overwritten and recycled should be left: %v", left)
	}
	await("SHOW TRASH", "TrashUsedCapacity", is("0.000 "))
	await("SHOW BACKENDS", "Status", func(got string) bool {
		return strings.Contains(got, `"recycleBinBytes":`) && !strings.Contains(got, `"recycleBinBytes":0`)
	})

	// An acknowledged row finds no room, and would wait for an hour.
	s.exec("SET group_commit = async_mode")
	s.exec("INSERT INTO overwritten VALUES (3)")
	s.exec("SET group_commit = off_mode")
	if err := os.WriteFile(filepath.Join(root, "trash", fmt.Sprint(time.Now().UnixMilli(), "-unknown-f")), make([]byte, 2048), 0o600); err != nil {
		t.Fatal(err)
	}
	free.Store(1 << 20)
	table := c.table(t, "d", "overwritten").ID
	c.BEs[0].Node.Groups.SealThrough(table, 1<<62)
	if !poll(t, time.Minute, func() bool { return c.BEs[0].Node.Groups.Stats()[table].Waiting == 1 }) {
		t.Fatal("the group does not fail")
	}
	await("SHOW PROC '/cluster_health/problems'", "Kind", is("disk_full"))
	await("SHOW BACKENDS", "TrashUsedCapacity", is("2.000 KB"))
	s.refused("INSERT INTO t VALUES (3)", "exceed capacity limit")
	s.exec("CREATE USER app")
	app, id := connectAs(t, c, 0, "app"), c.BEs[0].Node.ID
	app.refused("SHOW TRASH", "(ADMIN, NODE) privilege")
	app.refused("ADMIN CLEAN TRASH", "(ADMIN) privilege")
	s.refused(`ADMIN CLEAN TRASH ON ("127.0.0.1:9050", "nobody:9050")`, "Backend does not exist[nobody:9050]")
	s.want(`SHOW TRASH ON "127.0.0.1:9050"`, root+",ONLINE,2.000 KB")
	s.exec(`ADMIN CLEAN TRASH ON ("127.0.0.1:9050")`)
	s.want("SHOW TRASH", fmt.Sprint(id, ",127.0.0.1:9050,0.000 "))
	free.Store(90 << 30)
	s.eventually(time.Minute, "SELECT count(*) FROM overwritten", "2")
	s.eventually(time.Minute, "SHOW PROC '/cluster_health/problems'")
	s.exec("RECOVER TABLE recycled")
	s.want("SELECT k FROM recycled", "1")
}

func TestHistoryYieldsToAFullDisk(t *testing.T) {
	t.Parallel()
	var free atomic.Uint64
	free.Store(5 << 30) // above the high watermark
	o := directOptions(1, 1)
	o.FS = func(int) vfs.FS { return meteredDisk{vfs.Default, &free} }
	o.TuneFrontend = func(c *fe.Config) { c.HistoryEvery = time.Hour }
	o.TuneBackend = func(c *be.Config) { c.Storage.MinFreeBytes, c.Storage.BallastBytes = 1<<30, -1 }
	c := startWith(t, o)
	w := &historyWorld{connect(t, c, 0), t, c}
	w.run("CREATE DATABASE d", "USE d")
	w.fill()
	w.eraseOldest()
	w.await("the backend counts as short of disk", func() bool { return w.leader().Admin.Cluster.Full(c.BEs[0].Node.ID) })
	w.round(0, func() error { return errors.New("out of luck") })
	w.want(totals, "7")
	free.Store(1 << 20)
	w.await("the disk refuses loads", func() bool { return w.try("INSERT INTO t VALUES ('2200-01-01', 1, 0)") != nil })
	w.await("the partition is given up", func() bool {
		w.round(0, nil)
		return !w.table("t").Dropped[0].InBin()
	})
	w.want(totals, "6")
}
