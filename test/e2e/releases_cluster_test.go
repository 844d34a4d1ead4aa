package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"dorisgo/test/effort"
)

// clusterArchive has the directories of a release's cluster. Releases before 0.3.0 have none.
const clusterArchive = "cluster.tar.gz"

// TestReleasedDataOfACluster: the async rows that a release had acknowledged when all its nodes were
// killed are committed once, from two copies of their WALs or from the witnesses' alone. The second
// case also goes without the snapshot, so that this build applies the whole log.
func TestReleasedDataOfACluster(t *testing.T) {
	t.Parallel()
	archives, err := filepath.Glob(filepath.Join(releasesDir, "*", clusterArchive))
	if err != nil || len(archives) == 0 {
		t.Fatalf("archives: %v, %v", archives, err)
	}
	for _, archive := range archives {
		dir := filepath.Dir(archive)
		for _, from := range []string{"both copies", "the witnesses"} {
			t.Run(filepath.Base(dir)+" from "+from, func(t *testing.T) {
				if archive != archives[len(archives)-1] {
					effort.Needs(t, effort.Broad)
				}
				t.Parallel()
				c := openCluster(t, binary, archive)
				if from == "the witnesses" {
					for _, path := range c.originWALs() {
						must(t, os.Remove(path))
					}
					must(t, os.RemoveAll(filepath.Join(c.player.metaDir, "snapshots")))
				}
				c.start()
				c.player.requireFloor()
				c.awaitReplay()
				c.player.expect(filepath.Join(dir, "cluster-answers.txt"))
				c.player.bucket.checkKept()
			})
		}
	}
}

// recordCluster writes a cluster's archive and its recordings into the folder of a new release.
func recordCluster(t *testing.T, exe, dir string) {
	t.Helper()
	// A frontend calls its backends at their old addresses until they register again. No test
	// listens on these.
	c := newReleasedCluster(t, exe, "127.0.0.2", "127.0.0.3", "127.0.0.4")
	c.start()
	c.player.record("cluster-fill.txt", filepath.Join(dir, "cluster-filled.txt"))
	c.kill()
	copies := map[string]int{}
	for _, path := range c.wals(t) {
		copies[filepath.Base(path)]++
	}
	// The first backend forwards some direct writes to others.
	if len(c.originWALs()) == 0 || 2*len(copies) != len(c.wals(t)) {
		t.Fatalf("two backends should have each WAL, and the first one some: %v", c.wals(t))
	}
	archive := filepath.Join(dir, clusterArchive)
	c.player.bucket.save()
	runTar(t, "-czf", archive, "-C", c.player.base, "meta", "be1", "be2", "be3", bucketDir)
	checkContents(t, c.player.metaDir, c.be[0].root, c.be[1].root, c.be[2].root)
	c.player.bucket.checkContents()

	c = openCluster(t, exe, archive)
	c.start()
	c.awaitReplay()
	c.player.record("cluster-ask.txt", filepath.Join(dir, "cluster-answers.txt"))
	c.kill()
}

// releasedCluster is a cluster of any release, with a player whose loads go to the first backend.
type releasedCluster struct {
	*cluster
	player *player
}

// newReleasedCluster has a backend on each host, and starts nothing.
func newReleasedCluster(t *testing.T, exe string, hosts ...string) *releasedCluster {
	t.Helper()
	base, broker := t.TempDir(), startFeed(t)
	c := newFrontend(t, base, "default_replication_num = 3", "edit_log_roll_num = 100")
	c.fe.exe, c.fe.env = exe, []string{onlyBroker(broker), "DORISGO_ZONE=zone1"}
	bucket := startBucket(t, base)
	for i, host := range hosts {
		name := fmt.Sprint("be", i+1)
		b := newBackend(t, base, name, filepath.Join(base, name), c.rpc, "listen_host = "+host, "advertise_host = "+host,
			"storage_ballast_bytes = -1", "inline_rowset_max_bytes = 4096", "group_commit_replay_wal_retry_interval_seconds = 1")
		b.exe, b.env = exe, append(bucket.env(), fmt.Sprint("DORISGO_ZONE=zone", i+1), "DORISGO_MACHINE="+name)
		c.be = append(c.be, b)
	}
	ports := &alone{mysql: c.mysql, feHTTP: c.feHTTP, beHTTP: c.be[0].http}
	return &releasedCluster{c, &player{alone: ports, t: t, base: base, beHost: hosts[0], metaDir: filepath.Join(base, "meta"), broker: broker, bucket: bucket}}
}

func openCluster(t *testing.T, exe, archive string) *releasedCluster {
	t.Helper()
	c := newReleasedCluster(t, exe, slices.Repeat([]string{"127.0.0.1"}, 3)...)
	runTar(t, "--no-same-owner", "-xzf", archive, "-C", c.player.base)
	c.player.bucket.load()
	return c
}

func (c *releasedCluster) start() {
	c.fe.start()
	for _, b := range c.be {
		b.launch()
	}
	for _, b := range c.be {
		b.waitReady()
	}
}

// kill takes the frontend first: with it, whoever outlived the other holder would commit the groups.
func (c *releasedCluster) kill() {
	c.fe.kill()
	for _, b := range c.be {
		b.kill()
	}
}

func (c *releasedCluster) originWALs() []string {
	return walFiles(c.player.t, filepath.Join(c.be[0].root, "wal"))
}

// awaitReplay returns when no copy is left from which a row could be committed a second time.
func (c *releasedCluster) awaitReplay() {
	t := c.player.t
	t.Helper()
	eventually(t, convergeTime, "the WALs are gone", func() (bool, string) {
		left := c.wals(t)
		return len(left) == 0, fmt.Sprint(left)
	})
	if files := c.quarantined(t); len(files) > 0 {
		t.Errorf("quarantined: %v", files)
	}
}
