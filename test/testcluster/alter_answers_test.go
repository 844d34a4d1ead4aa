package testcluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dorisgo/be"
	"dorisgo/fe/dispatch"
	"dorisgo/internal/iceberg"
	"dorisgo/test/effort"
)

var (
	alterSeed  = flag.Uint64("alter.seed", 1, "first seed of TestSchemaChangesChangeNoAnswer")
	alterSeeds = flag.Uint64("alter.seeds", 1, "how many seeds TestSchemaChangesChangeNoAnswer tries")
)

// rung is a type, and literals that the types before it cannot hold: they lie between their
// values, or outside their range.
type rung struct{ typ, literals string }

// ladder is types of which each can be widened to the later ones.
type ladder []rung

var (
	integers = ladder{
		{"TINYINT", "-128|-1|0|1|44|127"}, {"SMALLINT", "-129|128|300"}, {"INT", "-65536|65537|2147483647"},
		{"BIGINT", "-2147483649|2147483648|4294967297"}, {"LARGEINT", "-9223372036854775809|18446744073709551617"},
	}
	// The precisions cross those at which a file takes another physical type.
	precisions = ladder{
		{"DECIMAL(4,2)", "-99.99|0|10.00|10.01|99.99"}, {"DECIMAL(9,2)", "-100|100|9999999.99"},
		{"DECIMAL(18,2)", "-10000000|42949682.96"}, {"DECIMAL(30,2)", "184467440737095526.16"},
	}
	scales = ladder{
		{"DECIMAL(3,0)", "-10|0|10|11|999"}, {"DECIMAL(9,2)", "-10.5|-0.49|10.01|10.5|999.5"},
		{"DECIMAL(12,4)", "-9.9951|0.0001|10.0049|10.005"}, {"DECIMAL(38,10)", "-0.0000000001|9.9999999999|10.00495"},
	}
	moments = ladder{
		{"DATE", "'0001-01-01'|'1969-12-31'|'2024-03-09'|'2024-03-10'|'9999-12-31'"},
		{"DATETIME", "'1969-12-31 23:59:59'|'2024-03-09 12:00:00'|'2024-03-10 00:00:01'|'9999-12-31 12:00:00'"},
		{"DATETIME(3)", "'1969-12-31 00:00:00.001'|'2024-03-09 12:00:00.5'|'2024-03-09 23:59:59.999'"},
		{"DATETIME(6)", "'2024-03-09 00:00:00.000001'|'2024-03-09 12:00:00.4999'"},
	}
	durations = ladder{
		{"TIME", "'-01:00:00'|'00:00:00'|'12:00:00'|'12:00:01'"}, {"TIME(3)", "'-00:59:59.5'|'12:00:00.5'"}, {"TIME(6)", "'12:00:00.4999'"},
	}
	lengths = ladder{
		{"CHAR(2)", "''|'a'|'a '|'ab'|'b'"}, {"CHAR(3)", "'a  '|'abc'"}, {"VARCHAR(3)", "'abd'"}, {"VARCHAR(9)", "'abcd'|'abä'"}, {"STRING", "'abcdefghijkl'"},
	}
	// valueLadders are all of the widenings in docs/tables.md, keyLadders those that rewrite no key.
	valueLadders = []ladder{integers, precisions, scales, moments, durations, lengths}
	keyLadders   = []ladder{integers, precisions, append(ladder{{"DATETIME", moments.literals(2)}}, moments[2:]...), lengths[:4]}

	// fixedTypes cannot be widened, but their columns come, go and move like others.
	fixedTypes = []rung{
		{"BOOLEAN", "0|1"}, {"FLOAT", "-1.5|0|0.25"}, {"DOUBLE", "-1.5|0|0.1"}, {"JSON", `'[1]'|'{"a":2}'`}, {"VARIANT", `'{"a":1}'|'{"a":"x"}'`},
		{"ARRAY<DATE>", `'[]'|'["2024-03-09"]'`}, {"MAP<STRING,INT>", `'{}'|'{"a":1}'`}, {"STRUCT<a:DECIMAL(9,2)>", `'{"a":10.01}'|'{"a":null}'`},
	}
)

// literals are those of the first n types.
func (l ladder) literals(n int) string {
	var all []string
	for _, r := range l[:n] {
		all = append(all, r.literals)
	}
	return strings.Join(all, "|")
}

// eras is how many schemas a table has in its life.
const eras = 3

// agingColumn is the life of a column.
type agingColumn struct {
	ladder ladder
	// name is the last one. Before the era renamed it has another.
	name    string
	renamed int
	// rungs are its types in each era.
	rungs [eras]int
	// added is its first era, and initial its value in the rows from before.
	added   int
	initial string
	// nullable is the first era in which it takes NULL.
	nullable    int
	aggregation string
}

func (c *agingColumn) nameIn(era int) string {
	if era < c.renamed {
		return "old_" + c.name
	}
	return c.name
}

// definition is the column's in an era, without a default.
func (c *agingColumn) definition(era int) string {
	null := "NOT NULL"
	if era >= c.nullable {
		null = "NULL"
	}
	return strings.Join([]string{c.nameIn(era), c.ladder[c.rungs[era]].typ, c.aggregation, null}, " ")
}

// agingModel is a kind of table.
type agingModel struct {
	name, keys, properties string
	sequence               bool
}

var agingModels = []agingModel{
	{name: "duplicate", keys: "DUPLICATE"},
	{name: "unique", keys: "UNIQUE"},
	{name: "row store", keys: "UNIQUE", properties: `, "store_row_column" = "true", "function_column.sequence_col" = "seq"`, sequence: true},
	{name: "aggregate", keys: "AGGREGATE"},
}

// aging is table d.t, whose schema changes, and d.w, which has the last schema from the start. Both
// get the same statements. Their key is (k, id).
type aging struct {
	*scans
	*rand.Rand
	agingModel
	key *agingColumn
	// values are the other columns but for id, in the order of w.
	values []*agingColumn
	// keyOf gives each id one k, so that later rows replace earlier ones.
	keyOf map[int]string
	era   int
}

func oneOf[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// newColumn draws the types of a column. Unless the ladder has only one, the last is not the first.
func (a *aging) newColumn(name string, l ladder) *agingColumn {
	c := &agingColumn{ladder: l, name: name, renamed: a.IntN(eras), nullable: a.IntN(eras + 1)}
	for len(l) > 1 && c.rungs[0] == c.rungs[eras-1] {
		c.rungs = [eras]int{a.IntN(len(l) - 1), a.IntN(len(l)), a.IntN(len(l))}
		slices.Sort(c.rungs[:])
	}
	return c
}

func (a *aging) create() {
	a.key = a.newColumn("k", oneOf(a.Rand, keyLadders))
	for i, l := range append(slices.Clone(valueLadders), oneOf(a.Rand, valueLadders), ladder{oneOf(a.Rand, fixedTypes)}) {
		c := a.newColumn(fmt.Sprint("v", i), l)
		switch {
		case a.keys != "AGGREGATE":
		case len(l) == 1:
			c.aggregation = "REPLACE"
		default:
			c.aggregation = oneOf(a.Rand, []string{"MIN", "MAX", "REPLACE", "REPLACE_IF_NOT_NULL"})
		}
		if c.aggregation == "REPLACE_IF_NOT_NULL" || len(l) == 1 {
			c.nullable = 0
		}
		if i >= len(valueLadders) {
			c.added = 1 + a.IntN(eras-1)
			c.initial = a.defaultValue(c, c.added)
		}
		a.values = append(a.values, c)
	}
	if a.sequence {
		c := a.newColumn("seq", oneOf(a.Rand, []ladder{integers, keyLadders[2]}))
		c.renamed = 0
		a.values = append(a.values, c)
	}
	hashed := "id"
	if a.key.ladder[0] == lengths[0] { // another type of a hashed number or date rewrites the table
		hashed = "%[4]s"
	}
	for table, era := range map[string]int{"t": 0, "w": eras - 1} {
		columns := []string{a.key.definition(era), "id BIGINT NOT NULL"}
		for _, c := range a.values {
			if c.added <= era {
				columns = append(columns, c.definition(era))
			} else { // its namesake, which is dropped in the statement that adds it
				columns = append(columns, c.nameIn(c.added)+" INT "+c.aggregation+" DEFAULT '7'")
			}
		}
		a.sql.exec(fmt.Sprintf(`CREATE TABLE %s (%s) %s KEY(%s, id) DISTRIBUTED BY HASH(`+hashed+`) BUCKETS 2 PROPERTIES ("replication_num" = "1"%[5]s)`,
			table, strings.Join(columns, ", "), a.keys, a.key.nameIn(era), a.properties))
	}
}

// literal draws a value that one of the first n types of a column holds.
func (a *aging) literal(c *agingColumn, n int) string {
	return oneOf(a.Rand, strings.Split(c.ladder.literals(n), "|"))
}

func (a *aging) value(c *agingColumn, era int) string {
	if era >= c.nullable && a.IntN(6) == 0 {
		return "NULL"
	}
	return a.literal(c, c.rungs[era]+1)
}

func (a *aging) defaultValue(c *agingColumn, era int) string {
	if strings.Contains(c.ladder[0].typ, "<") {
		return "NULL" // nested types take next to no other
	}
	return a.value(c, era)
}

// constant is mostly one that the column's first type could not hold.
func (a *aging) constant(c *agingColumn) string {
	if a.IntN(4) == 0 {
		return a.literal(c, len(c.ladder))
	}
	return oneOf(a.Rand, strings.Split(c.ladder[c.rungs[0]+1:c.rungs[eras-1]+1].literals(c.rungs[eras-1]-c.rungs[0]), "|"))
}

func (a *aging) alter(clauses ...string) {
	a.t.Log(strings.Join(clauses, ", "))
	a.sql.exec("ALTER TABLE t " + strings.Join(clauses, ", "))
	if t := a.table(a.t, "d", "t"); t.Rewrite != nil || t.Rewritten != 0 {
		a.t.Fatal("the change rewrites the table")
	}
}

// age begins the next era.
func (a *aging) age() {
	a.era++
	var renames, changes []string
	for _, c := range append([]*agingColumn{a.key}, a.values...) {
		place := ""
		if c != a.key && a.IntN(2) == 0 {
			place = " AFTER id"
		}
		switch definition := c.definition(a.era); {
		case c.added > a.era:
			continue
		case c.added == a.era:
			changes = append(changes, "DROP COLUMN "+c.nameIn(a.era), "ADD COLUMN "+definition+" DEFAULT "+c.initial+place)
			continue
		case c == a.key:
			changes = append(changes, "MODIFY COLUMN "+strings.Replace(definition, "  ", " KEY ", 1))
		default:
			changes = append(changes, "MODIFY COLUMN "+definition+" DEFAULT "+a.defaultValue(c, a.era)+place)
		}
		if c.renamed == a.era {
			renames = append(renames, "RENAME COLUMN "+c.nameIn(0)+" "+c.name)
		}
	}
	a.alter(append(renames, changes...)...)
}

// insert writes n rows. Many become files, and a few stay inline.
func (a *aging) insert(n int) {
	rows := map[string][]string{}
	for _, id := range a.Perm(150)[:n] {
		if a.keyOf[id] == "" {
			a.keyOf[id] = a.value(a.key, a.era)
		}
		t := fmt.Sprint(a.keyOf[id], ",", id)
		w := t
		for _, c := range a.values {
			v := c.initial
			if c.added <= a.era {
				v = a.value(c, a.era)
				t += "," + v
			}
			w += "," + v
		}
		rows["t"], rows["w"] = append(rows["t"], t), append(rows["w"], w)
	}
	for table, era := range map[string]int{"t": a.era, "w": eras - 1} {
		names := a.key.nameIn(era) + ",id"
		for _, c := range a.values {
			if c.added <= era {
				names += "," + c.nameIn(era)
			}
		}
		a.sql.exec(fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", table, names, strings.Join(rows[table], "),(")))
	}
}

// deletable is a column that a DELETE may test.
func (a *aging) deletable() *agingColumn {
	if a.keys == "AGGREGATE" {
		return a.key
	}
	return oneOf(a.Rand, append([]*agingColumn{a.key}, a.values[:len(valueLadders)]...))
}

var comparisons = []string{"=", "<>", "<", "<=", ">", ">="}

// live fills both tables, in each era but sometimes the last.
func (a *aging) live() {
	for range eras - 1 {
		a.insert(60)
		a.insert(3)
		c := a.deletable()
		test := fmt.Sprintf("%s %s AND id < 30", oneOf(a.Rand, comparisons), a.literal(c, c.rungs[a.era]+1))
		a.sql.exec("DELETE FROM t WHERE " + c.nameIn(a.era) + " " + test)
		a.sql.exec("DELETE FROM w WHERE " + c.name + " " + test)
		a.age()
	}
	for _, n := range []int{60, 3} {
		if a.IntN(3) > 0 {
			a.insert(n)
		}
	}
}

// agree wants the same rows, in any order, of a query in which @ is either table.
func (a *aging) agree(rows func(string) ([]string, error), query string) []string {
	a.t.Helper()
	var answers [2][]string
	for i, table := range []string{"t", "w"} {
		var err error
		if answers[i], err = rows(strings.ReplaceAll(query, "@", "d."+table)); err != nil {
			a.t.Fatalf("%s, of %s: %v", query, table, err)
		}
		slices.Sort(answers[i])
	}
	if !slices.Equal(answers[0], answers[1]) {
		a.t.Fatalf("%s has %d rows instead of %d:\n%.600s\n%.600s", query, len(answers[0]), len(answers[1]), fmt.Sprint(answers[0]), fmt.Sprint(answers[1]))
	}
	return answers[1]
}

func (a *aging) query(format string, args ...any) []string {
	a.t.Helper()
	return a.agree(a.sql.rows, fmt.Sprintf(format, args...))
}

// change runs a statement on both tables.
func (a *aging) change(format string, args ...any) {
	a.t.Helper()
	a.agree(func(statement string) ([]string, error) {
		a.sql.exec(statement)
		return a.sql.rows("SELECT row_count()")
	}, fmt.Sprintf(format, args...))
}

// condition draws a test of a column.
func (a *aging) condition(c *agingColumn) string {
	form := oneOf(a.Rand, []string{
		"%[1]s %[2]s %[3]s", "%[1]s IN (%[3]s, %[4]s)", "%[1]s NOT IN (%[3]s, %[4]s)", "%[1]s BETWEEN %[3]s AND %[4]s",
		"(%[1]s %[2]s %[3]s OR %[1]s = %[4]s)", "(%[1]s %[2]s %[3]s OR %[1]s IS NULL)", "%[1]s <=> %[3]s",
	})
	return fmt.Sprintf(form, c.name, oneOf(a.Rand, comparisons), a.constant(c), a.constant(c))
}

var icebergOperators = map[string]string{"=": "eq", "<>": "not-eq", "<": "lt", "<=": "lt-eq", ">": "gt", ">=": "gt-eq"}

// compare checks a comparison in a query, and that Iceberg's bounds exclude no file that has one of its rows.
func (a *aging) compare(c *agingColumn, files dispatch.TableFiles) {
	op, constant := oneOf(a.Rand, comparisons), a.constant(c)
	ids := a.query("SELECT id FROM @ WHERE %s %s %s", c.name, op, constant)

	text := strings.Trim(constant, "'")
	if c.ladder[0] != lengths[0] {
		text = strings.Replace(text, " ", "T", 1)
	}
	if c.ladder[c.rungs[eras-1]].typ == "LARGEINT" {
		return // to Iceberg it is a text, with another order
	}
	schema := iceberg.SchemaOf(files.Table)
	filter, err := iceberg.ParseFilter(schema, fmt.Appendf(nil, `{"type": %q, "term": %q, "value": %q}`, icebergOperators[op], c.name, text), true)
	must(a.t, err)
	files.Files = slices.DeleteFunc(slices.Clone(files.Files), func(f dispatch.File) bool {
		return !filter.MayMatch(new(iceberg.NewDataFile(schema, f.PinnedFile, func(name string) string { return name })))
	})
	found := a.pinnedValues(a.t, &files)
	for _, id := range ids {
		if n, _ := strconv.ParseInt(id, 10, 64); !slices.Contains(found, n) {
			a.t.Fatalf("Iceberg's bounds for %s %s %s exclude row %s", c.name, op, constant, id)
		}
	}
}

// all is a query of all columns.
func (a *aging) all() string {
	names := "k, id"
	for _, c := range a.values {
		names += ", " + c.name
	}
	return "SELECT " + names + " FROM @"
}

// checkReads makes one check of each widened column. Four turns in a row make all of them.
func (a *aging) checkReads(turn int) {
	files, widened := a.pinFiles(a.t, 0), append([]*agingColumn{a.key}, a.values[:len(valueLadders)+1]...)
	checks := []func(*agingColumn){
		func(c *agingColumn) { a.compare(c, *files) },
		func(c *agingColumn) { a.query("SELECT id, %s FROM @ WHERE %s", c.name, a.condition(c)) },
		// The engine makes filters of the other side of a join, and of the best rows so far.
		func(c *agingColumn) {
			a.query("SELECT a.id, b.id FROM @ a JOIN (SELECT id, %s FROM w WHERE id %% 30 = %d) b ON a.%[1]s %[3]s b.%[1]s",
				c.name, a.IntN(30), oneOf(a.Rand, []string{"=", "=", "=", "<=>", "<", ">="}))
		},
		func(c *agingColumn) {
			a.query(oneOf(a.Rand, []string{
				"SELECT %s FROM @ ORDER BY %[1]s NULLS LAST LIMIT 20", "SELECT id, %s FROM @ WHERE id > 5 ORDER BY %[1]s DESC, id LIMIT 20",
				"SELECT min(%s), max(%[1]s), count(%[1]s) FROM @", "SELECT %s, count(*) FROM @ GROUP BY 1",
			}), c.name)
		},
	}
	for i, c := range widened {
		checks[(i+turn)%len(checks)](c)
	}
	a.agree(a.root.rows, a.all())
	a.agree(a.root.rows, a.all()+" WHERE "+a.condition(oneOf(a.Rand, widened)))
	for range 3 {
		if id := a.IntN(150); a.keyOf[id] != "" {
			a.query("%s WHERE k IN (%s, %s) AND id = %d", a.all(), a.keyOf[id], a.constant(a.key), id)
		}
	}
	if a.keys == "UNIQUE" {
		a.query("%s WHERE k >= %s ORDER BY k, id LIMIT 5", a.all(), a.constant(a.key))
	}
}

func (a *aging) checkChanges() {
	if a.keys == "UNIQUE" {
		c := oneOf(a.Rand, a.values[:len(valueLadders)])
		a.change("UPDATE @ SET %s = %s WHERE %s", c.name, a.value(c, a.era), a.condition(a.deletable()))
	}
	c := a.deletable()
	a.change("DELETE FROM @ WHERE %s %s %s", c.name, oneOf(a.Rand, comparisons), a.literal(c, c.rungs[a.era]+1))
	a.query("%s", a.all())
}

// TestSchemaChangesChangeNoAnswer gives a table light schema changes of all kinds between its loads,
// and compares it with one that was created with the last schema.
func TestSchemaChangesChangeNoAnswer(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	for seed := *alterSeed; seed < *alterSeed+*alterSeeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := startScans(t, Options{Backends: 1, TuneBackend: func(c *be.Config) {
				if seed%5 != 0 { // a merge gives old rows the new types
					c.Storage.CompactMaxBytes = 1
				}
			}}, false)
			for i, model := range agingModels {
				t.Log(model.name)
				a := &aging{scans: s, Rand: rand.New(rand.NewPCG(seed, uint64(i))), agingModel: model, keyOf: map[int]string{}}
				for _, statement := range []string{"DROP DATABASE IF EXISTS d FORCE", "CREATE DATABASE d", "USE d"} {
					s.sql.exec(statement)
				}
				a.create()
				a.live()
				a.checkReads(int(seed) + i)
				a.checkChanges()
			}
		})
	}
}
