package testcluster

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/meta"
	"dorisgo/storage/storagetest"
)

// startWithFiles starts a cluster in which each load is a file at once.
func startWithFiles(t *testing.T, backends int) (*Cluster, *session) {
	c := startWith(t, Options{Frontends: 1, Backends: backends, TuneBackend: func(cfg *be.Config) { cfg.Storage.InlineLimitBytes = 1 }})
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("USE d")
	return c, s
}

// twoFiles makes a table whose one tablet has a file with the keys 1 and 2, and one with 2 and 3.
func twoFiles(c *Cluster, s *session, table, model string) (tablet int64) {
	s.exec(fmt.Sprintf(`CREATE TABLE %s (id INT, n INT) %s KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1
		PROPERTIES ("replication_num" = "%d")`, table, model, len(c.BEs)))
	s.exec("INSERT INTO " + table + " VALUES (1, 1), (2, 2)")
	s.exec("INSERT INTO " + table + " VALUES (2, 20), (3, 30)")
	return c.table(s.t, "d", table).Partitions[0].Tablets[0].ID
}

// flipper returns what flips a bit in one of the two files on a backend.
func (c *Cluster) flipper(t *testing.T, backend int, table string, file int) func() {
	t.Helper()
	e, p := c.BEs[backend].Node.Engine, c.table(t, "d", table).Partitions[0]
	if err := e.WaitPublished(t.Context(), p.ID, 3); err != nil {
		t.Fatal(err)
	}
	snapshot, err := e.Snapshot(t.Context(), p.ID, p.Tablets[0].ID, 3)
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Close()
	path := storagetest.Files(snapshot.Live)[file].Path
	return func() {
		b, err := os.ReadFile(path)
		if err == nil {
			b[30] ^= 1
			err = os.WriteFile(path, b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func (s *session) wantSalvage(tablet int64, accept bool, want string) {
	s.t.Helper()
	got, err := s.rows(fmt.Sprintf(`ADMIN SALVAGE TABLET %d PROPERTIES ("accept_loss" = "%t")`, tablet, accept))
	if err != nil || len(got) != 1 || !strings.Contains(got[0], want) {
		s.t.Fatalf("salvage: %q, %v, want %q", got, err, want)
	}
}

// awaitDamage has a tablet checked until the status names it.
func (s *session) awaitDamage(t *testing.T, tablet int64) {
	t.Helper()
	if !poll(t, time.Minute, func() bool {
		s.exec(fmt.Sprintf(`ADMIN CHECK TABLET (%d) PROPERTIES ("type" = "consistency")`, tablet))
		problems, err := s.rows("SHOW PROC '/cluster_health/problems'")
		return err == nil && strings.Contains(fmt.Sprint(problems), fmt.Sprint("tablet salvage ", tablet))
	}) {
		t.Fatal("the check has found nothing")
	}
}

// The only replica gives no wrong answer and takes no rows while it is damaged. It heals with its
// file, or goes on without it.
func TestOnlyReplicaIsDamaged(t *testing.T) {
	t.Parallel()
	c, s := startWithFiles(t, 1)
	for model, left := range map[string][]string{"DUPLICATE": {"1,1", "2,2"}, "UNIQUE": {"1,1"}} {
		table := "t_" + model
		tablet, all := twoFiles(c, s, table, model), "SELECT * FROM "+table+" ORDER BY 1, 2"
		flip := c.flipper(t, 0, table, 1)
		flip()
		s.refused("INSERT OVERWRITE TABLE "+table+" SELECT * FROM "+table, "damaged")
		s.refused("INSERT INTO "+table+" VALUES (9, 9)", "replica")
		s.awaitDamage(t, tablet)
		flip()
		s.want(fmt.Sprint("ADMIN SALVAGE TABLET ", tablet))
		s.eventually(time.Minute, "SELECT max(n) FROM "+table, "30")

		flip()
		s.awaitDamage(t, tablet)
		s.wantSalvage(tablet, false, "DAMAGED,2,3,3,")
		s.wantSalvage(tablet, true, "GIVEN UP,2,3,3,")
		s.want(all, left...)
		s.exec("INSERT INTO " + table + " VALUES (3, 3)")
		s.want(all, append(left, "3,3")...)
	}
	s.refused("ADMIN SALVAGE TABLET 1", "Unknown tablet")
	s.refused(`ADMIN SALVAGE TABLET 1 PROPERTIES ("accept_loss" = "maybe")`, "accept_loss")

	// The files of an AGGREGATE tablet are soon folded, so that a test cannot count on one.
	s.exec(`CREATE TABLE a (id INT, n INT SUM) AGGREGATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "1")`)
	s.exec("INSERT INTO a VALUES (1, 1), (1, 2)")
	e, p := c.BEs[0].Node.Engine, c.table(t, "d", "a").Partitions[0]
	if !poll(t, time.Minute, func() bool {
		snapshot, err := e.Snapshot(t.Context(), p.ID, p.Tablets[0].ID, 2)
		if err != nil {
			t.Fatal(err)
		}
		defer snapshot.Close()
		if snapshot.NeedsFolding() {
			_, _ = e.Compact(t.Context(), p.Tablets[0].ID) // the next round tells
			return false
		}
		return os.Remove(storagetest.Files(snapshot.Live)[0].Path) == nil
	}) {
		t.Fatal("the file was not folded")
	}
	s.awaitDamage(t, p.Tablets[0].ID)
	s.wantSalvage(p.Tablets[0].ID, true, "sums are too low")
	s.exec("INSERT INTO a VALUES (1, 5), (1, 6)")
	s.want("SELECT * FROM a", "1,11")
}

// A damaged replica is found by ADMIN CHECK TABLET and cloned. If all are damaged, the others follow
// the one that is salvaged.
func TestReplicasAreDamaged(t *testing.T) {
	t.Parallel()
	c, s := startWithFiles(t, 3)
	tablet := twoFiles(c, s, "t", "DUPLICATE")
	c.awaitHealthy(t, "t", 3)
	c.flipper(t, 0, "t", 0)()
	s.exec(fmt.Sprintf(`ADMIN CHECK TABLET (%d) PROPERTIES ("type" = "consistency")`, tablet))
	p := c.table(t, "d", "t").Partitions[0]
	if !poll(t, time.Minute, func() bool {
		var files []string
		for _, e := range []int{0, 1} {
			other, err := c.BEs[e].Node.Engine.Snapshot(t.Context(), p.ID, tablet, 3)
			if err != nil {
				return false
			}
			b, _ := os.ReadFile(storagetest.Files(other.Live)[0].Path)
			files = append(files, string(b))
			other.Close()
		}
		return files[0] == files[1]
	}) {
		t.Fatal("the damaged replica was not cloned")
	}
	c.awaitHealthy(t, "t", 3)

	for _, flip := range []func(){c.flipper(t, 0, "t", 0), c.flipper(t, 1, "t", 1), c.flipper(t, 2, "t", 1)} {
		flip()
	}
	s.wantSalvage(tablet, false, "has them in sound files")
	s.wantSalvage(tablet, true, "GIVEN UP,2,")
	if !poll(t, time.Minute, func() bool {
		for _, b := range c.BEs {
			if sum, err := b.Node.Engine.Checksum(t.Context(), p.ID, tablet, 0, 3); err != nil || sum.Rows != 2 {
				return false
			}
		}
		return true
	}) {
		t.Fatal("the other replicas were not cloned")
	}
	c.awaitHealthy(t, "t", 3)
	c.sameRows(t, "t", 2)
}

// The only replica is damaged while its finished copy waits for a pre-committed load.
func TestAWaitingCopyTakesOver(t *testing.T) {
	t.Parallel()
	c, s := startWithFiles(t, 1)
	tablet := twoFiles(c, s, "t", "DUPLICATE")
	c.streamLoader(t, 0)(strings.NewReader("4\t40\n"), "two_phase_commit", "true")
	must(t, c.addBackend(t.Context()))
	s.exec(fmt.Sprintf(`ALTER SYSTEM DECOMMISSION BACKEND "%d"`, c.BEs[0].Node.ID))
	part, added := c.table(t, "d", "t").Partitions[0].ID, c.BEs[1].Node.ID
	c.awaitMoves(t, "the copy is complete", func(st *meta.State) bool {
		return st.HasReplica(part, tablet, added) && st.FirstMissing(part, tablet, added) == 0
	})
	s.refused(fmt.Sprint("ADMIN SALVAGE TABLET ", tablet), "has a complete copy")
	c.flipper(t, 0, "t", 0)()
	s.eventually(time.Minute, "SELECT sum(n) FROM t", "53")
}
