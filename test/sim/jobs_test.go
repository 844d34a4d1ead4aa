package sim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

// jobTime is how long a background job may take beside a lasting fault. The timeouts of its calls are far longer.
const jobTime = 2 * time.Minute

// job is background work of the leader. It has a database of its own, with a table t of three old days.
type job struct {
	name string
	// prepare runs in a sound cluster, and start beside the fault.
	prepare, start []string
	// done returns why the job has not ended yet.
	done func(cl *client, db string) error
}

var jobs = []job{
	{name: "retention_by_size", start: []string{`ALTER TABLE $db.t SET ("partition.retention_bytes" = "1")`}, done: hasLostADay},
	{name: "retention_by_count", start: []string{`ALTER TABLE $db.t SET ("partition.retention_count" = "1")`}, done: hasLostADay},
	{name: "retention_by_age", start: []string{`ALTER TABLE $db.t SET ("ttl" = "3d")`}, done: hasLostADay},
	{name: "backup", start: []string{"BACKUP SNAPSHOT $db.$db TO vault"}, done: shows("SHOW BACKUP FROM $db", "State", "FINISHED")},
	{
		name: "restore", prepare: []string{"BACKUP SNAPSHOT $db.$db TO vault"},
		start: []string{`RESTORE SNAPSHOT $db.$db FROM vault ON (t AS back) PROPERTIES ("replication_num" = "2")`},
		done:  shows("SHOW RESTORE FROM $db", "State", "FINISHED"),
	},
	{name: "rewrite", start: []string{"ALTER TABLE $db.t DISTRIBUTED BY HASH(v) BUCKETS 1"}, done: shows("SHOW ALTER TABLE COLUMN FROM $db", "State", "FINISHED")},
	// An index is built on every replica, so this job may end with the advice to run it again.
	{
		name: "index_build", prepare: []string{"CREATE INDEX words ON $db.t (s) USING INVERTED"},
		start: []string{"BUILD INDEX words ON $db.t"}, done: shows("SHOW BUILD INDEX FROM $db", "State", "FINISHED", "CANCELLED"),
	},
	{name: "cooling", start: []string{`ALTER TABLE $db.t SET ("storage_policy" = "soon")`}, done: isCold},
	{name: "comparison", done: func(cl *client, db string) error {
		return cl.exec(fmt.Sprintf(`ADMIN CHECK TABLET (%d) PROPERTIES ("type" = "consistency")`, cl.c.tableOf(db, "t").Partitions[0].Tablets[0].ID))
	}},
	{name: "quota", start: []string{"ALTER DATABASE $db SET DATA QUOTA 1B"}, done: func(cl *client, db string) error {
		if err := cl.exec("INSERT INTO " + db + ".t VALUES ('1999-12-03', 9, 'more')"); !strings.Contains(strings.ToLower(describe(err)), "quota") {
			return fmt.Errorf("an INSERT gets: %s", describe(err))
		}
		return nil
	}},
}

func (c *cluster) tableOf(db, name string) (t *meta.Table) {
	c.until(time.Minute, "a leader has "+db+"."+name, func() bool {
		c.view(func(st *meta.State) { t = st.TableByName(st.DatabaseByName(db).ID, name) })
		return t != nil
	})
	return t
}

func hasLostADay(cl *client, db string) error {
	if len(cl.c.tableOf(db, "t").Partitions) == 3 {
		return errors.New("all partitions are there")
	}
	return nil
}

func isCold(cl *client, db string) error {
	leader := cl.c.leader()
	for _, p := range cl.c.tableOf(db, "t").Partitions {
		if leader == nil || leader.frontend().Reports.Size(p).ColdBytes == 0 {
			return fmt.Errorf("partition %s has no cold rows", p.Name)
		}
	}
	return nil
}

func shows(statement, column string, want ...string) func(*client, string) error {
	return func(cl *client, db string) error {
		row, err := cl.query(strings.ReplaceAll(statement, "$db", db))
		if !slices.Contains(want, row[column]) {
			return cmp.Or(err, fmt.Errorf("%v", row))
		}
		return nil
	}
}

func (c *cluster) prepareJobs(jobs ...job) {
	c.startS3()
	admin := c.client()
	admin.mustExec(c.s3.createRepository("vault"))
	admin.mustExec(c.s3.createResource("lake"))
	admin.mustExec(`CREATE STORAGE POLICY soon PROPERTIES ("storage_resource" = "lake", "cooldown_ttl" = "1")`)
	for _, j := range jobs {
		for _, statement := range append([]string{
			"CREATE DATABASE $db",
			"CREATE TABLE $db.t (day DATE NOT NULL, v BIGINT, s STRING) DUPLICATE KEY(day) AUTO PARTITION BY RANGE (date_trunc(day, 'day')) () DISTRIBUTED BY HASH(day) BUCKETS 1",
			"INSERT INTO $db.t VALUES ('1999-12-01', 1, 'a'), ('1999-12-02', 2, 'b'), ('1999-12-03', 3, 'c')",
		}, j.prepare...) {
			admin.mustExec(j.expand(statement))
			if strings.HasPrefix(statement, "BACKUP") {
				c.until(time.Minute, "the snapshot is saved", func() bool { return shows("SHOW BACKUP FROM $db", "State", "FINISHED")(admin, j.db()) == nil })
			}
		}
	}
}

func (j job) db() string { return "of_" + j.name }

func (j job) expand(statement string) string { return strings.ReplaceAll(statement, "$db", j.db()) }

// run starts the job and awaits its end. It repeats a statement that fails, since the fault may be new.
func (j job) run(c *cluster) {
	cl, end := c.client(), time.Now().Add(jobTime)
	defer cl.close()
	cl.maxWait = 2 * grace
	succeeds := func(step func() error) bool {
		for err := step(); err != nil; err = step() {
			if time.Now().After(end) {
				c.problem("the job %s has not ended after %s: %v", j.name, jobTime, err)
				return false
			}
			time.Sleep(2 * time.Second)
		}
		return true
	}
	for _, statement := range j.start {
		if !succeeds(func() error { return cl.exec(j.expand(statement)) }) {
			return
		}
	}
	succeeds(func() error { return j.done(cl, j.db()) })
}

// All cases together take minutes, so they run only if -run names this test.
func TestJobsGoOnBesideLastingFaults(t *testing.T) {
	cases := lastingCases()
	chief := []string{"backend-itself/hung-disk", "backend-to-backends/silent"}
	for i, name := range slices.Sorted(maps.Keys(cases)) {
		level := effort.Full
		if slices.Contains(chief, name) {
			level = effort.Usual
		} else if !namedByFlag("Jobs") && i%10 != 0 || !strings.HasPrefix(name, "backend") {
			continue
		}
		// A job that starts with the fault has calls under way when the backend is found out.
		for _, after := range []time.Duration{0, grace} {
			t.Run(fmt.Sprint(name, "-after-", after), func(t *testing.T) {
				effort.Needs(t, level)
				simulateLasting(t, lasting, func(c *cluster) {
					c.prepareJobs(jobs...)
					cases[name](c)
					time.Sleep(after)
					var running sync.WaitGroup
					for _, j := range jobs {
						running.Go(func() { j.run(c) })
					}
					running.Wait()
				})
			})
		}
	}
}

func TestRestoreSparesANearlyFullDisk(t *testing.T) {
	effort.Needs(t, effort.Broad)
	restore := jobs[slices.IndexFunc(jobs, func(j job) bool { return j.name == "restore" })]
	simulate(t, lasting, func(c *cluster) {
		c.prepareJobs(restore)
		full := c.addBackend() // without replicas it would be the first choice
		full.usedPercent.Store(88)
		c.until(time.Minute, "all nodes are up", c.up)
		time.Sleep(grace)
		restore.run(c)
		c.view(func(st *meta.State) {
			if n := st.ReplicasOn(full.backend().ID); n > 0 {
				c.problem("%s has got %d replicas", full.name, n)
			}
		})
		full.usedPercent.Store(0)
	})
}
