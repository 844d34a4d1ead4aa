package scantest

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// Pick returns one of its arguments.
func Pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// Expand makes the choices in a pattern. {a|b} is a choice, and may contain others.
func Expand(r *rand.Rand, pattern string) string {
	for {
		open := strings.LastIndexByte(pattern, '{')
		if open < 0 {
			return pattern
		}
		choices, rest, _ := strings.Cut(pattern[open+1:], "}")
		pattern = pattern[:open] + Pick(r, strings.Split(choices, "|")...) + rest
	}
}

// Query is a statement, and what ties leave open in its answer.
type Query struct {
	sql string
	// fixed is how many of the first columns no tie can change.
	fixed int
	// limited says that its LIMIT may take any of the rows that agree in those columns.
	limited bool
	// sorted says that the order of its rows counts.
	sorted bool
	// winners lists, after the first fixed columns, the values that a tie allows in the next column.
	winners string
	// reference is what the plain scan answers in place of sql, where the engine's optimizer has changed
	// answers: both sessions would share its fault. Such a query runs several times, since one fault was a race.
	reference string
}

// shapes are the statements that have a shortcut, and others that only look like them. Table.Query explains the words with $.
var shapes = []Query{
	{sql: "SELECT count(*){||, count($a)|, max($t)} FROM $T $w"},
	{sql: "SELECT $a, $x FROM $T $w $l", limited: true},
	{sql: "SELECT $f, count(*) FROM $T $w GROUP BY 1 ORDER BY 1 $o $l"},
	{sql: "SELECT {$a, $x|$x|$t, $a, $b|$*} FROM $T WHERE $p {|AND $q}"},
	{sql: "SELECT $f, count(*), max($a), count($x) FROM $T WHERE $p GROUP BY 1"},
	{sql: "SELECT {$g|$g|$a}, $f, count(*), {avg|sum|min|max|count}($n) FROM $T $w GROUP BY 1, 2"},
	{sql: "SELECT {count(*)|count(1), count(*) + 1|count($x)|count(*), sum(1)|count(NULL)|count(DISTINCT 1)} FROM $S $w"},
	{sql: "SELECT {min($a)|max($a)|min($t), max($t)|max($a), min($b), count(*)|max($f)|max($a), count($a)} FROM $S $w"},
	{sql: "SELECT $g, {max($t)|min($t)|min($a), max($b)|count(*)|max($t), count(*)} FROM $S $w GROUP BY {1|1|$g, $a|ROLLUP($g)} {|||HAVING count(*) > 2}"},
	{sql: "SELECT $k, {count(*)|count(*)|sum(1), count(DISTINCT $k)} FROM $T {|$w|$w} GROUP BY {1|1|ROLLUP($k)} {||HAVING count(*) > 2}"},
	{sql: "SELECT {DISTINCT {$g|$g|$a|$g, $a|$f}|count(DISTINCT $g){|, count(*)}} FROM $S $w"},
	{sql: "SELECT $f AS o, {max($a)|count(*)|sum($n)} FROM $S $w GROUP BY o {||||HAVING count(*) > 2} ORDER BY o $o $l"},
	{sql: "SELECT {DISTINCT $f|DISTINCT $a|$t, count(*) OVER ()|$t, $a|$a, $t} FROM $S $w ORDER BY 1 $o $l", fixed: 1, limited: true},
	{sql: "SELECT $t, $a FROM $S $w ORDER BY 1 $o, 2 {ASC|DESC} $l"},
	{sql: "SELECT {$t|$t|$f|$a}, {$x|$b, $x|$*} FROM $S $w ORDER BY 1 $o $l", fixed: 1, limited: true},
	{sql: "SELECT $f, $g, count(*) FROM $T $w GROUP BY 1, 2 ORDER BY 1 $o $l", fixed: 1, limited: true},
	{sql: "SELECT {$a, $x|$*|1|DISTINCT $g} FROM $S $w $l", limited: true},
	{
		sql: "SELECT $g, $m_by($a, $t){||, $m($t)|, min($b)|, count(*)|, max_by($t, $t)} FROM $T $w GROUP BY 1", fixed: 1,
		winners: "SELECT $g, $a FROM $V WHERE $a IS NOT NULL AND $t IS NOT NULL QUALIFY $t = $m($t) OVER (PARTITION BY $g)",
	},
	{
		sql:     "SELECT $m_by($a, $t){|, $m($t)} FROM $T $w",
		winners: "SELECT $a FROM $V WHERE $a IS NOT NULL AND $t IS NOT NULL QUALIFY $t = $m($t) OVER ()",
	},
	{
		sql: "{SELECT $g, $t, $x FROM $T $w QUALIFY $R = 1|SELECT g, o, x FROM (SELECT $g g, $t o, $x x, $R r FROM $T $w) s WHERE r {=|<=} 1}", fixed: 2,
		winners: "SELECT $g, $t, $x FROM $T $w ORDER BY 1", // so that choosing matches both
	},
	{sql: "{SELECT $t FROM $T $w UNION {ALL|ALL|} SELECT $t FROM $T WHERE $q|SELECT * FROM (SELECT $f o, count(*) k FROM $T $w GROUP BY 1) s {||WHERE k > 2}} ORDER BY 1 $o $l"},
	{sql: "SELECT $g, {min($f), max($f)|max($n * {2|-2|1e0}), min($n {+|-|/} 3)|count($n + 1), sum(1)} FROM $S $w GROUP BY {$g|$g, $a}"},
	{sql: "SELECT {min($f), max($f)|max($f)|max({5 -|-1 *|7 /} $n)|sum(1), count($f)} FROM $S $w"},
	{sql: "SELECT $g, $t, $a FROM $S $w QUALIFY row_number() OVER (PARTITION BY $g ORDER BY $t $o, $a {ASC|DESC}) = 1 ORDER BY 1"},
	{sql: "SELECT $f, $a FROM $S $w QUALIFY row_number() OVER ({|PARTITION BY $g} ORDER BY $f $o, $a {ASC|DESC}) = 1 ORDER BY 1, 2"},
	{sql: "SELECT * FROM (SELECT o, x FROM (SELECT $f AS o, $x AS x, 1 AS one FROM $S $w ORDER BY 1 $o {|LIMIT 1048575}) a {|WHERE one = 1}) b $l", fixed: 1, limited: true},
	{sql: "SELECT {o|one, o|o IS NULL}, sum(one), max(a) FROM (SELECT $f o, $a a, 1 one, $p p FROM $S $w) s {|WHERE p|WHERE NOT p} GROUP BY {one, o|o, one, p|ROLLUP(o, one)}"},
	{sql: "SELECT * FROM (SELECT $t, count(*) FROM $S $w GROUP BY $t, $g HAVING {$t IS NOT NULL|$g = $g|$t > $g} {|AND count(*) < 3} ORDER BY 1 $o, 2) s $l"},
	{sql: "SELECT $t, k FROM $T LEFT JOIN (SELECT $g AS o, count(*) AS k FROM $T WHERE $q GROUP BY 1) r ON o = $g $w ORDER BY 1 $o, 2 $l"},
	{sql: "WITH c AS (SELECT {*|DISTINCT $*} FROM $S $w) SELECT * FROM (SELECT count(*) FROM c WHERE $p) x, (SELECT count(*), $m($t) FROM c {WHERE $q|WHERE $q|}) y"},
	{sql: "SELECT {count(*)|max($t)|$t} FROM $T LATERAL VIEW explode_numbers($n % 3) e AS e $w ORDER BY 1 $o $l"},
	{sql: "SELECT count(*), min($a) FROM $T WHERE $t {= (SELECT $m($t) FROM $T $w)|IN (SELECT $t FROM $T $w ORDER BY 1 $o $l)}"},
	{sql: "SELECT count(*), min($a) FROM $T WHERE {$t|$f} {=|<|>=} {(SELECT $m($t) FROM $T $w)|(SELECT $t FROM $T WHERE $q ORDER BY 1 $o LIMIT 1)}"},
	{sql: "SELECT count(*), count(o), max($a) FROM (SELECT $f AS o FROM $T $w ORDER BY 1 $o $l) l {||LEFT|RIGHT|FULL} JOIN $T ON o {=|=|<|>=} $f {|WHERE $p}"},
	{sql: "WITH c AS (SELECT * FROM $T $w) SELECT (SELECT max($t) FROM c), (SELECT count(*) FROM c {|WHERE $q}), (SELECT $t FROM c ORDER BY 1 $o LIMIT 1)"},
	{sql: "SELECT count(*), count(o), max($t) FROM (SELECT DISTINCT $g AS o FROM $T WHERE $q) l {|LEFT|RIGHT|FULL} JOIN $T ON o = $g {$w|AND $p}"},
	{
		sql:       "SELECT count(*), min(o) FROM (SELECT $g o, count(*) k FROM $T $w GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3) s JOIN (SELECT DISTINCT $g p FROM $T WHERE $q) d ON o = p",
		reference: "SELECT count(*), min(o) FROM (SELECT $g o, row_number() OVER (ORDER BY count(*) DESC, $g) r FROM $T $w GROUP BY 1) s JOIN (SELECT DISTINCT $g p FROM $T WHERE $q) d ON o = p WHERE r <= 3",
	},
	{
		sql:       "SELECT $t, $g FROM $S WHERE ($t, $g) > ($1, $2) ORDER BY 1, 2 $l",
		reference: "SELECT $t, $g FROM $S WHERE if($t = $1, $g > $2, $t > $1) ORDER BY 1, 2 $l",
	},
	{
		sql:       "WITH c AS (SELECT * FROM $T $w) SELECT (SELECT count(*) FROM c WHERE ($q) IS TRUE), (SELECT count(*) FROM c WHERE ($q) IS NOT TRUE)",
		reference: "SELECT count(if($q, 1, NULL)), count(if($q, NULL, 1)) FROM $T $w",
	},
	{
		sql:       "SELECT count(if(EXISTS (SELECT 1 FROM (SELECT $g g, min($a) a FROM $T $w GROUP BY 1) m WHERE m.g = s.g AND m.a <> s.a), 1, NULL)) FROM (SELECT $g g, $a a FROM $T) s",
		reference: "SELECT count(if(m.a <> s.a, 1, NULL)) FROM (SELECT $g g, $a a FROM $T) s JOIN (SELECT $g g, min($a) a FROM $T $w GROUP BY 1) m ON m.g = s.g",
	},
}

type column struct {
	// name may be an expression, and typ has no parameters.
	name, typ string
	// literals are values that it has.
	literals []string
}

func (c column) is(types string) bool { return slices.Contains(strings.Fields(types), c.typ) }

const (
	integers = "tinyint smallint int bigint"
	numbers  = integers + " largeint decimal float double"
	moments  = "date datetime timestamptz"
	texts    = "char varchar text string"
	ordered  = numbers + " " + moments + " " + texts + " boolean time"
)

// Table makes queries of one table.
type Table struct {
	rng  *rand.Rand
	name string
	// columns are those whose values have an order, and names are those of all.
	columns []column
	names   []string
	// paths are patterns of paths into its VARIANT columns.
	paths []string
}

// column prefers one of some types, and the first columns, by which the rows are sorted.
func (t *Table) column(types string) column {
	fit := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return !c.is(types) })
	if len(fit) == 0 {
		fit = t.columns
	}
	return Pick(t.rng, fit[:min(len(fit), Pick(t.rng, 2, len(fit), len(fit)))]...)
}

// function is an expression of c. Most are monotonic.
func (t *Table) function(c column) string {
	pattern := "@"
	switch {
	case c.is(moments):
		pattern = "{@|date_trunc(@, '{second|minute|minute|hour|day|week|month}')|date_trunc(@, 'hour')|date(@)|year(@)|hour(@)|minute_floor(@, 5)|unix_timestamp(@) DIV 300 * 300|date_format(@, '%Y-%m-%d %H')|CAST(@ AS {DATETIME|TIMESTAMPTZ})}"
	case c.is(numbers):
		pattern = "{@|@|floor(@ / 1e1)|@ * -1e0|CAST(@ AS {TINYINT|DOUBLE})|coalesce(@, 0)}"
	case c.is(texts):
		pattern = "{@|@|left(@, 3)|lower(@)}"
	}
	return strings.ReplaceAll(Expand(t.rng, pattern), "@", c.name)
}

// pathComparison compares a path, whose values may be of any type, with constants of any type.
func (t *Table) pathComparison() string {
	const (
		word     = "{'h 1'|'h 3'|'a'|'a b'|'7'|'true'|'\"a'|''|'2024-10-26T18:00:00Z'}"
		constant = "{" + word + "|" + word + "|0|1|7|2.5|300|TRUE|NULL}"
		operand  = "{@|@|@|@|CAST(@ AS {STRING|TINYINT|BIGINT|DOUBLE})|floor(@ / 2)}"
		list     = "(" + word + ", " + word + "{||, " + constant + "})"
	)
	pattern := "{@ {=|=|<>|<=>} " + word + "|" + operand + " {{=|<|>=|<>|<=>} " + constant + "|{|NOT} IN " + list + "|BETWEEN 1 AND 40|IS {|NOT} NULL|LIKE 'h%'}}"
	return strings.ReplaceAll(Expand(t.rng, pattern), "@", Expand(t.rng, Pick(t.rng, t.paths...)))
}

func (t *Table) comparison() string {
	if t.paths != nil && t.rng.IntN(4) == 0 {
		return t.pathComparison()
	}
	c := t.column(Pick(t.rng, ordered, ordered, moments, texts))
	pattern := "{@ {=|=|<|<=|>|>=|<>|<=>} #|@ {<|>=} #|@ {||NOT} {IN (#, #, #{||, NULL})|BETWEEN # AND #}|@ {= #|IS NULL|IS NOT NULL}}"
	if t.rng.IntN(4) == 0 { // a domain that is wider than the condition, or none
		switch {
		case c.is(moments):
			pattern = "{date(@)|date_trunc(@, 'hour')|@} {=|<|>=|<>} {#|date(#)|# + INTERVAL 1 MICROSECOND}"
			pattern = Pick(t.rng, pattern, "({year(@) = year(#) AND|@ >= # AND|} {month(@) = month(#)|day(@) {=|<} day(#)|hour(@) <> hour(#)})", "@ LIKE concat(left(#, {7|10|13}), '%')")
		case c.is(numbers):
			pattern = "{@|@|floor(@ / 1e0)|CAST(@ AS TINYINT)} {=|<|>=|<>} {# + 0e0|0.5|-0e0|1e30|'7'|300}"
		case c.is(texts):
			pattern = "{@ {|NOT} LIKE {'a%'|'%1'|'h 1_'|'线%5'|'Поп%'|concat(left(#, 1), '%', right(#, 1))|concat(left(#, 3), '%')}|(@ = #) IS {|NOT} {TRUE|FALSE}|@ {=|<|>} {concat(#, ' ')|left(#, 2)|5}|@ MATCH_{ANY|ALL} '{h 7|a|refused}'}"
		}
	}
	parts := strings.Split(strings.ReplaceAll(Expand(t.rng, pattern), "@", c.name), "#")
	for i := range len(parts) - 1 {
		parts[i] += Pick(t.rng, c.literals...)
	}
	return strings.Join(parts, "")
}

func (t *Table) condition() string {
	switch t.rng.IntN(10) {
	case 0:
		return "NOT (" + t.condition() + ")"
	case 1, 2, 3:
		return "(" + t.condition() + Expand(t.rng, " {AND|AND|OR} ") + t.comparison() + ")"
	}
	return t.comparison()
}

// Query makes the nth query. The shapes take turns.
func (t *Table) Query(n int) Query {
	r, q := t.rng, shapes[n%len(shapes)]
	by, where, number := t.column(Pick(r, moments, ordered)), Pick(r, "", "WHERE "+t.condition()), t.column(integers)
	if !number.is(integers) {
		number.name = "1"
	}
	key, order := t.column(Pick(r, texts, ordered)), Expand(r, "{ASC|DESC|DESC}{||| NULLS FIRST| NULLS LAST}")
	group := key.name
	tallied := t.column(texts).name
	if t.paths != nil && r.IntN(2) == 0 {
		tallied = Expand(r, Pick(r, t.paths...))
	}
	filtered := "SELECT * FROM " + t.name + " WHERE " + t.condition()
	wrapped := "(SELECT * FROM " + Pick(r, t.name, "("+filtered+") w") + Expand(r, " {|WHERE 1 = 1} {|ORDER BY 1 DESC}) s")
	words := strings.NewReplacer(
		// The table; it or a subquery with its columns; and its rows that pass $w.
		"$T", t.name,
		"$S", Pick(r, t.name, t.name, t.name, wrapped, "("+filtered+Pick(r, "", " UNION ALL SELECT * FROM "+t.name)+") s"),
		"$V", "(SELECT * FROM "+t.name+" "+where+") s",
		// A column to sort by and a function of it, one to group by, and one to add up.
		"$t", by.name, "$f", t.function(by), "$g", group, "$n", number.name,
		// A text or a path to count by.
		"$k", tallied,
		// Values of $t and $g.
		"$1", Pick(r, by.literals...), "$2", Pick(r, key.literals...),
		// Other columns. Only $x and $* may be nested.
		"$a", Pick(r, t.columns...).name, "$b", Pick(r, t.columns...).name, "$x", Pick(r, t.names...), "$*", strings.Join(t.names, ", "),
		"$w", where, "$p", t.condition(), "$q", t.condition(), "$m", Pick(r, "max", "max", "min"),
		"$R", "row_number() OVER (PARTITION BY "+group+" ORDER BY "+by.name+" "+order+")",
		"$o", order, "$l", Expand(r, "LIMIT {1|1|2|5|10|{0|70|3000}}{||| OFFSET {1|40}}"),
	)
	q.sorted = q.winners == "" && strings.Contains(q.sql, "ORDER BY")
	q.sql, q.winners = words.Replace(Expand(r, q.sql)), words.Replace(q.winners)
	q.reference = words.Replace(q.reference)
	return q
}
