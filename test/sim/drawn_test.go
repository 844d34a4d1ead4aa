package sim

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/value"
)

// drawnTable is a table with the features that a seed has drawn. It has a database of the same name, which only its metrics share.
type drawnTable struct {
	c        *cluster
	name     string
	features []*feature
	modes    []mode
	model    model

	// Features set these before the table is created.
	keyKind, values, partitioning string
	properties                    []string
	hasSets                       bool
	// partitionName is a layout of package time.
	partitionName string
	// keysPerDay, unless it is 0, has clients write the same keys again and again.
	keysPerDay int
	// expiresAfter, unless it is 0, is the age beyond which retention has to drop a day.
	expiresAfter day
	// chores are statements for the operator of a calm cluster. They may fail, as below their feature level.
	chores []string
	// pause is the longest time between two loads of new rows.
	pause time.Duration
	// prepare, unless it is nil, runs in the empty database. archive is the load that it has saved.
	prepare func(admin *client)
	archive *change
	// markers are the clients of partial updates that are free. The mutex guards them.
	markers []*client
	// metrics is nil without remote write.
	metrics *metricTables
	// devices is nil without small direct writes.
	devices *deviceTable
	// points is nil without corrections of points.
	points *pointTable

	mu sync.Mutex
	// keys are all that were ever sent, in the order of their k.
	keys []key
	// reused counts the times that newKey has returned an old key.
	reused int
	// bulked counts the keys that bulk has returned.
	bulked int64
	// restores and drops count those that are not known to be over (see takeTurn).
	restores, drops int
	// demanded adds up the rows that audits have demanded.
	demanded int
}

const (
	drawnColumns = "day, k, part, change_id, n, pad"
	// oldestRow is the greatest age of a row when it is sent.
	oldestRow = 5
)

// createDrawn creates the tables of the settings, with rows of the last days, and returns the steps of their clients.
func (c *cluster) createDrawn(modes []mode) (steps []step) {
	c.startS3()
	admin := c.client()
	admin.mustExec("SET GLOBAL time_zone = 'UTC'")
	admin.close()
	for i, names := range c.features {
		d := &drawnTable{c: c, name: fmt.Sprint("drawn", i+1), modes: modes, pause: time.Second, keyKind: "DUPLICATE", values: "change_id BIGINT, n BIGINT, pad STRING"}
		rng := c.random("table")
		for _, name := range names {
			f := featureNamed(name)
			d.features = append(d.features, f)
			if f.define != nil {
				f.define(d, rng)
			}
			if f.act != nil {
				steps = append(steps, d.stepOf(f))
			}
		}
		d.create(admin)
		for age := range day(oldestRow + 1) {
			d.load(c.users.ctx, admin, &load{mode: ungroup}, &change{what: "backfill", writes: []key{d.newKey(today() - age), d.newKey(today() - age)}})
		}
		c.drawn, steps = append(c.drawn, d), append(steps, d.addRows)
	}
	if c.onlyDrawn { // each feature also races with itself
		return slices.Repeat(steps, 3)
	}
	return steps
}

func (d *drawnTable) definition(partitioning string, properties []string) string {
	return d.expand(fmt.Sprintf("CREATE TABLE $table (day DATE NOT NULL, k BIGINT NOT NULL, part BIGINT NOT NULL, %s) %s KEY(day, k, part) %s DISTRIBUTED BY HASH(k, part) %s)",
		d.values, d.keyKind, partitioning, strings.Join(append([]string{d.c.tableProperties()}, properties...), ", ")))
}

func (d *drawnTable) create(admin *client) {
	admin.mustExec("CREATE DATABASE " + d.name)
	if d.prepare != nil {
		d.prepare(admin)
	}
	create := d.definition(d.partitioning, d.properties)
	d.c.note(d.name, "%s", create)
	admin.mustExec(create)
	d.tidyUp(admin)
}

// expand puts the names into a statement.
func (d *drawnTable) expand(statement string) string {
	return strings.NewReplacer("$table", d.name+"."+d.name, "$name", d.name).Replace(statement)
}

func (d *drawnTable) set(property string, value any) {
	d.properties = append(d.properties, fmt.Sprintf(`%q = "%v"`, property, value))
}

func (d *drawnTable) tidyUp(admin *client) {
	for _, statement := range d.chores {
		d.run(admin, &change{what: "chore"}, statement)
	}
}

func (d *drawnTable) stepOf(f *feature) step {
	return func(ctx context.Context, cl *client, rng *rand.Rand) {
		if retry.Sleep(ctx, time.Duration(rng.ExpFloat64()*float64(f.every))) {
			f.act(ctx, actor{d, f.name, cl, rng})
		}
	}
}

// addRows loads new keys, of which some come days late.
func (d *drawnTable) addRows(ctx context.Context, cl *client, rng *rand.Rand) {
	keys := []key{d.newKey(today())}
	if rng.IntN(6) == 0 {
		keys = append(keys, d.newKey(today()-day(1+rng.IntN(oldestRow))))
	}
	d.load(ctx, cl, d.anyLoad(rng), &change{what: "new rows", writes: keys})
	retry.Sleep(ctx, upTo(rng, d.pause))
}

func (d *drawnTable) anyLoad(rng *rand.Rand) *load {
	return &load{mode: oneOf(rng, d.modes...), stream: rng.IntN(3) == 0, token: rng.IntN(3) == 0}
}

func (d *drawnTable) newKey(of day) key {
	d.mu.Lock()
	defer d.mu.Unlock()
	old := slices.DeleteFunc(slices.Clone(d.keys), func(k key) bool { return k.day != of })
	if d.keysPerDay > 0 && len(old) == d.keysPerDay {
		d.reused++
		return old[d.reused%len(old)]
	}
	k := key{of, int64(len(d.keys))}
	d.keys = append(d.keys, k)
	return k
}

// bulk returns many new keys, which no later change names. Their k is negative.
func (d *drawnTable) bulk(of day) (keys []key) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for range bulkKeys {
		d.bulked++
		keys = append(keys, key{of, -d.bulked})
	}
	return keys
}

// oldKeys are a few keys in a row, mostly recent ones.
func (d *drawnTable) oldKeys(rng *rand.Rand) []key {
	d.mu.Lock()
	defer d.mu.Unlock()
	end := len(d.keys) - rng.IntN(oneOf(rng, 3, 3, 3, len(d.keys)))
	return slices.Clone(d.keys[max(0, end-1-rng.IntN(4)):end])
}

// pad is text that does not compress, and that a reader can verify.
func pad(w written, part int64) string {
	rng := rand.NewPCG(uint64(w.by), uint64(w.k*keyRows+part))
	var random []byte
	for len(random) < padBytes {
		random = binary.LittleEndian.AppendUint64(random, rng.Uint64())
	}
	return base64.StdEncoding.EncodeToString(random)[:padBytes]
}

// rowsOf has the values of drawnColumns.
func rowsOf(keys []key, changeID int64) (rows [][]any) {
	for _, k := range keys {
		for part := range int64(keyRows) {
			rows = append(rows, []any{k.day.String(), k.k, part, changeID, 1, pad(written{k, changeID}, part)})
		}
	}
	return rows
}

// load makes a change by a load. One without data gets the rows that the change writes.
func (d *drawnTable) load(ctx context.Context, cl *client, l *load, c *change) {
	d.model.begin(c)
	if l.data == nil {
		l.columns, l.data = d.data(c, l.stream)
	}
	d.deliver(ctx, cl, l, c)
}

// deliver sends the load of a change that has begun.
func (d *drawnTable) deliver(ctx context.Context, cl *client, l *load, c *change) {
	cl.database, l.into = d.name, d.name
	cl.deliver(ctx, l)
	d.end(c, l.acked, l.inDoubt, fmt.Sprint(l, " ", c.writes))
}

// run makes a change by a statement, in which $rows are the rows that the change writes.
func (d *drawnTable) run(cl *client, c *change, statement string) {
	d.model.begin(c)
	var values []string
	columns, rows := d.data(c, false)
	for _, fields := range rows {
		values = append(values, tuple(fields))
	}
	statement = d.expand(statement)
	err := cl.execAll(strings.Split(strings.Replace(statement, "$rows", "("+columns+") VALUES "+strings.Join(values, ", "), 1), "; "))
	d.end(c, err == nil, err != nil && !refused(err), statement+": "+describe(err))
}

func (d *drawnTable) end(c *change, acked, inDoubt bool, details string) {
	d.model.end(c, acked, inDoubt)
	d.c.note(d.name, "change %d, %s, acknowledged %t: %s", c.id, c.what, acked, details)
}

// readersOf returns those of all partitions of a table in d's database, at one moment. The tables of metrics may be missing.
func readersOf[R comparable](d *drawnTable, name string, decode func(*block.Block, int) R) (all []reader[R], found bool) {
	d.c.view(func(st *meta.State) {
		table := st.TableByName(st.DatabaseByName(d.name).ID, name)
		found = table != nil || name != d.name
		if table == nil {
			return
		}
		for _, p := range table.Partitions {
			version, _ := st.PartitionVersion(p.ID)
			all = append(all, reader[R]{d.c, table, p, version.Visible, decode})
		}
	})
	return all, found
}

func decodeDrawn(b *block.Block, i int) storedRow {
	number := func(column int) int64 { return b.Col(column).Int64(i) }
	r := storedRow{written: written{key{day(number(0)), number(1)}, number(3)}, part: number(2), count: number(4)}
	r.damaged = string(b.Col(5).Raw(i)) != pad(r.written, r.part)
	if b.NumCols() > 7 && b.Col(6).Kind() == value.Double {
		r.mark = int64(b.Col(6).Float64(i))
	}
	if b.NumCols() > 7 && b.Col(6).Type().IsSet() {
		r.ids, r.sketch = string(b.Col(6).Raw(i)), string(b.Col(7).Raw(i))
	}
	return r
}

// readTable returns all rows. It tries again while replicas are repaired or moved, or a partition has just been removed.
func readTable[R comparable](d *drawnTable, name string, decode func(*block.Block, int) R, sawCold func([]R)) (all []R, err error) {
	for end := time.Now().Add(2 * calm); ; time.Sleep(3 * time.Second) {
		all, err = nil, nil
		readers, found := readersOf(d, name, decode)
		if !found {
			err = fmt.Errorf("no leader has the table %s", name)
		}
		for _, r := range readers {
			rows := r.rows(func(format string, args ...any) { err = fmt.Errorf(format, args...) }, d.c.problem)
			if err != nil {
				break
			}
			if r.cold() {
				sawCold(rows)
			}
			all = append(all, rows...)
		}
		if err == nil || time.Now().After(end) {
			return all, err
		}
	}
}

// audit compares the table with its model. All acknowledged rows must be visible.
func (d *drawnTable) audit(report reporter) {
	rows, err := readTable(d, d.name, decodeDrawn, d.model.sawCold)
	if err != nil {
		report("%v", err)
		return
	}
	wrong, demanded := d.model.check(rows, today())
	if d.metrics != nil {
		wrong = append(wrong, d.auditMetrics()...)
	}
	if d.devices != nil {
		wrong = append(wrong, d.auditDevices()...)
	}
	if d.points != nil {
		wrong = append(wrong, d.points.audit(d.c)...)
	}
	for _, w := range wrong[:min(len(wrong), reported)] {
		report("%s: %s", d.name, w)
	}
	d.demanded += demanded
	d.c.note(d.name, "an audit has found %d rows, and demanded %d. Keys that retention has taken: %v", len(rows), demanded, d.model.losses())
}

// checkService wants the table to take rows, and to drop the expired ones.
func (d *drawnTable) checkService() {
	last := &change{what: "last rows", writes: []key{d.newKey(today())}}
	d.load(d.c.users.ctx, d.c.client(), &load{mode: ungroup}, last)
	if !last.acked {
		d.c.problem("%s takes no rows after the calm minute", d.name)
	}
	if d.expiresAfter == 0 {
		return
	}
	expired := func(r reader[storedRow]) bool {
		return !r.partition.Kept && r.partition.Name < d.partition(today()-d.expiresAfter)
	}
	d.c.until(2*calm, d.name+" has no expired partition", func() bool {
		readers, found := readersOf(d, d.name, decodeDrawn)
		return found && !slices.ContainsFunc(readers, expired)
	})
}

func (d *drawnTable) partition(of day) string { return "p" + of.start().Format(d.partitionName) }
