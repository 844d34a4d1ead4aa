package testcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
	"dorisgo/test/scantest"
)

// clockChanges are zones, each with a day after which its clocks are next set.
var clockChanges = [][2]string{
	{"Europe/Berlin", "2025-10-01"},       // back an hour
	{"America/New_York", "2025-03-01"},    // forward an hour
	{"Australia/Lord_Howe", "2025-04-01"}, // back half an hour
	{"America/Sao_Paulo", "2018-11-01"},   // midnight is skipped
	{"America/Havana", "2025-11-01"},      // midnight is repeated
	{"Pacific/Apia", "2011-12-01"},        // a day is skipped
	{"America/St_Johns", "2010-11-01"},    // back into the day before
}

// TestRandomInstants holds expressions, loads, frames and overwrites around changes of the clocks against package time.
func TestRandomInstants(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	seed, end, long := randomRun(t)
	for n := 0; n < effort.Pick(1, 3, len(clockChanges)) || time.Now().Before(end); n++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { newClockWorld(t, c, seed).run(long) }) {
			return
		}
		seed++
	}
}

type clockWorld struct {
	*session
	*rand.Rand
	backend sender
	zone    *time.Location
	change  time.Time
	// rows are those of table src, by their id.
	rows []time.Time
}

func newClockWorld(t *testing.T, c *Cluster, seed uint64) *clockWorld {
	w := &clockWorld{session: connect(t, c, 0), Rand: rand.New(rand.NewPCG(seed, 0)), backend: toBackend(t, c, 0)}
	known := clockChanges[seed%uint64(len(clockChanges))]
	var err error
	w.zone, err = time.LoadLocation(known[0])
	must(t, err)
	before, err := time.ParseInLocation(time.DateOnly, known[1], w.zone)
	must(t, err)
	if seed > uint64(len(clockChanges)) && w.IntN(2) == 0 {
		before = before.AddDate(0, -w.IntN(300), 0)
	}
	_, w.change = before.ZoneBounds()
	for _, d := range []time.Duration{-30 * time.Minute, 0, 30 * time.Minute, -24 * time.Hour, -time.Hour, 24 * time.Hour} {
		w.rows = append(w.rows, w.change.Add(d))
	}
	for range 18 {
		w.rows = append(w.rows, w.nearChange())
	}
	values := make([]string, len(w.rows))
	for id, at := range w.rows {
		values[id] = fmt.Sprintf("(%d, %d, '%s', '%[3]s', '%[3]s')", id, at.Unix(), w.spelled(at))
	}
	for _, sql := range []string{
		"DROP DATABASE IF EXISTS d FORCE", "CREATE DATABASE d", "USE d", "SET time_zone = '" + known[0] + "'",
		"CREATE TABLE src (id INT, n BIGINT, text STRING, at DATETIME WITH LOCAL TIME ZONE, z TIMESTAMPTZ) DISTRIBUTED BY HASH(id) BUCKETS 1",
		"CREATE TABLE dst (id INT, got " + scantest.Pick(w.Rand, "TIMESTAMPTZ", "DATETIME WITH LOCAL TIME ZONE") + ") UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1",
		"CREATE TABLE bag (got DATETIME WITH LOCAL TIME ZONE) DISTRIBUTED BY RANDOM BUCKETS 1",
		"INSERT INTO src VALUES " + strings.Join(values, ", "), "INSERT INTO dst (id) SELECT id FROM src",
	} {
		w.exec(sql)
	}
	return w
}

func (w *clockWorld) nearChange() time.Time {
	quarters := scantest.Pick(w.Rand, 8, 8, 100, 300)
	return w.change.Add(time.Duration(w.IntN(2*quarters)-quarters)*15*time.Minute + time.Duration(w.IntN(2)*w.IntN(900))*time.Second)
}

// spelled is an instant with some offset.
func (w *clockWorld) spelled(at time.Time) string {
	return at.In(scantest.Pick(w.Rand, time.UTC, w.zone, time.FixedZone("", -12600))).Format(scantest.Pick(w.Rand, time.RFC3339, time.DateTime+"-07:00"))
}

func (w *clockWorld) run(long bool) {
	rounds := 1
	if long {
		rounds = 8
	}
	for range rounds {
		w.selects()
		w.stores()
		w.merges()
		w.loads()
		w.frames()
	}
	w.steps()
	w.overwrites()
}

// wall is what the clocks show at an instant, as a time in UTC.
func wall(at time.Time) time.Time {
	_, offset := at.Zone()
	return at.Add(time.Duration(offset) * time.Second).UTC()
}

// showing is when the clocks show a time: with the offset of like if they do, else the first time, else when they skip it.
func (w *clockWorld) showing(clock time.Time, like ...time.Time) time.Time {
	before := clock.Add(-36 * time.Hour).In(w.zone)
	for _, other := range append(like, before, clock.Add(36*time.Hour).In(w.zone)) {
		if at := clock.Add(other.Sub(wall(other))).In(w.zone); wall(at).Equal(clock) {
			return at
		}
	}
	_, jump := before.ZoneBounds()
	return jump
}

func (w *clockWorld) addDays(at time.Time, days int) time.Time {
	return w.showing(wall(at).AddDate(0, 0, days), at)
}

func (w *clockWorld) dayOf(at time.Time) time.Time {
	return w.showing(wall(at).Truncate(24 * time.Hour))
}

// moment is an expression, and the instant that it stands for in a row of src.
type moment struct {
	sql string
	in  func(id int) time.Time
}

// moment makes an expression over some columns of src.
func (w *clockWorld) moment(depth int, leaves ...string) moment {
	if depth == 0 && w.IntN(5) == 0 {
		at := w.nearChange()
		literal := fmt.Sprintf(scantest.Pick(w.Rand, "'%s'", "TIMESTAMP '%s'"), w.spelled(at))
		return moment{literal, func(int) time.Time { return at }}
	}
	if depth == 0 {
		return moment{scantest.Pick(w.Rand, leaves...), func(id int) time.Time { return w.rows[id] }}
	}
	x, y, n := w.moment(depth-1, leaves...), w.moment(w.IntN(depth), leaves...), w.IntN(7)-3
	of := func(in func(id int) time.Time, forms ...string) moment {
		return moment{strings.NewReplacer("$x", x.sql, "$y", y.sql, "$n", fmt.Sprint(n)).Replace(scantest.Pick(w.Rand, forms...)), in}
	}
	switch w.IntN(7) {
	case 0, 1:
		return of(func(id int) time.Time { return x.in(id).Add(time.Duration(n) * time.Hour) },
			"($x + INTERVAL $n HOUR)", "minutes_sub($x, -60 * $n)", "timestampadd(SECOND, 3600 * $n, $x)", "addtime($x, '$n:00:00')")
	case 2:
		if strings.Contains(strings.ToLower(x.sql), "day") && slices.Contains(w.each(func(id int) any { return x.in(id).Equal(w.change) }), "true") {
			x.sql = "CAST(" + x.sql + " AS TIMESTAMPTZ)" // days count from the time that is shown, which the clocks may have skipped
		}
		return of(func(id int) time.Time { return w.addDays(x.in(id), n) }, "($x + INTERVAL $n DAY)", "days_add($x, $n)")
	case 3:
		return of(func(id int) time.Time { return w.dayOf(x.in(id)) }, "date_trunc($x, 'day')", "day_floor($x)")
	case 4:
		return of(func(id int) time.Time { return []moment{y, x}[id%2].in(id) },
			"if(id % 2, $x, $y)", "CASE id % 2 WHEN 0 THEN $y ELSE $x END", "coalesce(if(id % 2, $x, NULL), $y)")
	}
	return of(x.in, "coalesce($x, '2000-01-01')", "ifnull($x, now())", "nvl($x, 'never')", "nullif($x, '2000-01-01')", "timestamp($x)", "CAST($x AS TIMESTAMPTZ)", "from_unixtime(unix_timestamp($x))")
}

var (
	unixLeaves = []string{"from_unixtime(n)", "from_second(n)", "from_millisecond(n * 1000)", "text"}
	allLeaves  = append([]string{"at", "at", "z"}, unixLeaves...)
)

// extreme may put greatest or least around an expression.
func (w *clockWorld) extreme(x moment, leaves ...string) moment {
	y := w.moment(0, leaves...)
	both := func(id int) []time.Time {
		return slices.SortedFunc(slices.Values([]time.Time{x.in(id), y.in(id)}), time.Time.Compare)
	}
	if n := w.IntN(6); n < 2 {
		return moment{fmt.Sprintf("%s(%s, %s)", []string{"least", "greatest"}[n], x.sql, y.sql), func(id int) time.Time { return both(id)[n] }}
	}
	return x
}

// each is the answer of a query that has one line for each row of src.
func (w *clockWorld) each(line func(id int) any) (lines []string) {
	for id := range w.rows {
		lines = append(lines, fmt.Sprint(line(id)))
	}
	return lines
}

func (w *clockWorld) selects() {
	x, y := w.moment(2, allLeaves...), w.moment(1, allLeaves...)
	shown := x.sql
	if strings.Contains(strings.ToLower(shown), "day") { // in days, a local time may come to show one that the clocks skip
		shown = "CAST(" + shown + " AS TIMESTAMPTZ)"
	}
	w.want(fmt.Sprintf("SELECT second_timestamp(%s), date_format(%[3]s, '%%H:%%i'), timestampdiff(SECOND, %[1]s, %[2]s), at < %[2]s FROM src ORDER BY id", x.sql, y.sql, shown),
		w.each(func(id int) any {
			return fmt.Sprint(x.in(id).Unix(), ",", x.in(id).Format("15:04"), ",", y.in(id).Unix()-x.in(id).Unix(), ",", map[bool]int{true: 1}[w.rows[id].Before(y.in(id))])
		})...)
}

func (w *clockWorld) stored(how string, x moment) {
	w.t.Helper()
	w.want("SELECT /* "+how+" */ second_timestamp(got) FROM dst ORDER BY id", w.each(func(id int) any { return x.in(id).Unix() })...)
}

func (w *clockWorld) stores() {
	for range 3 {
		x := w.extreme(w.moment(w.IntN(3), allLeaves...), allLeaves...)
		sql := strings.ReplaceAll(scantest.Pick(w.Rand,
			"INSERT INTO dst SELECT id, $ FROM src",
			"INSERT INTO dst SELECT DISTINCT id, $ FROM src",
			"INSERT INTO dst SELECT id, $ FROM src GROUP BY 1, 2",
			"INSERT INTO dst SELECT * FROM (SELECT id, $ AS t FROM src ORDER BY 2 LIMIT 99) a",
			"INSERT INTO dst WITH a AS (SELECT id, $ AS t FROM src) SELECT a.id, b.t FROM a JOIN a b USING (id)",
			"INSERT INTO dst WITH a AS (SELECT id, $ AS t FROM src) SELECT id, t FROM a GROUP BY id, t",
			"INSERT INTO dst SELECT id, max($) FROM src GROUP BY id",
			"INSERT INTO dst SELECT id, first_value($) OVER (PARTITION BY id) FROM src",
			"INSERT INTO dst SELECT id, (SELECT $ FROM src WHERE id = o.id) FROM src o",
			"INSERT INTO dst SELECT id, $ FROM src WHERE id < 9 UNION SELECT id, $ FROM src UNION SELECT 0, 'never' FROM src WHERE id < 0",
			"INSERT INTO dst SELECT * FROM (SELECT id, $ FROM src WHERE id < 9 UNION ALL SELECT id, $ FROM src WHERE id >= 9) a",
			"INSERT INTO dst SELECT * FROM (SELECT id, $ FROM src WHERE id < 9 UNION SELECT id, $ FROM src) a",
			"INSERT INTO dst SELECT id, $ FROM src INTERSECT SELECT id, $ FROM src EXCEPT SELECT -1, NULL",
			"INSERT INTO dst SELECT id, t FROM (SELECT DISTINCT id, $ AS t, count(*) OVER () FROM src) a",
			"INSERT INTO dst WITH RECURSIVE r AS (SELECT id, $ AS t, 0 AS i FROM src UNION SELECT id, t, i + 1 FROM r WHERE i < 2) SELECT id, t FROM r WHERE i = 2",
			"INSERT INTO dst WITH RECURSIVE r AS (SELECT id AS k, CAST(NULL AS DATETIME) AS t, 0 AS i FROM src UNION ALL SELECT k, if(i = 0, $, t), i + 1 FROM r JOIN src ON id = k WHERE i < 2) SELECT k, t FROM r WHERE i = 2",
			"UPDATE dst SET got = (SELECT $ FROM src WHERE id = dst.id) WHERE id >= 0",
			"UPDATE dst SET got = t FROM (SELECT id, $ AS t FROM src) a WHERE a.id = dst.id",
		), "$", x.sql)
		w.exec(sql)
		w.stored(sql, x)
	}
}

// merges checks that a write stores the rows that its SELECT shows, also where rows that show the same time are merged.
// A time that the clocks skip is the moment of the jump, and a time that was made from an instant is that instant.
func (w *clockWorld) merges() {
	for range 2 {
		x, y := w.moment(w.IntN(3), allLeaves...), w.moment(w.IntN(2), allLeaves...)
		if w.IntN(2) == 0 { // the first and the third row may show the same time
			x = moment{scantest.Pick(w.Rand, unixLeaves[:3]...), func(id int) time.Time { return w.rows[id] }}
			y = x
		}
		list := w.each(func(id int) any {
			return strings.NewReplacer("$n", fmt.Sprint(w.rows[id].Unix()), "$s", w.spelled(w.rows[id])).Replace(scantest.Pick(w.Rand, "(from_unixtime($n))", "(from_second($n))", "('$s')"))
		})
		form := scantest.Pick(w.Rand,
			"SELECT $x FROM src WHERE id < 2 $op SELECT $y FROM src WHERE id >= 2",
			"SELECT $x FROM src WHERE id % 3 = 2 $op SELECT $y FROM src WHERE id % 3 = 0 ORDER BY 1 LIMIT 5",
			"SELECT * FROM (SELECT $x FROM src $op (SELECT $y FROM src WHERE id < 2 UNION SELECT $x FROM src WHERE id > 15)) a",
			"SELECT (SELECT $x FROM src WHERE id = 0 UNION SELECT $x FROM src WHERE id = 2 ORDER BY 1 LIMIT 1)",
			"SELECT DISTINCT $x FROM src ORDER BY 1 LIMIT 12",
			"SELECT $x FROM src GROUP BY 1",
			"SELECT * FROM (VALUES $list) v",
			"SELECT date_trunc($x, 'day') + INTERVAL 1 DAY FROM src",
			"SELECT if($x < $y, at, at + INTERVAL 1 SECOND) FROM src",
			"SELECT greatest($x, $y) - INTERVAL 1 HOUR FROM src",
			"SELECT (SELECT $x FROM src WHERE id = 0) + INTERVAL 1 HOUR",
			"WITH RECURSIVE r AS (SELECT $x AS t, 0 AS i FROM src UNION ALL SELECT t + INTERVAL 40 MINUTE, i + 1 FROM r WHERE i < 2) SELECT t FROM r")
		query := strings.NewReplacer("$x", x.sql, "$y", y.sql, "$list", strings.Join(list, ", "),
			"$op", scantest.Pick(w.Rand, "UNION", "UNION ALL", "INTERSECT", "EXCEPT", "INTERSECT ALL", "EXCEPT ALL")).Replace(form)
		shown, err := w.session.rows(query)
		must(w.t, err)
		for i, text := range shown {
			shown[i] = w.read(text).Format(time.DateTime)
		}
		slices.Sort(shown)
		w.exec("TRUNCATE TABLE bag")
		w.exec("INSERT INTO bag " + query)
		from := " /* " + query + " */ FROM bag"
		w.want("SELECT CAST(got AS DATETIME)"+from+" ORDER BY 1", shown...)
		if strings.Contains(form, "INTERVAL") {
			continue
		}
		if strings.Contains(form, "$list") {
			w.want("SELECT count(*)"+from+" WHERE got IN (SELECT at FROM src)", fmt.Sprint(len(w.rows)))
			continue
		}
		sources := slices.Concat(w.each(func(id int) any { return x.in(id).Unix() }), w.each(func(id int) any { return y.in(id).Unix() }))
		w.want("SELECT got" + from + " WHERE second_timestamp(got) NOT IN (" + strings.Join(sources, ", ") + ")")
	}
}

// read is the time that a text of a result stands for.
func (w *clockWorld) read(text string) time.Time {
	text = strings.Replace(text, "T", " ", 1)
	if at, err := time.Parse(time.DateTime+"Z07:00", text); err == nil {
		return at.In(w.zone)
	}
	clock, err := time.Parse(time.DateTime, text)
	must(w.t, err)
	return w.showing(clock)
}

func (w *clockWorld) loads() {
	x, body := w.extreme(w.moment(2, unixLeaves...), unixLeaves...), ""
	for id, at := range w.rows {
		body += fmt.Sprintf("%d\t%d\t%s\n", id, at.Unix(), w.spelled(at))
	}
	w.backend.streamLoad("dst", body, "timezone", w.zone.String(), "columns", "id, n, text, got = "+x.sql)
	w.stored("a load of "+x.sql, x)
}

func (w *clockWorld) frames() {
	back, ahead := w.IntN(3), w.IntN(3)
	frame, order := fmt.Sprintf("RANGE BETWEEN INTERVAL %d DAY PRECEDING AND INTERVAL %d DAY FOLLOWING", back, ahead), "ASC"
	if w.IntN(2) == 0 {
		back, ahead, order = ahead, back, "DESC"
	}
	date := func(at time.Time) time.Time { return wall(at).Truncate(24 * time.Hour) }
	w.want(fmt.Sprintf("SELECT count(*) OVER (ORDER BY at %s %s), count(*) OVER (ORDER BY date_trunc(z, 'day') %[1]s %[2]s) FROM src ORDER BY id", order, frame),
		w.each(func(id int) any {
			at, times, days := w.rows[id], 0, 0
			for _, other := range w.rows {
				if !other.Before(w.addDays(at, -back)) && !other.After(w.addDays(at, ahead)) {
					times++
				}
				if !date(other).Before(date(at).AddDate(0, 0, -back)) && !date(other).After(date(at).AddDate(0, 0, ahead)) {
					days++
				}
			}
			return fmt.Sprint(times, ",", days)
		})...)
}

func (w *clockWorld) steps() {
	from, minutes := w.change.Add(-time.Duration(w.IntN(300))*time.Minute), 20*(1+w.IntN(4))
	var want []string
	for at := from; at.Before(from.Add(8 * time.Hour)); at = at.Add(time.Duration(minutes) * time.Minute) {
		want = append(want, fmt.Sprint(at.Unix(), ",", at.Format(time.DateTime)))
	}
	start := fmt.Sprintf(scantest.Pick(w.Rand, "'%s'", "CAST('%s' AS TIMESTAMPTZ)"), w.spelled(from))
	w.want(fmt.Sprintf("SELECT second_timestamp(h), h FROM (SELECT array_range(%s, %[1]s + INTERVAL 8 HOUR, INTERVAL %d MINUTE) AS r) a LATERAL VIEW explode(r) x AS h ORDER BY h", start, minutes), want...)
}

// overwrites marks the rows that a session in some zone selects. The others must stay, unless the statement is refused.
func (w *clockWorld) overwrites() {
	w.exec("CREATE TABLE days (at DATETIME NOT NULL WITH LOCAL TIME ZONE, id INT, mark INT) AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY RANDOM BUCKETS 1")
	w.exec("INSERT INTO days SELECT at, id, 0 FROM src")
	marks := make([]int, len(w.rows))
	for mark := 1; mark <= 2; mark++ {
		_, offset := w.change.Add(-time.Second).Zone()
		zone := scantest.Pick(w.Rand, w.zone, time.UTC, time.FixedZone(time.Unix(0, 0).In(time.FixedZone("", offset)).Format("-07:00"), offset))
		w.exec("SET time_zone = '" + zone.String() + "'")
		day := scantest.Pick(w.Rand, w.rows...)
		first := w.partitionOf(day)
		where, selected := "date(at) = '"+day.In(zone).Format(time.DateOnly)+"'", func(at time.Time) bool { return at.In(zone).YearDay() == day.In(zone).YearDay() }
		whole := w.IntN(2) == 0
		if whole {
			next := w.showing(wall(first).Truncate(24*time.Hour).AddDate(0, 0, 1))
			where = fmt.Sprintf("at >= '%s' AND at < from_unixtime(%d)", w.spelled(first), next.Unix())
			selected = func(at time.Time) bool { return w.partitionOf(at).Equal(first) }
		}
		sql := fmt.Sprintf("INSERT OVERWRITE TABLE days PARTITION (*) SELECT at, id, %d FROM days WHERE %s", mark, where)
		err := w.try(sql)
		if err != nil && (zone == w.zone || !strings.Contains(err.Error(), "periods of "+w.zone.String())) {
			w.t.Fatalf("in %s, %s: %v", zone, sql, err)
		}
		for id, at := range w.rows {
			if err == nil && selected(at) {
				marks[id] = mark
			}
		}
		if slices.ContainsFunc(w.rows, func(at time.Time) bool { return !w.partitionOf(at).Equal(w.dayOf(at)) }) && !whole {
			return // the clocks went back into another day, which its partition does not have whole in any zone
		}
		w.want(fmt.Sprintf("SELECT /* in %s, %s */ mark FROM days ORDER BY id", zone, sql), w.each(func(id int) any { return marks[id] })...)
	}
}

// partitionOf is the start of the last day that has begun at an instant.
func (w *clockWorld) partitionOf(at time.Time) time.Time {
	if next := w.showing(wall(at).Truncate(24*time.Hour).AddDate(0, 0, 1)); !at.Before(next) {
		return next
	}
	return w.dayOf(at)
}
