package testcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"dorisgo/test/scantest"
)

// scanType is a type, another that it can be widened to, its nth ordinary value, and its odd values.
type scanType struct {
	name, wider string
	nth         func(n int) string
	odd         string
}

func formatted(format string, modulus int) func(int) string {
	return func(n int) string { return fmt.Sprintf(format, n%modulus-3) }
}

// scanEpoch is some hours before Berlin's clocks were set back.
var scanEpoch = time.Date(2024, 10, 26, 18, 0, 0, 0, time.UTC)

func timed(layout string, step time.Duration) func(int) string {
	return func(n int) string { return scanEpoch.Add(time.Duration(n) * step).Format(layout) }
}

// Files keep only the beginning of a long text as a bound.
var (
	longText     = strings.Repeat("é", 140)
	oddScanTexts = "| |a|a |A|5|05|线a5|Попа|\U0010FFFF|" + longText + "a|" + longText + "b"
)

const oddFloats = "NaN|NaN|-0|0|Infinity|-Infinity|0.1"

// variantType has numbers and texts at one path, and may repeat the time of the first rows.
var variantType = scanType{"VARIANT", "", func(n int) string {
	return fmt.Sprintf([]string{`{"k":%d}`, `{"k":"h %d","at":"2024-10-26T18:00:00Z"}`}[n%5%2], n-3)
}, `{"k":{"a":"a"}}|{"k":"a b"}|{"k":true}|{"k":2.5}|{"k":"\\"a"}|{"k":"7"}|{"k":""}|{"k":null}|{"other":1}|5|{"k":"a"}`}

var scanTypes = []scanType{
	{"BOOLEAN", "", func(n int) string { return fmt.Sprint(n % 2) }, "0"},
	{"TINYINT", "{SMALLINT|BIGINT}", formatted("%d", 100), "-128|127"},
	{"SMALLINT", "{INT|LARGEINT}", formatted("%d", 1e4), "-32768|32767"},
	{"INT", "{BIGINT|LARGEINT}", formatted("%d", 1e9), "-2147483648|2147483647"},
	{"BIGINT", "LARGEINT", formatted("%d000000007", 1e6), "-9223372036854775808|9223372036854775807|9007199254740993"},
	{"LARGEINT", "", formatted("%d", 1e9), "-170141183460469231731687303715884105727|170141183460469231731687303715884105727|18446744073709551616"},
	{"DECIMAL(9,2)", "DECIMAL({12,2|14,4|30,5})", formatted("%d.25", 1e6), "-9999999.99|9999999.99|0"},
	{"DECIMAL(18,4)", "DECIMAL(38,{4|9})", formatted("%d.5", 1e6), "-99999999999999.9999|0.0001"},
	{"DECIMAL(38,10)", "", formatted("%d.1", 1e6), "-9999999999999999999999999999.9999999999|0.0000000001"},
	{"FLOAT", "", formatted("%d.1", 1e6), oddFloats},
	{"DOUBLE", "", formatted("%d", 1e6), oddFloats},
	{"DOUBLE", "", formatted("%d.37", 1e6), oddFloats},
	{"DATE", "DATETIME{|(6)}", timed(time.DateOnly, 5*time.Hour), "0001-01-01|1969-12-31|9999-12-31"},
	{"DATETIME", "DATETIME({3|6})", timed(time.DateTime, 7*time.Minute), "0001-01-01 00:00:00|1969-12-31 23:59:59|9999-12-31 23:59:59"},
	{"DATETIME(6)", "", timed(time.DateTime+".000000", 250*time.Millisecond), "1969-12-31 23:59:59.999999|2024-03-31 02:30:00"},
	{"TIMESTAMPTZ", "TIMESTAMPTZ({3|6})", timed(time.RFC3339, 7*time.Minute), "0001-01-01 00:00:00Z|2024-10-27 00:30:00Z|2024-10-27 01:30:00Z|9999-12-31 23:59:59Z"},
	{"TIME", "TIME(3)", timed(time.TimeOnly, time.Second), "-838:59:59|838:59:59|00:00:00"},
	{"CHAR(9)", "{CHAR(20)|STRING}", formatted("c%d", 1e6), "|a|a |A|é"},
	{"VARCHAR(400)", "{VARCHAR(500)|STRING}", formatted("h %d", 1e6), oddScanTexts},
	{"STRING", "", formatted("longer than twelve bytes %06d", 1e6), oddScanTexts},
	{"JSON", "", formatted(`{"k":%d}`, 1e6), "null|[]"},
	variantType,
	{"ARRAY<INT>", "", formatted("[%d]", 1e6), "[]|[null]"},
	{"MAP<STRING,INT>", "", formatted(`{"k":%d}`, 1e6), "{}"},
	{"STRUCT<k:INT>", "", formatted(`{"k":%d}`, 1e6), `{"k":null}`},
}

// scalarTypes are those without members.
var scalarTypes = scanTypes[:slices.IndexFunc(scanTypes, func(t scanType) bool { return t.name == "JSON" })]

type scanColumn struct {
	scanType
	// rest follows the type in its definition.
	column, rest string
}

func (c scanColumn) String() string { return c.column + " " + c.name + c.rest }

// scanTable makes the statements and rows of a table. Its key is time, host and id in some order, and id decides the other two.
type scanTable struct {
	rng    *rand.Rand
	model  string
	values []scanColumn
	// The hosts report in turn, every so many seconds. In Influx lines they have so many further tags.
	hosts, seconds, tags int
	// next is the first unused id, and live says how many rows have each.
	next int
	live map[int]int
	// Ids below closed never come again: with another tag, their lines would not replace their points.
	closed int
}

func newScanTable(r *rand.Rand, model string, batch int) *scanTable {
	t := &scanTable{rng: r, model: model, hosts: scantest.Pick(r, 3, 10, batch/10), tags: 1, live: map[int]int{}}
	t.seconds = 1 + scantest.Pick(r, 1, 4, 12)*3600*t.hosts/batch
	t.addValue("n", scanTypes[3])
	for _, i := range r.Perm(len(scanTypes))[:7] {
		t.addValue(fmt.Sprint("c", len(t.values)), scanTypes[i])
	}
	t.addValue("doc", variantType)
	return t
}

func (t *scanTable) addValue(name string, typ scanType) *scanColumn {
	c := scanColumn{scanType: typ, column: name}
	if t.model == "AGGREGATE" {
		c.rest = scantest.Pick(t.rng, " REPLACE", " REPLACE_IF_NOT_NULL")
		if typ.wider != "" {
			c.rest = scantest.Pick(t.rng, c.rest, " MIN", " MAX")
		}
		if name == "n" {
			c.name, c.wider, c.rest = "BIGINT", "", " SUM"
		}
	}
	t.values = append(t.values, c)
	return &t.values[len(t.values)-1]
}

func (t *scanTable) definition() string {
	key := scantest.Pick(t.rng, "time, host, id", "host, time, id", "id, time, host")
	columns := strings.NewReplacer("time", "time {DATETIME|DATETIME WITH LOCAL TIME ZONE|TIMESTAMPTZ} NOT NULL", "host", "host VARCHAR(400)", "id", "id INT NOT NULL").Replace(key)
	for _, c := range t.values {
		columns += ", " + c.String()
	}
	if t.model != "AGGREGATE" {
		columns += `{||, INDEX words (host) USING INVERTED{| PROPERTIES ("parser" = "english")}}`
	}
	partitions := "|AUTO PARTITION BY RANGE (date_trunc(time, 'day')) ()" +
		"|PARTITION BY RANGE (id{|, time}) (PARTITION a VALUES LESS THAN (30), PARTITION b VALUES LESS THAN (500), PARTITION c VALUES LESS THAN (MAXVALUE))"
	if t.hosts <= 10 {
		partitions += "|PARTITION BY LIST (host) (PARTITION a VALUES IN ('h 0', 'h 8'), PARTITION b VALUES IN (NULL, 'h 9'), PARTITION c VALUES IN ('h 1', 'h 2', 'h 3', 'h 4', 'h 6', 'h 7'))"
	}
	layout := "{" + partitions + "} DISTRIBUTED BY HASH({id|host}) BUCKETS {1|3}"
	layout += ` PROPERTIES ("split_variants" = "{true|true|false}"`
	if t.model == "DUPLICATE" {
		layout += `{||, "series_key" = "{host|c1,host|c2,c3},{time|id}"}`
	}
	layout += ")"
	return scantest.Expand(t.rng, "CREATE TABLE d.t ("+columns+") "+t.model+" KEY("+key+") "+layout)
}

// widening is the clauses of an ALTER that widens some columns.
func (t *scanTable) widening() string {
	var clauses []string
	for i := range t.values {
		c := &t.values[i]
		if t.model != seriesModel && c.wider != "" && t.rng.IntN(3) > 0 {
			c.name, c.wider = scantest.Expand(t.rng, c.wider), ""
			clauses = append(clauses, "MODIFY COLUMN "+c.String())
		}
	}
	return strings.Join(clauses, ", ")
}

// addition is the clause of an ALTER that adds a column. Influx lines just bring a new tag.
func (t *scanTable) addition() string {
	if t.model == seriesModel {
		t.tags, t.closed = t.tags+1, t.next
		return ""
	}
	c := t.addValue(fmt.Sprint("c", len(t.values)), scantest.Pick(t.rng, scalarTypes...))
	return "ADD COLUMN " + c.String() + scantest.Pick(t.rng, "", " DEFAULT '"+c.nth(t.rng.IntN(9))+"'")
}

// ids are those of a load. An old one updates its row, or in other models repeats its time.
func (t *scanTable) ids(rows int) []int {
	ids, old := make([]int, rows), scantest.Pick(t.rng, 0, 0, 20, 90)
	for i := range ids {
		if t.next > t.closed && t.rng.IntN(100) < old {
			ids[i] = t.closed + t.rng.IntN(t.next-t.closed)
		} else {
			ids[i] = t.next
			t.next++
		}
		t.live[ids[i]]++
		if t.model != "DUPLICATE" {
			t.live[ids[i]] = 1
		}
	}
	return ids
}

func (t *scanTable) timeOf(id int) time.Time {
	return scanEpoch.Add(time.Duration(id/t.hosts*t.seconds) * time.Second)
}

// cells gives a column its values for one load, false for NULL. Each pattern leads to another encoding.
func (t *scanTable) cells(typ scanType) func(id int) (string, bool) {
	r, odd := t.rng, strings.Split(typ.odd, "|")
	nulls, odds, pattern := scantest.Pick(r, 0, 0, 0, 0, 2, 40, 100), scantest.Pick(r, 0, 0, 0, 2, 30, 100), r.IntN(6)
	odd = odd[r.IntN(len(odd)):]
	odd = odd[:1+r.IntN(len(odd))]
	return func(id int) (string, bool) {
		v := typ.nth([]int{3, id, id / 50, id % t.hosts, r.IntN(7), r.IntN(50_000)}[pattern])
		if r.IntN(100) < odds {
			v = scantest.Pick(r, odd...)
		}
		return v, r.IntN(100) >= nulls
	}
}

func (t *scanTable) insert(rows int) string {
	b := []byte("INSERT INTO d.t (id, time, host")
	var cells []func(int) (string, bool)
	for _, c := range t.values {
		b, cells = append(b, ", "+c.column...), append(cells, t.cells(c.scanType))
	}
	b = append(b, ") VALUES "...)
	add := func(v string, present bool) {
		if present {
			b = append(b, ",'"+v+"'"...)
		} else {
			b = append(b, ",NULL"...)
		}
	}
	for _, id := range t.ids(rows) {
		b = fmt.Appendf(b, "(%d,'%s'", id, t.timeOf(id).Format(time.RFC3339))
		add(fmt.Sprint("h ", id%t.hosts), id%t.hosts != 5)
		for _, cell := range cells {
			add(cell(id))
		}
		b = append(b, "),"...)
	}
	return string(b[:len(b)-1])
}

var scanFields = []scanType{
	{name: "n", nth: formatted("%di", 1e6), odd: "-2147483649i|4294967297i"},
	{name: "f", nth: formatted("%d.37", 1e6), odd: "-0|0|1e300|0.30000000000000004"},
	{name: "u", nth: func(n int) string { return fmt.Sprint(n, "u") }, odd: "18446744073709551615u"},
	{name: "s", nth: formatted(`"h %d"`, 1e6), odd: `""|"a"`},
}

// lines have their tags in any order. Some hosts lack a tag, and some have a long one.
func (t *scanTable) lines(rows int) string {
	var cells []func(int) (string, bool)
	for _, f := range scanFields {
		cells = append(cells, t.cells(f))
	}
	var b []byte
	for _, id := range t.ids(rows) {
		host := id % t.hosts
		b = append(b, 't')
		for _, tag := range t.rng.Perm(1 + t.tags) {
			switch {
			case tag == 0:
				b = fmt.Appendf(b, `,host=h\ %d`, host)
			case host == 7:
				b = fmt.Appendf(b, ",tag%d=%s%d", tag, longText, id%3)
			case host != tag:
				b = fmt.Appendf(b, ",tag%d=a%d", tag, host%(tag+2))
			}
		}
		b = fmt.Appendf(b, " id=%di", id)
		for i, cell := range cells {
			v, present := cell(id)
			if present || id == 0 {
				b = fmt.Appendf(b, ",%s=%s", scanFields[i].name, v)
			}
		}
		b = fmt.Appendf(b, " %d\n", t.timeOf(id).Unix())
	}
	return string(b)
}
