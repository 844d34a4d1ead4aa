package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"dorisgo/internal/retry"
)

const (
	// archiveAge is the age of the saved day, which no client writes to.
	archiveAge = 30
	// bulkKeys take more than any bound in bytes.
	bulkKeys = 80
)

// defineArchive saves an old day of an earlier table with the same name and columns.
func defineArchive(d *drawnTable, _ *rand.Rand) {
	d.prepare = func(admin *client) {
		d.archive = &change{what: "archive", writes: d.bulk(today() - archiveAge)}
		admin.mustExec(d.definition(autoPartitions, nil))
		d.load(d.c.users.ctx, admin, &load{mode: ungroup}, d.archive)
		admin.mustExec(d.c.s3.createRepository(d.name + "_vault"))
		admin.mustExec(d.expand("BACKUP SNAPSHOT $name.archive TO $name_vault"))
		d.c.until(calm, "the archive is saved", func() bool {
			job, _ := admin.query(d.expand("SHOW BACKUP FROM $name"))
			return job["State"] == "FINISHED"
		})
		d.run(admin, &change{what: "archive", erases: among(d.archive.writes)}, "DROP TABLE $table FORCE")
	}
}

func (a actor) dropArchive(suffix string) (partition string) {
	partition = "p" + a.table.archive.writes[0].day.start().Format(autoPartitionName)
	a.table.run(a.client, &change{what: "DROP PARTITION", erases: among(a.table.archive.writes)}, "ALTER TABLE $table DROP PARTITION "+partition+suffix)
	return partition
}

func (a actor) copyOfArchive() *change {
	return &change{what: a.feature, writes: a.table.archive.writes, copies: a.table.archive.id}
}

// restoreArchive counts as acknowledged once it has seen its job finish. It knows the job by its timeout.
func restoreArchive(ctx context.Context, a actor) {
	d := a.table
	over, ok := d.takeTurn(&d.restores, &d.drops)
	if !ok {
		return
	}
	a.dropArchive(" FORCE")
	c := a.copyOfArchive()
	d.model.begin(c)
	timeout := 3600 + c.id
	err := a.client.exec(d.expand(fmt.Sprintf(`RESTORE SNAPSHOT $name.archive FROM $name_vault PROPERTIES ("timeout" = "%d")`, timeout)))
	var job map[string]string
	for tries := 0; err == nil && job["State"] != "FINISHED" && job["State"] != "CANCELLED" && tries < 20 && retry.Sleep(ctx, time.Second); tries++ {
		job, _ = a.client.query(d.expand(fmt.Sprint("SHOW RESTORE FROM $name WHERE Timeout = ", timeout)))
	}
	finished := job["State"] == "FINISHED"
	inDoubt := !finished && job["State"] != "CANCELLED" && !refused(err)
	d.end(c, finished, inDoubt, describe(err)+" "+job["Status"])
	if !inDoubt {
		over()
	}
}

func dropAndRecover(ctx context.Context, a actor) {
	d := a.table
	over, ok := d.takeTurn(&d.drops, &d.restores)
	if !ok {
		return
	}
	drop, recovery := &change{what: a.feature}, &change{what: a.feature}
	d.run(a.client, drop, "DROP TABLE $table")
	retry.Sleep(ctx, upTo(a.rng, 5*time.Second))
	d.run(a.client, recovery, "RECOVER TABLE $table")
	if drop.refused || drop.acked && recovery.acked {
		over()
	}
}

// takeTurn keeps a RESTORE apart from the time that the table spends in the recycle bin. Then it would create
// a second table of that name, as it should, but the model knows only one.
func (d *drawnTable) takeTurn(mine, others *int) (over func(), ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if *others > 0 {
		return nil, false
	}
	*mine++
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		*mine--
	}, true
}

// recoverArchive promises no rows, since the partition may have been emptied before it was dropped.
func recoverArchive(ctx context.Context, a actor) {
	partition := a.dropArchive("")
	retry.Sleep(ctx, upTo(a.rng, 5*time.Second))
	d, c := a.table, a.copyOfArchive()
	d.model.begin(c)
	err := a.client.exec(d.expand("RECOVER PARTITION " + partition + " FROM $table"))
	d.end(c, false, !refused(err), "RECOVER PARTITION: "+describe(err))
}
