package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// archive is a cold table of monthly partitions, and its twin on the disks.
type archive struct {
	*cluster
	rng *rand.Rand
	// erased counts the users whose rows were deleted. They have the lowest numbers.
	erased int
}

// activeUsers send rows at any time.
const activeUsers = 40

// userName sorts the next user to be erased first, so the bounds of files have that name as plain text.
func userName(n int) string { return fmt.Sprintf("user%05d@example.org", n) }

// TestAColdTableGrowsOld gives a table a DELETE and late rows each day, and a fault on every third. SIM_DAYS=730 makes it two years.
func TestAColdTableGrowsOld(t *testing.T) {
	effort.Needs(t, effort.Full)
	const calmDays = 7 // what the manual allows for a deleted value
	days, _ := strconv.Atoi(cmp.Or(os.Getenv("SIM_DAYS"), "20"))
	s := defaults
	s.buckets, s.brief = 1, true
	s.snapshotEvery = 100 // or each morning would replay the log of all days
	simulate(t, s, func(c *cluster) {
		a := &archive{cluster: c, rng: c.random("archive")}
		a.create()
		var worstObjects, worstBytes float64
		for day := range days + calmDays {
			a.nextDay(day < days && day%3 == 2)
			objects, size := a.audit()
			worstObjects, worstBytes = max(worstObjects, objects), max(worstBytes, size)
			if day < days {
				a.change("DELETE FROM $table WHERE who = '" + userName(a.erased) + "'")
				a.erased++
				a.insert(0, 0, 0, 0, a.rng.IntN(365+day))
			}
		}
		t.Logf("at worst, S3 had %.2f times the objects and %.2f times the bytes of the live rows", worstObjects, worstBytes)
		if max(worstObjects, worstBytes) > 2 {
			t.Error("that is more than twice")
		}
		for user := range a.erased {
			if a.inObjects(user) {
				t.Errorf("an object still has %s", userName(user))
			}
		}
		if !a.inObjects(a.erased) {
			t.Error("the search does not find a live value either")
		}
	})
}

func (a *archive) create() {
	a.startS3()
	a.change("CREATE TABLE $table (day DATE NOT NULL, who VARCHAR(30), pad STRING) DUPLICATE KEY(day) " +
		"AUTO PARTITION BY RANGE (date_trunc(day, 'month')) () DISTRIBUTED BY HASH(who) " + a.tableProperties() + ")")
	admin := a.client()
	defer admin.close()
	admin.mustExec(a.s3.createResource("r"))
	admin.mustExec(`CREATE STORAGE POLICY p PROPERTIES ("storage_resource" = "r", "cooldown_ttl" = "12h")`)
	admin.mustExec(`ALTER TABLE d.cold SET ("storage_policy" = "p")`)
	var ages []int
	for i := range 2 * 600 {
		ages = append(ages, i/2)
	}
	a.insert(ages...)
}

func (a *archive) change(statement string) {
	cl := a.client()
	defer cl.close()
	for _, table := range []string{"d.cold", "d.twin"} {
		cl.mustExec(strings.ReplaceAll(statement, "$table", table))
	}
}

// insert adds a row for each age in days. Half of the rows belong to a user who stays.
func (a *archive) insert(ages ...int) {
	var rows []string
	for _, age := range ages {
		pad := make([]byte, 100)
		for i := range pad {
			pad[i] = byte(a.rng.Uint32())
		}
		who := oneOf(a.rng, a.erased+a.rng.IntN(activeUsers), 99999)
		rows = append(rows, fmt.Sprintf("('%s', '%s', '%x')", time.Now().AddDate(0, 0, -age).Format(time.DateOnly), userName(who), pad))
	}
	a.change("INSERT INTO $table VALUES " + strings.Join(rows, ", "))
}

// nextDay lets a night pass, and then gives the cluster time for its work in S3.
func (a *archive) nextDay(fault bool) {
	for _, n := range a.nodes() {
		n.kill()
	}
	a.incarnations.Wait()
	a.reset(a.s3.host) // a connection to a backend that lost power would keep that day's nodes in memory
	a.sleep(oneDay + time.Minute)
	a.history.seconds.Store(0) // the watchdog bounds each day
	a.heal()
	if fault {
		victim := oneOf(a.rng, func(o *op) *node { return o.node }, func(*op) *node { return a.fe[0] })
		a.after(1+a.rng.IntN(60), event{kind: request, name: s3Service}, func(o *op) { victim(o).powerOff() }).within(20 * time.Second)
		a.heal()
		time.Sleep(20 * time.Second)
	}
	a.tidyUp(false)
	a.propose(&meta.Tick{DeltaMs: oneDay.Milliseconds(), Term: a.term()}) // old labels expire by the FSM's clock
	time.Sleep(25 * time.Second)
}

// audit compares the tables. It returns how many times the twin's tablets and bytes the objects with rows are.
func (a *archive) audit() (objects, size float64) {
	rows := map[string][]string{}
	var readers []reader[string]
	a.view(func(st *meta.State) {
		for _, name := range []string{"cold", "twin"} {
			table := st.TableByName(st.DatabaseByName("d").ID, name)
			for _, p := range table.Partitions {
				version, _ := st.PartitionVersion(p.ID)
				readers = append(readers, reader[string]{a.cluster, table, p, version.Visible, func(b *block.Block, i int) string {
					return string(b.Col(0).Raw(i)) + string(b.Col(1).Raw(i)) + string(b.Col(2).Raw(i))
				}})
			}
		}
	})
	var needed int64
	for _, r := range readers {
		rows[r.table.Name] = append(rows[r.table.Name], r.rows(a.problem, a.problem)...)
		if r.table.Name == "twin" {
			has, err := a.be[0].backend().Engine.Measure(a.users.ctx, r.partition.ID, r.partition.Tablets[0].ID, r.version, true)
			if err != nil {
				a.t.Fatal(err)
			}
			needed += has.Bytes
		}
	}
	if len(rows["twin"]) == 0 || !maps.Equal(counted(rows["cold"]), counted(rows["twin"])) {
		a.t.Fatalf("after %d DELETEs, the table has %d rows and its twin %d", a.erased, len(rows["cold"]), len(rows["twin"]))
	}
	for name, data := range a.objects() {
		if strings.HasSuffix(name, ".parquet") {
			objects, size = objects+1, size+float64(len(data))
		}
	}
	return objects / float64(len(readers)/2), size / float64(needed)
}

func (a *archive) inObjects(user int) bool {
	for _, data := range a.objects() {
		if bytes.Contains(data, []byte(userName(user))) {
			return true
		}
	}
	return false
}

// TestAColdUniqueTabletIsCompactedUnderSteadyWrites has a writer that never pauses, so each adoption is overtaken.
func TestAColdUniqueTabletIsCompactedUnderSteadyWrites(t *testing.T) {
	effort.Needs(t, effort.Broad)
	const keys = 300
	s := withKeyFiles()
	s.brief, s.delay = true, 5*time.Millisecond
	simulate(t, s, func(c *cluster) {
		c.startS3()
		c.keyTable("t", "UNIQUE", 1, 3)
		cl, want := c.client(), make([]row, keys)
		var written int64
		upsert := func(count int) {
			var values []string
			for range count {
				want[written%keys] = row{written % keys, written}
				values = append(values, fmt.Sprintf("(%d, %d)", written%keys, written))
				written++
			}
			cl.mustExec("INSERT INTO d.t VALUES " + strings.Join(values, ", "))
		}
		upsert(keys)
		cl.mustExec(c.s3.createResource("r"))
		cl.mustExec(`CREATE STORAGE POLICY p PROPERTIES ("storage_resource" = "r", "cooldown_ttl" = "5")`)
		cl.mustExec(`ALTER TABLE d.t SET ("storage_policy" = "p")`)
		c.until(time.Minute, "the tablet is cold", func() bool { return c.sharedColdID() != 0 })
		first, end := c.sharedColdID(), time.Now().Add(time.Minute)
		c.s3.delay.Store(int64(300 * time.Millisecond)) // an adoption asks S3 between the copy and the switch
		for id := first; id == first || id == 0; id = c.sharedColdID() {
			if time.Now().After(end) {
				c.t.Fatal("the replicas share no rewritten object after a minute")
			}
			upsert(2)
		}
		upsert(keys / 2)
		c.awaitRows("t", keys)
		if got := c.rows("t", c.problem); !slices.Equal(got, want) {
			c.problem("the table has %v, want %v", got, want)
		}
	})
}

// sharedColdID is the fingerprint of the cluster's only cold tablet, 0 unless all backends have the same.
func (c *cluster) sharedColdID() uint64 {
	ids := make([]uint64, len(c.be))
	for i, n := range c.be {
		for _, r := range n.backend().Engine.Replicas() {
			ids[i] += r.Cold.ID
		}
	}
	if slices.Min(ids) != slices.Max(ids) {
		return 0
	}
	return ids[0]
}
