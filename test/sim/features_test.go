package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/meta"
)

// feature is something that a drawn table may have, or that may happen to it. Whatever stores or erases rows belongs here.
type feature struct {
	name string
	// A table gets the feature with this chance in 100, if it has one of needs and none of excludes. Both name earlier features.
	percent         int
	needs, excludes []string
	// define changes the table before it is created, and tells the model of the rules.
	define func(*drawnTable, *rand.Rand)
	// act runs on a client of its own, after pauses that average every.
	act   func(context.Context, actor)
	every time.Duration
	// trace matches the history wherever the feature has had an effect on the table $name. By default,
	// it matches the acknowledged changes of act.
	trace string
}

var partitioned = []string{"automatic partitions", "dynamic partitions"}

const (
	loadsTrace        = `$name +change \d+, new rows, acknowledged true`
	autoPartitions    = "AUTO PARTITION BY RANGE (date_trunc(day, 'day')) ()"
	autoPartitionName = "20060102150405"
)

var features = []*feature{
	{name: "unique key", percent: 33, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) {
		d.keyKind, d.model.merges = "UNIQUE", true
	}},
	// A change has a higher id than all that began before it, so the model's order holds.
	{name: "sequence column", percent: 40, needs: []string{"unique key"}, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) {
		d.set("function_column.sequence_col", "change_id")
	}},
	{name: "aggregate key", percent: 50, excludes: []string{"unique key"}, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) {
		d.keyKind, d.model.merges = "AGGREGATE", true
		d.model.sums = true
		d.values = "change_id BIGINT REPLACE, n BIGINT SUM, pad STRING REPLACE"
	}},
	{name: "sets", percent: 70, needs: []string{"aggregate key"}, trace: `$name .*BITMAP_UNION`, define: defineSets},
	{name: "few keys", percent: 25, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) { d.keysPerDay = 3 }},
	{name: "automatic partitions", percent: 70, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) {
		d.partitioning, d.partitionName = autoPartitions, autoPartitionName
	}},
	{name: "dynamic partitions", percent: 70, excludes: partitioned, trace: expiryTrace("dynamic_partition.start"), define: func(d *drawnTable, _ *rand.Rand) {
		d.partitioning, d.partitionName = "PARTITION BY RANGE (day) ()", "20060102"
		d.set("dynamic_partition.time_unit", "DAY")
		d.set("dynamic_partition.prefix", "p")
		d.set("dynamic_partition.create_history_partition", true)
		d.set("dynamic_partition.start", -oldestRow)
		d.set("dynamic_partition.end", 2)
		d.model.keepsDays, d.expiresAfter = oldestRow, oldestRow
	}},
	{name: "ttl", percent: 50, needs: partitioned, trace: expiryTrace("ttl"), define: func(d *drawnTable, rng *rand.Rand) {
		days := oneOf[day](rng, 1, 3, 4)
		d.set("ttl", fmt.Sprintf("%dd", days))
		d.model.keepsDays, d.expiresAfter = days, days
	}},
	{name: "retention by count", percent: 25, needs: []string{"automatic partitions"}, trace: expiryTrace("partition.retention_count"), define: func(d *drawnTable, _ *rand.Rand) {
		const count = 3
		d.set("partition.retention_count", count)
		d.model.keepsDays = min(count, cmp.Or(d.model.keepsDays, count))
	}},
	{name: "bound in bytes", percent: 40, needs: partitioned, trace: expiryTrace("partition.retention_bytes"), define: func(d *drawnTable, rng *rand.Rand) {
		d.model.maxBytes = oneOf[int64](rng, 160<<10, 240<<10)
		d.set("partition.retention_bytes", d.model.maxBytes)
	}},
	// A table that its loads do not fill is the one in which nothing may be erased.
	{name: "rare loads", percent: 50, needs: []string{"bound in bytes"}, trace: loadsTrace, define: func(d *drawnTable, _ *rand.Rand) { d.pause = 20 * time.Second }},
	{name: "storage policy", percent: 50, trace: `PUT /lake/$name/.*\.parquet`, define: func(d *drawnTable, rng *rand.Rand) {
		d.chores = append(d.chores,
			d.c.s3.createResource("$name"),
			fmt.Sprintf(`CREATE STORAGE POLICY IF NOT EXISTS $name PROPERTIES ("storage_resource" = "$name", "cooldown_ttl" = %q)`, oneOf(rng, "1", "3", "10", "12h")),
			`ALTER TABLE $table SET ("storage_policy" = "$name")`)
	}},
	{name: "deletion of objects", percent: 100, needs: []string{"storage policy"}, trace: `were deleted" resource=$name`, define: func(d *drawnTable, _ *rand.Rand) {
		d.chores = append(d.chores, "ADMIN CLAIM RESOURCE $name")
	}},
	// Other tables are compacted only by the calendar, or for their replaced rows.
	{
		name: "compaction of cold files", percent: 60, needs: []string{"storage policy"}, excludes: []string{"unique key"},
		trace: `were compacted" resource=$name`, every: 10 * time.Second,
		define: func(d *drawnTable, _ *rand.Rand) {
			d.chores = append(d.chores, `ALTER STORAGE POLICY $name PROPERTIES ("cooldown_ttl" = "1")`)
		},
		act: func(ctx context.Context, a actor) {
			const urgent = 64
			one := a.table.oldKeys(a.rng)[:1]
			for i := 0; i < urgent && ctx.Err() == nil; i++ {
				a.erase(among(one), "DELETE FROM $table WHERE day = '%s' AND k = %d", one[0].day, one[0].k)
			}
		},
	},
	quota("quota of data", "DATA", "8192PB", "100K", "500K"),
	quota("quota of replicas", "REPLICA", "1073741824", "3", "40"),
	{name: "repeated keys", percent: 60, every: time.Second, act: func(ctx context.Context, a actor) {
		a.table.load(ctx, a.client, a.table.anyLoad(a.rng), &change{what: a.feature, writes: a.table.oldKeys(a.rng)})
	}},
	{name: "DELETE", percent: 50, excludes: []string{"unique key"}, every: 4 * time.Second, act: func(_ context.Context, a actor) {
		keys := a.table.oldKeys(a.rng)
		a.erase(among(keys), "DELETE FROM $table WHERE k >= %d AND k <= %d", keys[0].k, keys[len(keys)-1].k)
	}},
	{name: "DELETE in a transaction", percent: 50, excludes: []string{"unique key"}, every: 5 * time.Second, act: func(_ context.Context, a actor) {
		keys := a.table.oldKeys(a.rng)
		c := &change{what: a.feature, erases: among(keys), writes: keys[:1]}
		a.table.run(a.client, c, fmt.Sprintf("BEGIN; DELETE FROM $table WHERE k >= %d AND k <= %d; INSERT INTO $table $rows; COMMIT", keys[0].k, keys[len(keys)-1].k))
	}},
	{name: "DELETE by a query", percent: 50, excludes: []string{"unique key"}, every: 4 * time.Second, act: func(_ context.Context, a actor) {
		keys := a.table.oldKeys(a.rng)
		a.erase(among(keys), oneOf(a.rng, "%s", "%s", "BEGIN; %s; COMMIT"), "DELETE FROM $table WHERE "+isOneOf(keys))
	}},
	{name: "ADMIN COMPACT", percent: 50, every: 6 * time.Second, act: func(_ context.Context, a actor) {
		_, clause, _ := a.somePartition()
		a.client.maxWait = 20 * time.Second // it takes five at least
		a.run("ADMIN COMPACT TABLE $table %s", clause)
	}},
	{name: "delete sign", percent: 50, needs: []string{"unique key"}, every: 3 * time.Second, act: func(ctx context.Context, a actor) {
		keys, l := a.table.oldKeys(a.rng), a.table.anyLoad(a.rng)
		c := &change{what: a.feature, erases: among(keys)}
		a.table.model.begin(c)
		l.columns = "day, k, part, change_id, __DORIS_DELETE_SIGN__"
		for _, fields := range rowsOf(keys, c.id) {
			l.data = append(l.data, append(fields[:4], 1))
		}
		a.table.deliver(ctx, a.client, l, c)
	}},
	{name: "partial updates", percent: 70, needs: []string{"unique key"}, excludes: []string{"sequence column"}, every: 2 * time.Second, define: defineMarks, act: markKeys, trace: `$name +partial updates have shared`},
	{name: "TRUNCATE", percent: 25, every: 20 * time.Second, act: func(_ context.Context, a actor) {
		_, clause, chosen := a.somePartition()
		a.erase(chosen, "TRUNCATE TABLE $table %s", clause)
	}},
	{name: "INSERT OVERWRITE", percent: 40, every: 12 * time.Second, act: func(_ context.Context, a actor) {
		a.overwrite(func(of day) []key { return []key{a.table.newKey(of)} })
	}},
	// It must keep every row, also of the loads that run beside it.
	{name: "overwrite that reads its table", percent: 50, every: 6 * time.Second, act: func(_ context.Context, a actor) {
		_, clause, _ := a.somePartition()
		a.run("INSERT OVERWRITE TABLE $table %s SELECT * FROM $table %[1]s", clause)
	}},
	{name: "growing overwrite", percent: 50, needs: []string{"bound in bytes"}, every: 20 * time.Second, act: func(_ context.Context, a actor) { a.overwrite(a.table.bulk) }},
	{name: "RESTORE", percent: 30, needs: partitioned, every: 15 * time.Second, define: defineArchive, act: restoreArchive},
	{name: "RECOVER PARTITION", percent: 60, needs: []string{"RESTORE"}, every: 15 * time.Second, trace: `$name .*RECOVER PARTITION: ok`, act: recoverArchive},
	{name: "light schema change", percent: 40, every: 5 * time.Second, act: func(_ context.Context, a actor) {
		column := "extra INT"
		if a.table.keyKind == "AGGREGATE" {
			column += " MAX"
		}
		a.run("ALTER TABLE $table %s", oneOf(a.rng, "ADD COLUMN "+column, "DROP COLUMN extra"))
	}},
	{name: "rewriting schema change", percent: 40, every: 15 * time.Second, act: func(_ context.Context, a actor) {
		a.run("ALTER TABLE $table DISTRIBUTED BY HASH(k, part) BUCKETS %d", 1+a.rng.IntN(3))
	}},
	{name: "recycle bin", percent: 25, every: 15 * time.Second, trace: `RECOVER TABLE $table: ok`, act: dropAndRecover,
		define: func(d *drawnTable, _ *rand.Rand) { d.chores = append(d.chores, "RECOVER TABLE $table") }},
	{name: "remote write", percent: 35, every: 500 * time.Millisecond, define: defineMetrics, act: sendSamples},
	{name: "erasure of metrics", percent: 70, needs: []string{"remote write"}, every: 12 * time.Second, act: eraseMetrics},
	{name: "REPLACE WITH TABLE", percent: 30, every: 2 * time.Second, act: swapTables},
	{name: "small direct writes", percent: 40, every: time.Second, define: defineDevices, act: sendBurst},
	{name: "corrections of points", percent: 40, every: time.Second, define: definePoints, act: correctPoint},
}

func expiryTrace(rule string) string {
	return `partitions were (moved|erased).* table=$name .*rule=` + rule
}

// quota is set and lifted at random. A quota may refuse loads, but excuses no missing row.
func quota(name, kind, unlimited string, limits ...string) *feature {
	set := "ALTER DATABASE $name SET " + kind + " QUOTA "
	return &feature{
		name: name, percent: 25, every: 5 * time.Second, trace: `(?i)refused: .*$name.*` + kind + `.*quota`,
		define: func(d *drawnTable, _ *rand.Rand) { d.chores = append(d.chores, set+unlimited) },
		act:    func(_ context.Context, a actor) { a.run("%s", set+oneOf(a.rng, unlimited, oneOf(a.rng, limits...))) },
	}
}

// actor is the client of one feature of a table.
type actor struct {
	table   *drawnTable
	feature string
	client  *client
	rng     *rand.Rand
}

// run sends a statement that must keep all rows.
func (a actor) run(format string, args ...any) { a.erase(nil, format, args...) }

func (a actor) erase(chosen func(key) bool, format string, args ...any) {
	a.table.run(a.client, &change{what: a.feature, erases: chosen}, fmt.Sprintf(format, args...))
}

func (a actor) overwrite(keys func(day) []key) {
	of, clause, chosen := a.somePartition()
	d, c := a.table, &change{what: a.feature, writes: keys(of), erases: chosen}
	d.c.view(func(st *meta.State) {
		if t := st.TableByName(st.DatabaseByName(d.name).ID, d.name); t != nil {
			c.refills, c.spared = true, t.Props.StoragePolicy != ""
		}
	})
	d.run(a.client, c, "INSERT OVERWRITE TABLE $table "+clause+" $rows")
}

func among(keys []key) func(key) bool { return func(k key) bool { return slices.Contains(keys, k) } }

// somePartition chooses a day's partition, or now and then the whole table.
func (a actor) somePartition() (of day, clause string, chosen func(key) bool) {
	of = today() - oneOf(a.rng, 0, day(a.rng.IntN(oldestRow)))
	if a.table.partitioning == "" || a.rng.IntN(8) == 0 {
		return of, "", func(key) bool { return true }
	}
	return of, "PARTITION (" + a.table.partition(of) + ")", func(k key) bool { return k.day == of }
}
