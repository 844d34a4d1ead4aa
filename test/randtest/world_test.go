package randtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"dorisgo/value"
)

type dice struct{ *rand.Rand }

func newDice(seed, stream uint64) dice { return dice{rand.New(rand.NewPCG(seed, stream))} }

func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

func pick[T any](d dice, of ...T) T { return of[d.IntN(len(of))] }

const null = "NULL"

// common are the values of most rows and literals: few, so that they meet.
var common = map[kind][]string{
	integer: {"0", "1", "2", "3", "5", "-1"},
	wide:    {"0", "1", "2", "5", "-1", "9007199254740992", "9007199254740993"},
	decimal: {"0.00", "1.00", "1.50", "5.00", "-0.01", "2.25"},
	double:  {"0", "1", "1.5", "-2.25", "5", "1024.75"},
	text:    {"", "a", "A", "a ", "ab", "5", "05", "5.0", "é", "线a5", "Попа"},
	date:    {"2023-12-31", "2024-01-01", "2024-02-29", "2024-12-31", "1969-12-31"},
	moment:  {"2023-12-31 23:59:59", "2024-01-01 00:00:00", "2024-02-29 12:00:00", "2024-12-31 00:00:00", "1969-12-31 23:59:59"},
	boolean: {"0", "1"},
}

// columnType is a type in the three systems, with the values at its limits.
type columnType struct {
	ours        value.Type
	duck, maria string
	limits      []string
}

var (
	tinyType  = columnType{value.Type{Kind: value.TinyInt}, "TINYINT", "TINYINT", []string{"-128", "127"}}
	smallType = columnType{value.Type{Kind: value.SmallInt}, "SMALLINT", "SMALLINT", []string{"-32768", "32767"}}
	intType   = columnType{value.Type{Kind: value.Int}, "INTEGER", "INT", []string{"-2147483648", "2147483647"}}
	bigLimits = []string{"-9223372036854775808", "9223372036854775807"}
	oddTexts  = []string{"it's", "%", "a_", "日本語", "longer than twelve bytes"}
)

func decimalType(precision, scale uint8) columnType {
	name := fmt.Sprintf("DECIMAL(%d,%d)", precision, scale)
	return columnType{value.Type{Kind: value.Decimal, Precision: precision, Scale: scale}, name, name, []string{"9999999.99", "-9999999.99"}}
}

// fields are the columns of every table. Most tables take a field's first type; the others
// have equal values that may hash differently. The first field is unique and never NULL.
var fields = []struct {
	name  string
	kind  kind
	types []columnType
}{
	{"id", integer, []columnType{intType}},
	{"k", integer, []columnType{intType, smallType}},
	{"n", integer, []columnType{intType, tinyType}},
	{"b", wide, []columnType{
		{value.Type{Kind: value.BigInt}, "BIGINT", "BIGINT", bigLimits},
		{value.Type{Kind: value.LargeInt}, "HUGEINT", "DECIMAL(39,0)", append([]string{"18446744073709551616"}, bigLimits...)},
	}},
	{"m", decimal, []columnType{decimalType(9, 2), decimalType(20, 2), decimalType(12, 3)}},
	{"s", text, []columnType{
		{value.Type{Kind: value.VarChar, Length: 30}, "VARCHAR", "VARCHAR(30)", oddTexts},
		{value.Type{Kind: value.VarChar, Length: 99}, "VARCHAR", "VARCHAR(99)", oddTexts},
	}},
	{"d", date, []columnType{{value.Type{Kind: value.Date}, "DATE", "DATE", []string{"1000-01-01", "9999-12-31"}}}},
	{"t", moment, []columnType{
		{value.Type{Kind: value.DateTime}, "TIMESTAMP", "DATETIME", []string{"1000-01-01 00:00:00", "9999-12-31 23:59:59"}},
		{value.Type{Kind: value.DateTime, Scale: 6}, "TIMESTAMP", "DATETIME(6)", []string{"2023-12-31 23:59:59.999999", "2024-01-01 00:00:00.5"}},
	}},
	{"o", boolean, []columnType{{value.Type{Kind: value.Boolean}, "BOOLEAN", "BOOLEAN", []string{"0"}}}},
	{"f", double, []columnType{
		{value.Type{Kind: value.Double}, "DOUBLE", "DOUBLE", []string{"-0", "4294967296.25"}},
		{value.Type{Kind: value.Float}, "DOUBLE", "DOUBLE", []string{"-0", "65536"}},
	}},
}

// layout is where a table's rows are.
type layout struct {
	// hash are the indexes of the distribution columns; none is RANDOM.
	hash []int
	// buckets has the backends of each bucket, counted from 0.
	buckets [][]int
}

type table struct {
	layout
	name  string
	types []columnType
	rows  [][]string
	// parted is the index of the partition column, 0 for none. The partitions of a stacked
	// table are colocated.
	parted  int
	stacked bool
}

type world struct {
	backends int
	// nan says that doubles may be NaN, which MariaDB cannot store.
	nan bool
	// large says that the tables have enough rows for each of the engine's joins, even when three backends share them.
	large  bool
	tables []*table
}

func newWorld(seed uint64) *world {
	d := newDice(seed, 0)
	w := &world{backends: []int{3, 3, 7, 1, 3, 3, 7, 3, 3, 3}[seed%10], nan: seed%7 == 2, large: seed%3 == 0}
	group := layout{hashColumns(d), w.place(d)}
	sizes := []int{30, 20, 12, 16, pick(d, 0, 1, 4, 8)}
	if w.large {
		copy(sizes, []int{max(2200, 1200*min(w.backends, 3)), 1500, 1100, 200})
	}
	for i, rows := range sizes {
		t := &table{name: fmt.Sprint("t", i), layout: group}
		if i >= 2 {
			// The first two are co-located; the others may differ in just one respect.
			t.layout = pick(d, group, layout{group.hash, w.place(d)}, layout{hashColumns(d), group.buckets},
				layout{group.hash, group.buckets[:len(group.buckets)-1]}, layout{nil, group.buckets}, layout{hashColumns(d), w.place(d)})
		}
		for _, f := range fields {
			t.types = append(t.types, pick(d, f.types[0], pick(d, f.types...)))
		}
		t.fill(d, rows, w.nan)
		if d := newDice(seed, uint64(100+i)); d.chance(40) {
			t.parted, t.stacked = pick(d, 1, 2, 3, 6, 7), t.hash != nil && d.chance(60)
		}
		w.tables = append(w.tables, t)
	}
	return w
}

func hashColumns(d dice) []int {
	// The last field is floating, which no table is distributed by.
	return d.Perm(len(fields) - 1)[:pick(d, 1, 1, 2)]
}

func (w *world) place(d dice) [][]int {
	buckets, replicas := make([][]int, pick(d, 2, 3, 4, 5, 8)), min(w.backends, pick(d, 1, 1, 2))
	order := d.Perm(w.backends)
	for i := range buckets {
		for r := range replicas {
			buckets[i] = append(buckets[i], order[(i+r)%w.backends])
		}
	}
	return buckets
}

func (t *table) fill(d dice, rows int, nan bool) {
	for id := range rows {
		t.rows = append(t.rows, []string{fmt.Sprint(id)})
	}
	for c := 1; c < len(fields); c++ {
		nulls := pick(d, 0, 0, 15, 15, 15, 15, 15, 15, 30, 30, 70, 70, 100)
		for i := range t.rows {
			v := pick(d, common[fields[c].kind]...)
			if d.chance(nulls) {
				v = null
			} else if d.chance(10) {
				v = pick(d, t.types[c].limits...)
			} else if nan && fields[c].kind == double && d.chance(10) {
				v = "NaN"
			}
			t.rows[i] = append(t.rows[i], v)
		}
	}
	for range rows / 8 {
		copy(pick(d, t.rows...)[1:], pick(d, t.rows...)[1:])
	}
}

func quoted(v string) string {
	if v == null {
		return v
	}
	return "'" + strings.ReplaceAll(v, "'", "''") + "'"
}

// script makes a plain table with the columns that typeOf names a type for.
func (t *table) script(typeOf func(column int) string) []string {
	var columns []string
	cells := make([][]string, len(t.rows))
	for c, f := range fields {
		if typeOf(c) == "" {
			continue
		}
		columns = append(columns, f.name+" "+typeOf(c))
		for i, r := range t.rows {
			cells[i] = append(cells[i], quoted(r[c]))
		}
	}
	out := []string{fmt.Sprintf("CREATE TABLE %s (%s)", t.name, strings.Join(columns, ", "))}
	var rows []string
	for _, r := range cells {
		rows = append(rows, "("+strings.Join(r, ",")+")")
	}
	if rows != nil {
		out = append(out, "INSERT INTO "+t.name+" VALUES "+strings.Join(rows, ","))
	}
	return out
}

// describe shows the tables and columns that a statement mentions.
func (w *world) describe(sql string) string {
	var sb strings.Builder
	for _, t := range w.tables {
		if !strings.Contains(sql, t.name+" ") {
			continue
		}
		var hash []string
		for _, c := range t.hash {
			hash = append(hash, fields[c].name)
		}
		script := t.script(func(c int) string {
			if slices.Contains(t.hash, c) || strings.Contains(sql, "."+fields[c].name) {
				return t.types[c].ours.String()
			}
			return ""
		})
		if w.large {
			script = []string{script[0], fmt.Sprintf("/* %d rows */", len(t.rows))}
		}
		fmt.Fprintf(&sb, "%s; -- by %v, buckets on %v, partitions by %d, stacked %v\n", strings.Join(script, "; "), hash, t.buckets, t.parted, t.stacked)
	}
	return sb.String()
}
