package randtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// monotonicCalls are calls of $, by the kinds of their operand and result. Some only look monotonic.
// {a|b} is a choice.
var monotonicCalls = []struct {
	from, to kind
	sql      string
}{
	{moment, moment, "{date|to_date|timestamp|last_day|to_monday}($)"},
	{moment, moment, "date_trunc($, '{year|quarter|month|week|day|hour|minute|second}')"},
	{moment, moment, "{year|quarter|month|week|day|hour|minute|second}_{floor|ceil}(${||, 5|, curdate()|, 2 + 5, '2020-01-31 10:30:00.5'})"},
	{moment, moment, "CAST($ AS {DATE|DATETIME|DATETIME(3)|TIMESTAMPTZ|TIMESTAMPTZ(6)})"},
	{moment, moment, "($ {+|-} INTERVAL {1|1|-2|11|(6 * 2)} {YEAR|QUARTER|MONTH|MONTH})"},
	{moment, moment, "{weeks|days|hours|minutes|seconds|milliseconds|microseconds}_{add|sub}($, {1|-30|1.5|0x31})"},
	{moment, moment, "convert_tz($, {'UTC'|@@time_zone}, {'+05:45'|'Europe/Berlin'|@@time_zone})"},
	{moment, moment, "timestamp(date_format($, '{%Y-%m-%d|%Y%m%d|%Y-%d-%m|%Y-%m-%d %H:%i:%s}'))"},
	{moment, text, "date_format($, '{%Y|%Y-%m|%Y%m%d|%Y-%m-%d %H:00|%Y-%m-%d %T|%d.%m.%Y}')"},
	{moment, text, "{left($|substr($, 1|substr($, 4|substr($}, {4|7|10|13})"},
	{moment, integer, "unix_timestamp($)"},
	{moment, integer, "{year|to_days|to_seconds|second_timestamp|millisecond_timestamp}($)"},
	{moment, integer, "{quarter|month|month|day|dayofyear|dayofweek|weekday|hour}($)"},
	{moment, integer, "(year($) * {100|10000|12} + {month($)|quarter($)|100 * extract(MONTH FROM $) + dayofmonth($)})"},
	{moment, integer, "{datediff|hours_diff|weeks_diff|milliseconds_diff}({$, now()|now(), $|$, '2024-03-01 01:00:00+09:00'|$, 20240301})"},
	{moment, integer, "{timestampdiff(DAY, $, now())|timestampdiff(MONTH, now(), $)|extract(YEAR FROM $)|extract(DAY FROM $)|extract(YEAR_MONTH FROM $)}"},
	{moment, integer, "{($ + 0)|CAST($ AS BIGINT)|floor($)|unix_timestamp($, '%Y-%d-%m')}"},
	{moment, moment, "{timestamp($, '10:00:00')|date(CAST($ AS BIGINT))|date_trunc('DAY', $)|add_months($, '1')|subdate($, 1)}"},
	{integer, moment, "{days_add(now(), $)|minute_floor(now(), $)|date($)}"},
	{integer, integer, "($ {+|-|*|/|DIV} {1000|300|'2'|-7|0.3|1e3|0})"},
	{integer, integer, "({1000|-7|0.3|1e18|curdate()} {+|-|*|/} $)"},
	{integer, integer, "(-$)"},
	{integer, integer, "{floor|ceil|round}(${|||, -1})"},
	{integer, integer, "CAST($ AS {INT|BIGINT|LARGEINT|DECIMAL(20, 1)|DECIMAL(38, 20)|DOUBLE|FLOAT|BOOLEAN})"},
	{integer, moment, "{from_second($)|from_millisecond($ * 1000)|timestamp(from_unixtime($))|CAST(from_unixtime($) AS DATETIME)|CAST(from_unixtime($) AS TIMESTAMPTZ)}"},
	{integer, text, "from_unixtime(${||, '%Y-%m-%d %H'})"},
}

// expand makes the choices in a pattern, which may contain others.
func (d dice) expand(pattern string) string {
	open := strings.LastIndexByte(pattern, '{')
	if open < 0 {
		return pattern
	}
	choices, rest, _ := strings.Cut(pattern[open+1:], "}")
	return d.expand(pattern[:open] + pick(d, strings.Split(choices, "|")...) + rest)
}

// clockChanges has zones, each with two instants at which its clocks were set.
var clockChanges = [][3]string{
	{"America/New_York", "2024-03-10 07:00:00", "2024-11-03 06:00:00"},
	{"Europe/Berlin", "2024-03-31 01:00:00", "2024-10-27 01:00:00"},
	{"Australia/Lord_Howe", "2024-04-06 15:00:00", "2024-10-05 15:30:00"},
	{"Pacific/Apia", "2011-12-30 10:00:00", "2012-03-31 14:00:00"},
	{"America/Havana", "2024-03-10 05:00:00", "2024-11-03 05:00:00"},
}

var prunedColumns = []struct {
	name string
	kind kind
	typ  value.Type
}{
	{"t", moment, value.Type{Kind: value.DateTime}},
	{"u", moment, value.Type{Kind: value.DateTime, Scale: 6}},
	{"z", moment, value.Type{Kind: value.DateTime, Precision: value.WithZone, Scale: 6}},
	{"d", moment, value.Type{Kind: value.Date}},
	{"n", integer, value.Type{Kind: value.BigInt}},
	{"k", integer, value.Type{Kind: value.TinyInt}},
	{"s", text, value.Type{Kind: value.VarChar, Length: 9}},
	{"o", integer, value.Type{Kind: value.Boolean}},
	{"m", integer, value.Type{Kind: value.Decimal, Precision: 20, Scale: 2}},
	{"f", integer, value.Type{Kind: value.Float}},
	{"g", integer, value.Type{Kind: value.Double}},
}

// pruner runs statements over one table, p, whose rows lie around the times at which functions jump.
type pruner struct {
	t *testing.T
	dice
	db    *duck.DB
	zone  *time.Location
	table *meta.Table
	rows  *block.Block
}

func newPruner(t *testing.T, seed uint64) *pruner {
	db, err := duck.Open(duck.Options{Threads: 1})
	must(t, err)
	t.Cleanup(func() { db.Close() })
	p := &pruner{t: t, dice: newDice(seed, 0), db: db, table: &meta.Table{Name: "p"}}
	changes := clockChanges[seed%uint64(len(clockChanges))]
	p.zone, err = value.ParseZone(changes[0])
	must(t, err)
	for i, c := range prunedColumns {
		p.table.Columns = append(p.table.Columns, meta.Column{Name: c.name, Type: c.typ, UniqueID: int32(i), Nullable: true})
	}
	p.rows = block.New(p.table.Types())
	for range 400 {
		at, err := time.Parse(time.DateTime, pick(p.dice, changes[1], changes[2],
			p.expand("2024-{01-29|01-30|01-31|02-28|02-29|03-30|03-31} 12:00:00"), p.expand("{0000-01-01|1970-01-01|2024-01-01|9999-12-31} 00:00:00")))
		must(t, err)
		p.addRow(at)
	}
	const keyColumns = 8
	p.table.DistCols = []int{p.IntN(keyColumns)}
	p.table.Partitioning = meta.Partitioning{Kind: meta.ByList, Auto: true, Columns: p.Perm(keyColumns)[:2]}
	return p
}

func (p *pruner) addRow(near time.Time) {
	by := time.Duration(p.IntN(9)-4)*pick(p.dice, 0, 30*time.Minute, 20*time.Minute, 6*time.Hour) +
		time.Duration(p.IntN(3)-1)*pick(p.dice, time.Microsecond, time.Second/2, time.Second)
	_, offset := near.In(p.zone).Zone()
	clock := near.Add(by + time.Duration(pick(p.dice, 0, offset, offset))*time.Second).Format(time.DateTime + ".000000")
	seconds := fmt.Sprint(near.Add(by).Unix())
	fraction := p.expand("{" + seconds + "|" + seconds + "|0|-1}.{0|1|5|99}")
	float := pick(p.dice, fraction, fraction, p.expand("{NaN|Infinity|-Infinity|-0}"))
	for i, cell := range []string{
		clock, clock, near.Add(by).Format(time.RFC3339Nano), clock, seconds, p.expand("{-128|-8|-7|-1|0|1|2|7|127}"), p.expand("{|a|a |A|ab|5|05|é|a%|a_b|a\\b|п|пa|р|\ud7ff|\U0010ffff|a\U0010ffffb}"), p.expand("{0|1}"), fraction, float, float,
	} {
		if p.chance(4) {
			p.rows.Col(i).AppendNull()
		} else if err := p.rows.Col(i).AppendText([]byte(cell), &block.ConvertOptions{}); err != nil {
			p.rows.Col(i).AppendNull() // beyond the calendar
		}
	}
	p.rows.EndRow()
}

// calls nests some monotonicCalls that suit a column.
func (p *pruner) calls(column int) (calls string, result kind) {
	calls, result = "$", prunedColumns[column].kind
	for depth := p.IntN(4); depth > 0 && result != text; {
		if c := pick(p.dice, monotonicCalls...); c.from == result {
			calls, result, depth = strings.ReplaceAll(p.expand(c.sql), "$", calls), c.to, depth-1
		}
	}
	return calls, result
}

// comparison compares functions of a column with the same functions of some of its values.
func (p *pruner) comparison() string {
	at := pick(p.dice, p.IntN(5), p.IntN(len(prunedColumns)))
	col := p.rows.Col(at)
	calls, result := p.calls(at)
	sql := strings.ReplaceAll(calls, "$", "a."+prunedColumns[at].name)
	sql = p.expand(pick(p.dice, sql+" {=|<|<=|>|>=} #", "# {=|<|<=|>|>=|<>|<=>} "+sql, sql+" {||NOT} {BETWEEN # AND #|IN (#, #)}", sql+" {= #|IS NULL|IS NOT NULL}"))
	for strings.Contains(sql, "#") {
		row, cell := p.IntN(col.Len()), null
		if !col.IsNull(row) {
			cell = quoted(string(value.AppendText(nil, col.Type(), col.Raw(row))))
		}
		if calls != "$" || p.chance(50) {
			cell = strings.ReplaceAll(calls, "$", "CAST("+cell+" AS "+col.Type().String()+")")
		}
		if result == integer {
			cell += p.expand("{||| + 1| - 0.5| + 0e0}")
		} else if result == moment {
			cell += p.expand("{||| + INTERVAL 1 MICROSECOND| - INTERVAL 30 MINUTE}")
		}
		sql = strings.Replace(sql, "#", cell, 1)
	}
	return sql
}

// prefixTest matches a text or a date with the start of one of its values.
func (p *pruner) prefixTest() string {
	at := pick(p.dice, p.IntN(4), 6, 6)
	col, row := p.rows.Col(at), p.IntN(p.rows.Rows())
	var start []rune
	if !col.IsNull(row) {
		start = []rune(string(value.AppendText(nil, col.Type(), col.Raw(row))))
	}
	start = start[:p.IntN(len(start)+1)]
	sql := p.expand(pick(p.dice, `$ {||NOT} LIKE concat(#, '{%|%|%%||_|%b|\\%|\\_%|\\}') {|||ESCAPE 'a'|ESCAPE ''|ESCAPE '%'}`, "$ {|NOT} LIKE #",
		"starts_with($, #)", "{left($|substr($, 1|substr($, 2}, {1|2|7}) {=|=|<>|<|LIKE} #", "date_format($, '%Y-%m-%d') LIKE concat(#, '%')"))
	return strings.NewReplacer("$", "a."+prunedColumns[at].name, "#", quoted(strings.ReplaceAll(string(start), `\`, `\\`))).Replace(sql)
}

func (p *pruner) condition() string {
	switch p.IntN(12) {
	case 2, 3:
		return p.prefixTest()
	case 4:
		return "(" + pick(p.dice, "a.o", "a.k", p.comparison()) + p.expand(") IS {|NOT} {TRUE|FALSE}")
	case 5:
		return strings.ReplaceAll(p.expand("(year($) {=|=|>=} 2024 AND {month($) {=|<>|<} {2|3|11}|quarter($) = 4}{| AND day($) {=|>} {3|10|31}}{|| AND hour($) {=|<} 2})"),
			"$", p.expand("{a.{t|u|z|z|d}|convert_tz(a.t, 'UTC', @@time_zone)}"))
	case 0:
		return "NOT (" + p.condition() + ")"
	case 1:
		return "(" + p.condition() + p.expand(" {AND|OR} ") + p.comparison() + ")"
	}
	return p.comparison()
}

// folder is a translate.Env.Fold.
func folder(t *testing.T, db *duck.DB) func(string) (*block.Block, error) {
	return func(sql string) (*block.Block, error) { return firstBlock(t, db, &duck.Query{SQL: sql}) }
}

func firstBlock(t *testing.T, db *duck.DB, q *duck.Query) (*block.Block, error) {
	rows, err := db.Query(t.Context(), q)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	return rows.Next(t.Context())
}

func (p *pruner) translate(sql string, fold bool) (*translate.Translated, error) {
	env := &translate.Env{
		Catalog: translate.Tables{"p": p.table}, DB: database, Now: time.Date(2024, 3, 31, 12, 30, 0, 0, p.zone),
		Variable: func(string, bool) (any, error) { return p.zone.String(), nil },
	}
	if fold {
		env.Fold, env.Shortcuts = folder(p.t, p.db), true
	}
	return translate.Select(sql, env)
}

// needed are the rows that pruning leaves to a scan. Each row counts as a row group and a partition of its own.
func (p *pruner) needed(ref *logical.TableRef) *block.Block {
	const count = 16
	var rows []int32
	var parts []*meta.Partition
	buckets := partition.Buckets(p.table, count, ref.Domain)
	for row := range p.rows.Rows() {
		within := true
		for i, s := range ref.Domain {
			c := p.rows.Col(i)
			within = within && (c.IsNull(row) && s.Null || !c.IsNull(row) && s.Overlaps(c.Raw(row), c.Raw(row)))
		}
		if !within || buckets != nil && !slices.Contains(buckets, p.rows.Bucket(p.table.DistCols, count, row)) {
			continue
		}
		var key []byte
		for _, i := range p.table.Partitioning.Columns {
			key = p.rows.Col(i).AppendKey(key, row)
		}
		parts = append(parts, &meta.Partition{ID: int64(row), Bounds: meta.Bounds{Values: []meta.Tuple{{Key: string(key)}}}})
	}
	for _, part := range partition.Prune(p.table, parts, ref.Domain) {
		rows = append(rows, int32(part.ID))
	}
	return p.rows.Gather(rows)
}

// count runs a SELECT count(*), and tells how many rows its first scan skipped.
func (p *pruner) count(sql string, prune bool) (count int64, skipped int, err error) {
	tr, err := p.translate(sql, prune)
	if err != nil {
		return 0, 0, err
	}
	q := &duck.Query{SQL: tr.SQL}
	if prune && tr.Tables[0].Shortcut == nil { // with a shortcut, the whole SQL must show that the domain is exact
		q.SQL = cmp.Or(tr.Whole().WithinDomain, tr.SQL)
	}
	for _, ref := range slices.Backward(tr.Tables) {
		rows := p.rows
		if prune {
			rows = p.needed(&ref)
		}
		skipped = p.rows.Rows() - rows.Rows()
		rows, err = rows.Project(p.table.Stored(), ref.Stored())
		must(p.t, err)
		q.Tables = append(q.Tables, duck.TableInput{Name: ref.Name, Columns: ref.Stored(), Blocks: []*block.Block{rows}})
	}
	b, err := firstBlock(p.t, p.db, q)
	if err != nil {
		return 0, 0, err
	}
	count = b.Col(0).Int64(0)
	if tr.Tables[0].Shortcut.GetSummary() != nil && len(tr.Tables) == 1 && int(count) != p.rows.Rows()-skipped {
		p.t.Errorf("in %s: %s\nthe domain counts as exact, but only %d of its %d rows pass", p.zone, sql, count, p.rows.Rows()-skipped)
	}
	return count, skipped, nil
}

// check compares the answers with and without folding and pruning, unless the statement fails without them.
func (p *pruner) check(sql string) (skipped int) {
	want, _, err := p.count(sql, false)
	if err != nil {
		return 0
	}
	got, skipped, err := p.count(sql, true)
	if got != want || err != nil {
		p.t.Errorf("in %s: %s\ngot %d, %v; want %d", p.zone, sql, got, err, want)
	}
	return skipped
}

func TestRandomPruning(t *testing.T) {
	t.Parallel()
	all, pruned := 0, 0
	eachSeed(t, func(t *testing.T, seed uint64) {
		p := newPruner(t, seed)
		for range 25 {
			from := pick(p.dice, "p a", "p a", "p a", "(SELECT * FROM p UNION ALL SELECT * FROM p) a",
				"p a {JOIN|LEFT JOIN|RIGHT JOIN|FULL JOIN} p b ON {a.t = b.t|a.u = b.u|a.n = b.k|a.d = b.t|a.z = b.z|a.z = b.u}")
			all++
			if p.check("SELECT count(*) FROM "+p.expand(from)+" WHERE "+p.condition()) > p.rows.Rows()/5 {
				pruned++
			}
		}
	})
	t.Logf("%d of %d statements skipped a fifth of the rows or more", pruned, all)
	if pruned < all/3 {
		t.Error("that is too few")
	}
}

// TestRandomRemainders checks the domains of conditions that pick the same part of each period.
func TestRandomRemainders(t *testing.T) {
	t.Parallel()
	eachSeed(t, func(t *testing.T, seed uint64) {
		p := newPruner(t, seed)
		p.zone = pick(p.dice, time.UTC, time.UTC, p.zone)
		for range 25 {
			remainder := "microseconds_diff($, '{2024-01-01|2024-01-30 12:00:00.5|1969-12-31 23:59:59.000001|2024-01-01 09:00:00+09:00}') % {3600000000|1800000001|86400000000|1000|0|-3600000000}"
			sql := "SELECT count(*) FROM p WHERE $ {BETWEEN '2024-01-28' AND '2024-04-01'|< '2024-02-29 12:00:00'|BETWEEN '1969-12-01' AND '1970-02-01'|> '2024-01-01'} AND {||NOT} (" +
				remainder + " {<|<|<=|=|<>|>|>=} {0|1|-1|500000|1200000000|1800000000|3600000000|0.5})"
			p.check(strings.ReplaceAll(p.expand(sql), "$", p.expand("{t|u|z|d}")))
		}
	})
	p := newPruner(t, 0)
	p.zone = time.UTC
	tr, err := p.translate("SELECT t FROM p WHERE t BETWEEN '2024-01-01' AND '2024-01-02 00:01:00' AND microseconds_diff(t, '2020-01-01') % 86400000000 < 300000000", true)
	must(t, err)
	const want = "t in {[2024-01-01 00:00:00, 2024-01-01 00:04:59], [2024-01-02 00:00:00, 2024-01-02 00:01:00]}"
	if got := tr.Tables[0].Domain.Describe(p.table.Stored()); got != want || !tr.Whole().DomainDecides {
		t.Errorf("got %s, which decides: %t", got, tr.Whole().DomainDecides)
	}
}

// TestDomains shows how narrow the domains are, in New York. Each line is a condition on p, or a statement.
func TestDomains(t *testing.T) {
	p := newPruner(t, 0)
	datadriven.RunTest(t, "testdata/domains.txt", func(t *testing.T, d *datadriven.TestData) (out string) {
		for line := range strings.SplitSeq(d.Input, "\n") {
			if !strings.Contains(line, "count(*)") {
				line = "SELECT count(*) FROM p WHERE " + line
			}
			p.check(line)
			tr, err := p.translate(line, true)
			must(t, err)
			var scans []string
			for _, ref := range tr.Tables {
				scans = append(scans, cmp.Or(ref.Domain.Describe(p.table.Stored()), "all"))
			}
			out += strings.Join(scans, "; ") + "\n"
		}
		return out
	})
}
