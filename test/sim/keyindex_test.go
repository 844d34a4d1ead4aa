package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/fsutil"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// indexedRows are enough for a key index with a file, under withKeyFiles.
const indexedRows = 300

func withKeyFiles(feKeys ...string) settings {
	s := defaults
	s.feKeys, s.beKeys = feKeys, []string{"inline_rowset_max_bytes=1024"}
	return s
}

// harmIndexes fills a table, and restarts backends after harm to the files of its key index.
func (c *cluster) harmIndexes(name string, replicas int, harms ...string) (tabletID int64) {
	c.keyTable(name, "UNIQUE", 1, replicas)
	table, _ := c.table(name)
	tabletID = table.Partitions[0].Tablets[0].ID
	rng, rows := c.random("keys"), make([]string, indexedRows)
	for i := range rows {
		rows[i] = fmt.Sprintf("(%d, 0)", rng.Int64())
	}
	c.client().mustExec("INSERT INTO d." + name + " VALUES " + strings.Join(rows, ","))
	time.Sleep(3 * time.Second)
	found := 0
	for i, n := range c.be {
		n.kill()
		for _, path := range filesIn(n.files, n.root()) {
			if !strings.HasSuffix(path, ".keys") || !strings.Contains(path, fmt.Sprintf("/%d/", tabletID)) {
				continue
			}
			found++
			b, err := readFile(n.files, path)
			switch {
			case err != nil:
			case harms[i] == "removed":
				err = n.files.Remove(path)
			case harms[i] == "cut":
				err = fsutil.WriteFile(n.files, path, b[:len(b)/2])
			case harms[i] == "zeroed":
				err = fsutil.WriteFile(n.files, path, make([]byte, len(b)))
			}
			if err != nil {
				c.t.Fatal(err)
			}
		}
		if harms[i] != "dead" {
			n.start()
		}
	}
	if found < replicas {
		c.t.Fatalf("the key indexes have %d files", found)
	}
	time.Sleep(3 * time.Second)
	return tabletID
}

// meetDamage runs an INSERT whose publish finds a damaged key index. It may fail if a backend has found that already.
func (c *cluster) meetDamage(insert string) {
	cl := c.client()
	cl.mustExec("SET insert_visible_timeout_ms = 1000")
	_ = cl.exec(insert)
}

func TestAKeyIndexWithoutAWholeReplicaIsRebuilt(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, withKeyFiles(), func(c *cluster) {
		for _, tc := range []struct {
			table    string
			replicas int
			harms    []string
		}{
			{"one_replica", 1, []string{"removed", "removed", "removed"}},
			{"three_replicas", 3, []string{"removed", "cut", "zeroed"}},
			{"the_last_is_dead", 3, []string{"removed", "removed", "dead"}},
		} {
			c.harmIndexes(tc.table, tc.replicas, tc.harms...)
			insert := "INSERT INTO d." + tc.table + " VALUES (1, 1)"
			c.meetDamage(insert)
			c.until(time.Minute, tc.table+" takes rows", func() bool {
				ok := false
				c.view(func(st *meta.State) { ok = len(st.CommittedTxns()) == 0 })
				return ok && c.client().exec(insert) == nil
			})
			c.heal()
			c.awaitRows(tc.table, indexedRows+1)
		}
	})
}

func TestASalvageSaysThatItRebuiltAKeyIndex(t *testing.T) {
	simulate(t, withKeyFiles("disable_tablet_scheduler=true"), func(c *cluster) {
		id, cl := c.harmIndexes("t", 1, "removed", "removed", "removed"), c.client()
		c.meetDamage("INSERT INTO d.t VALUES (1, 1)")
		time.Sleep(3 * time.Second)
		cl.mustExec(fmt.Sprint("ADMIN SALVAGE TABLET ", id))
		if row, err := cl.query("SHOW WARNINGS"); !strings.Contains(row["Message"], "was rebuilt") {
			c.problem("the salvage warns of %v, %v", row, err)
		}
		c.awaitRows("t", indexedRows+1)
	})
}
