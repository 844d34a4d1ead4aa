package testcluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
	"dorisgo/test/scantest"
)

// TestRandomViews compares the views of a table with their SELECT on a twin without retention.
func TestRandomViews(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	seed, end, long := randomRun(t)
	for n := 0; n == 0 || time.Now().Before(end); n++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { runViews(t, seed, long) }) {
			return
		}
		seed++
	}
}

// randomViews have sums that are exact in any order, and no ties in max_by.
var randomViews = []string{
	"SELECT date_trunc(at, 'hour') AS h, dev, count(*), sum(n), avg(n), min(n), max_by(n, serial) FROM %s GROUP BY 1, 2",
	"SELECT date_trunc(at, 'month') AS h, n > 50, count(n), max(at), min_by(dev, serial) FROM %s WHERE dev > 0 GROUP BY 1, 2",
}

type viewWorld struct {
	*historyWorld
	*rand.Rand
	unique bool
	// era is a key column of the rows that will expire, and rises when they do. So a later
	// change cannot reach rows in the twin that the table no longer has. Other rows have 0.
	era, serial int
	// gone counts the decommissioned backends, which are the first ones.
	gone int
}

func runViews(t *testing.T, seed uint64, long bool) {
	w := &viewWorld{Rand: rand.New(rand.NewPCG(seed, 0)), unique: seed%2 == 1, era: 1}
	w.historyWorld = newHistoryWorld(t, Options{Frontends: 2, Backends: 3, Faults: true}, []int32{1, 3}[seed/2%2])
	w.exec("SET read_own_writes = strict")
	w.both(fmt.Sprintf("CREATE TABLE %%s (at %s NOT NULL, dev INT, era INT, serial INT, n INT) %s KEY(at, dev, era)%s2",
		scantest.Pick(w.Rand, "DATETIME", "TIMESTAMPTZ"), []string{"DUPLICATE", "UNIQUE"}[seed%2], byDay))
	for i, query := range randomViews {
		w.exec(fmt.Sprintf(`CREATE MATERIALIZED VIEW v%d PROPERTIES ("ttl" = "forever") AS `+query, i, "t"))
	}
	type step struct {
		name string
		run  func()
	}
	steps := []step{
		{"delete", w.remove}, {"merge", w.merge}, {"recover", w.recoverPartition}, {"empty the bin", w.emptyBin}, {"kill", w.kill},
		{"copy", w.unnoticed(w.copyAll)}, {"new leader", w.unnoticed(w.rivalLeader)}, {"kill during a copy", w.unnoticed(w.killDuringCopy)},
	}
	if long {
		steps = slices.Repeat(steps, 4)
	}
	steps = append(steps, step{"move", w.unnoticed(w.move)})
	w.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, s := range append(steps, step{"last copy", w.copyAll}) {
		w.write()
		if w.IntN(4) == 0 {
			w.nextEra()
			w.write()
		}
		t.Log(time.Now().Format(time.StampMilli), s.name)
		s.run()
		w.compare()
	}
}

func (w *viewWorld) both(statement string) {
	w.t.Helper()
	w.run(fmt.Sprintf(statement, "t"), fmt.Sprintf(statement, "twin"))
}

func (w *viewWorld) write() {
	w.exec("SET group_commit = " + scantest.Pick(w.Rand, "off_mode", "async_mode"))
	rows, first := make([]string, 1+w.IntN(80)), 1
	if w.unique { // its expired days take no more rows
		first = 2*w.era - 1
	}
	for i := range rows {
		day, era := time.Date(2020, 1, first+w.IntN(2), 0, 0, 0, 0, time.UTC).Format(time.DateOnly), w.era
		if w.IntN(3) == 0 {
			day, era = "2200-01-01", 0
		}
		w.serial++
		rows[i] = fmt.Sprintf("('%s 1%d:0%d:00', %d, %d, %d, %s)", day, w.IntN(2), w.IntN(8), w.IntN(3), era, w.serial, scantest.Pick(w.Rand, "NULL", "7", fmt.Sprint(w.IntN(100))))
	}
	w.both("INSERT INTO %s VALUES " + strings.Join(rows, ", "))
}

func (w *viewWorld) remove() {
	where := fmt.Sprintf(" WHERE era IN (0, %d) AND dev = ", w.era)
	w.both("DELETE FROM %s" + fmt.Sprint(where, w.IntN(3), " AND n < ", w.IntN(100)))
	if w.unique {
		w.both("UPDATE %s SET n = n + 1" + fmt.Sprint(where, w.IntN(3)))
	}
}

func (w *viewWorld) nextEra() {
	w.t.Log("expire")
	w.era++
	w.exec(fmt.Sprintf(`ALTER TABLE t SET ("ttl" = "%dd")`, w.era)) // a new value releases recovered partitions
	w.expire()
	table := w.table("t")
	for _, b := range w.c.BEs[w.gone:] { // or rows of the new era could join a group of the old one
		if b.Node != nil {
			must(w.t, b.Node.Catalog.Wait(w.t.Context(), table.ModIndex))
			b.Node.Groups.Seal(table.ID)
		}
	}
}

func (w *viewWorld) recoverPartition() {
	w.nextEra()
	w.round(0, nil)
	bin := slices.DeleteFunc(slices.Clone(w.table("t").Dropped), func(d *meta.DroppedPartition) bool { return !d.InBin() || d.Erase })
	if len(bin) > 0 {
		d := scantest.Pick(w.Rand, bin...)
		w.exec(fmt.Sprintf("RECOVER PARTITION %s %d FROM t", d.Name, d.ID))
	}
}

func (w *viewWorld) merge() {
	for _, p := range slices.Concat(w.table("t").KeptPartitions(), w.table("v0$history").Partitions) {
		for _, b := range w.c.BEs[w.gone:] {
			id := scantest.Pick(w.Rand, p.Tablets...).ID
			for more := b.Node.Engine.Flush(w.t.Context(), id) == nil; more; { // each backend has some of the tablets
				more, _ = b.Node.Engine.Compact(w.t.Context(), id)
			}
		}
	}
}

func (w *viewWorld) withoutABackend(do func()) {
	i := w.gone + w.IntN(3)
	w.await("the backends confirm the time", func() bool { return len(w.c.FEs[0].Node.Reports.Beats()) >= len(w.c.BEs)-w.gone })
	w.c.KillBackend(i)
	do()
	must(w.t, w.c.StartBackend(w.t.Context(), i))
	w.c.awaitHealthy(w.t, "t", int(w.table("t").Props.ReplicationNum))
}

func (w *viewWorld) kill() { w.withoutABackend(w.nextEra) }

func (w *viewWorld) killDuringCopy() {
	once := sync.OnceFunc(func() { w.withoutABackend(func() {}) })
	w.round(0, func() error {
		once()
		return scantest.Pick(w.Rand, nil, errors.New("the answer is lost"))
	})
}

func (w *viewWorld) move() {
	must(w.t, w.c.addBackend(w.t.Context()))
	leaving := w.c.BEs[w.gone].Node.ID
	w.gone++
	w.exec(fmt.Sprintf(`ALTER SYSTEM DECOMMISSION BACKEND "%d"`, leaving))
	w.round(0, nil)
	w.c.awaitMoves(w.t, "the backend is empty", func(st *meta.State) bool { return st.ReplicasOn(leaving) == 0 })
}

// answer repeats a query that fails, as it may just after a fault. Its first answer counts.
func (w *viewWorld) answer(query string) (rows []string) {
	w.t.Helper()
	var err error
	poll(w.t, time.Minute, func() bool {
		rows, err = w.rows(query + " ORDER BY 1, 2")
		return err == nil
	})
	must(w.t, err)
	return rows
}

// unnoticed lets partitions expire and takes a step, while another frontend's client reads a view.
func (w *viewWorld) unnoticed(step func()) func() {
	reader := connect(w.t, w.c, 1)
	return func() {
		want := w.answer("SELECT * FROM v0")
		ctx, stop := context.WithCancel(w.t.Context())
		var reading sync.WaitGroup
		defer reading.Wait()
		defer stop()
		reading.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				if got, err := reader.rows("SELECT * FROM d.v0 ORDER BY 1, 2"); err == nil && !slices.Equal(got, want) {
					w.t.Errorf("during the step, the view has\n%q, not\n%q", got, want)
					return
				}
			}
		})
		w.nextEra()
		step()
	}
}

func (w *viewWorld) compare() {
	for i, query := range randomViews {
		where := scantest.Expand(w.Rand, "{||| WHERE h >= '2020-01-02'| WHERE h <= '2020-01-01 10:00:00'}")
		got, want := w.answer(fmt.Sprint("SELECT * FROM v", i, where)), w.answer(fmt.Sprintf("SELECT * FROM ("+query+") AS q%s", "twin", where))
		if !slices.Equal(got, want) {
			w.t.Fatalf("v%d%s has\n%q, not\n%q", i, where, got, want)
		}
	}
	w.compareMatch()
}

// compareMatch asks the table as tools do, with and without the help of its views. Its rows of 2200 never expire meanwhile.
func (w *viewWorld) compareMatch() {
	query := scantest.Expand(w.Rand, "{h, dev|dev, h}, count(1), sum({one|n}) FROM (SELECT *, 1 AS one, "+
		"{date(at {+|-} INTERVAL {8 HOUR|30 MINUTE|1 MONTH})|date_format(at, 'yyyy-MM-dd')|date(date_sub(at, INTERVAL dayofweek(at) - 1 DAY))|hour(convert_tz(at, 'UTC', 'Asia/Tokyo'))} AS h "+
		"FROM {t|(SELECT * FROM t ORDER BY at) a} WHERE at > '2100-01-01') b {||WHERE year(at) = 2200 AND month(at) = 1} GROUP BY 1, 2 {|HAVING dev > 0}")
	got, want := w.answer("SELECT "+query), w.answer("SELECT /*+ SET_VAR(enable_scan_shortcuts = false) */ "+query)
	if !slices.Equal(got, want) {
		w.t.Fatalf("SELECT %s has\n%q, not\n%q", query, got, want)
	}
}
