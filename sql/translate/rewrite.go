package translate

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// castMark is the character set that stands for a Doris type in a CAST, which
// the grammar takes only as one of MySQL's.
const castMark = "__type_"

// rewriter makes a statement fit MySQL's grammar, which lacks some of Doris' syntax.
type rewriter struct {
	toks []tok
	// pairs leads from each parenthesis to its other half; 0 is none.
	pairs []int
	edits []edit
	casts []value.Type
}

// edit puts text in the place of the statement's bytes from start to end.
type edit struct {
	start, end int
	text       string
}

func (r *rewriter) replace(start, end int, text string) {
	r.edits = append(r.edits, edit{start, end, text})
}
func (r *rewriter) insert(at int, text string) { r.replace(at, at, text) }

// rewrite returns the statement as the grammar takes it. Searches for where something
// begins or ends stop at the next word of their kind: a statement may repeat it
// a hundred thousand times.
func (t *translator) rewrite(sql string, toks []tok) (string, error) {
	r := &rewriter{toks: toks, pairs: pairs(toks)}
	r.brackets()
	for i := 0; i < len(toks); i++ {
		switch k := toks[i]; {
		case k.is("AS") && i >= 2 && i+1 < len(toks):
			err := r.cast(i)
			if err == nil {
				i, err = r.castNested(i)
			}
			if err != nil {
				return "", err
			}
		case k.is("LATERAL"):
			r.lateral(i)
		case k.is("OVER"):
			r.over(i)
		case k.is("WINDOW"):
			r.windows(i)
		case k.is("NULLS") && i+1 < len(toks) && (toks[i+1].is("FIRST") || toks[i+1].is("LAST")):
			r.nulls(i)
		case k.is("QUALIFY"):
			r.qualify(i)
		case k.is("VALUES"):
			r.rows(i)
		case k.text == "*" && i+2 < len(toks) && toks[i+1].is("EXCEPT") && toks[i+2].text == "(":
			r.replace(toks[i+1].start, toks[i+1].end, ", "+exceptMark)
		case k.is("TABLET"):
			r.tablets(i)
		case k.is("JOIN"):
			r.join(i)
			r.joinHint(i)
		case k.is("GROUPING") && i+2 < len(toks) && toks[i+1].is("SETS") && toks[i+2].text == "(":
			r.groupingSets(i)
		case k.is("COUNT") && i+2 < len(toks) && toks[i+1].text == "(" && toks[i+2].text == ")":
			r.insert(toks[i+2].start, "*")
		case r.isCatalog(i):
			r.replace(k.start, toks[i+1].end, " ")
		case k.isName():
			r.replace(k.start, k.end, "`"+k.text+"`")
		case i > 0 && i+1 < len(toks) && toks[i+1].text == "(":
			r.call(i)
		}
	}
	r.setOperators()
	t.casts = r.casts
	return r.apply(sql), nil
}

// apply makes the edits. At one place, insertions come before what is replaced, and the
// last one first: it begins something around the others.
func (r *rewriter) apply(sql string) string {
	slices.Reverse(r.edits)
	slices.SortStableFunc(r.edits, func(a, b edit) int {
		if a.start != b.start {
			return a.start - b.start
		}
		return a.end - b.end
	})
	var sb strings.Builder
	done := 0
	for _, e := range r.edits {
		if e.start < done {
			continue // within what another edit has replaced
		}
		sb.WriteString(sql[done:e.start] + e.text)
		done = e.end
	}
	return sb.String() + sql[done:]
}

func pairs(toks []tok) []int {
	out := make([]int, len(toks))
	var open []int
	for i, k := range toks {
		switch {
		case k.text == "(":
			open = append(open, i)
		case k.text == ")" && len(open) > 0:
			o := open[len(open)-1]
			open = open[:len(open)-1]
			out[i], out[o] = o, i
		}
	}
	return out
}

// cast has the type in CAST(x AS <type>), wherever it is one that the grammar lacks,
// become CHAR CHARACTER SET __type_<n>. toks[i] is an AS.
func (r *rewriter) cast(i int) error {
	name, params, end := castType(r.toks[i+1:])
	if !dorisOnly[name] || end == 0 {
		return nil
	}
	if open := r.pairs[i+1+end]; open == 0 || !r.toks[open-1].is("CAST") {
		return nil
	}
	typ, err := value.ParseType(name, params...)
	if err != nil {
		return doriserr.New(doriserr.Analysis, "%s", err.Error())
	}
	r.markCast(i, i+end, typ)
	return nil
}

// call renames the functions of which the grammar lacks a form: date_add(d, days),
// array(x), trim(s, part) and regexp(s, pattern). toks[i] stands before a parenthesis.
func (r *rewriter) call(i int) {
	switch k := r.toks[i]; {
	case k.is("DATE_ADD"):
		r.replace(k.start, k.end, "ADDDATE")
	case k.is("DATE_FLOOR"), k.is("DATE_CEIL"):
		r.period(i)
	case k.is("ARRAY"):
		r.replace(k.start, k.end, "`array`")
	case k.is("TRIM") && r.hasComma(i+1):
		r.replace(k.start, k.end, "`trim`")
	case k.is("DATE_SUB"):
		r.replace(k.start, k.end, "SUBDATE")
	case k.is("REGEXP") && slices.ContainsFunc([]string{"SELECT", "WHERE", "WHEN", "AND", "OR", "(", ","}, r.toks[i-1].is):
		r.replace(k.start, k.end, "REGEXP_LIKE")
	}
}

// hasComma reports whether the parenthesis toks[open] holds a list.
func (r *rewriter) hasComma(open int) bool {
	depth := 0 // of the brackets of arrays, maps and structs
	for j := open + 1; j < r.pairs[open]; j++ {
		switch r.toks[j].text {
		case "(":
			j = max(j, r.pairs[j])
		case "[", "{":
			depth++
		case "]", "}":
			depth--
		case ",":
			if depth == 0 {
				return true
			}
		}
	}
	return false
}

// period has date_floor(d, INTERVAL n unit) become unit_floor(d, n), and so for date_ceil.
func (r *rewriter) period(i int) {
	end := r.pairs[i+1]
	for j := i + 2; j < end-2; j++ {
		switch k := r.toks[j]; {
		case k.text == "(":
			j = max(j, r.pairs[j])
		case k.is("INTERVAL") && r.toks[j-1].text == ",":
			unit := r.toks[end-1]
			r.replace(r.toks[i].start, r.toks[i].start+len("date"), unit.text)
			r.replace(k.start, k.end, "")
			r.replace(unit.start, unit.end, "")
			return
		}
	}
}

// over has f(x) OVER (...) become __over(f(x), count(*) OVER (...)), as the grammar takes
// OVER after some functions only. toks[i] is an OVER.
func (r *rewriter) over(i int) {
	if i == 0 || i+1 == len(r.toks) || r.toks[i-1].text != ")" || r.pairs[i-1] == 0 {
		return
	}
	name, end := r.toks[r.pairs[i-1]-1], i+1
	if r.toks[end].text == "(" {
		end = r.pairs[end]
	}
	if end == 0 || !name.isWord() {
		return
	}
	r.insert(name.start, overMark+"(")
	r.replace(r.toks[i-1].end, r.toks[i].start, ", count(*) ")
	r.insert(r.toks[end].end, ")")
}

// windows repeats WINDOW in front of each definition after the first, where the grammar
// wants it. toks[i] is a WINDOW.
func (r *rewriter) windows(i int) {
	for i += 3; i < len(r.toks) && r.toks[i].text == "(" && r.pairs[i] > 0 && !r.toks[i-2].is("WINDOW"); i += 4 {
		if i = r.pairs[i]; i+1 == len(r.toks) || r.toks[i+1].text != "," {
			return
		}
		r.insert(r.toks[i+1].end, " WINDOW ")
	}
}

// nulls has "ORDER BY x DESC NULLS FIRST" become "ORDER BY __nulls_first(x) DESC". toks[i]
// is a NULLS.
func (r *rewriter) nulls(i int) {
	last := i - 1
	if last > 0 && (r.toks[last].is("ASC") || r.toks[last].is("DESC")) {
		last--
	}
	for j := last; j > 0; j-- {
		switch k := r.toks[j]; {
		case k.text == ")":
			if j = r.pairs[j]; j == 0 {
				return
			}
		case k.text == "(", k.is("NULLS"):
			return
		case (k.text == "," || k.is("BY")) && j < last:
			r.insert(r.toks[j+1].start, nullsMark+strings.ToLower(r.toks[i+1].text)+"(")
			r.insert(r.toks[last].end, ")")
			r.replace(r.toks[i].start, r.toks[i+1].end, "")
			return
		}
	}
}

// qualify has a condition after QUALIFY become a window, as those stand at the same
// place: WINDOW __qualify AS (ORDER BY condition). toks[i] is a QUALIFY.
func (r *rewriter) qualify(i int) {
	if i+1 == len(r.toks) || slices.ContainsFunc(afterTable, r.toks[i+1].is) || !r.inFrom(i) {
		return
	}
	end := i + 1
	for ; end < len(r.toks); end++ {
		k := r.toks[end]
		if k.text == "(" && r.pairs[end] > 0 {
			end = r.pairs[end]
			continue
		}
		if op, _ := r.setOp(end); op != "" || k.text == ")" || k.text == ";" || k.is("ORDER") || k.is("LIMIT") || k.is("FROM") {
			break
		}
	}
	r.replace(r.toks[i].start, r.toks[i].end, "WINDOW "+qualifyMark+" AS (ORDER BY ")
	r.insert(r.toks[end-1].end, ")")
}

// inFrom reports whether toks[i] comes after the FROM of its SELECT.
func (r *rewriter) inFrom(i int) bool {
	for j := i - 1; j >= 0; j-- {
		switch k := r.toks[j]; {
		case k.text == ")" && r.pairs[j] > 0:
			j = r.pairs[j]
		case k.text == "(", k.is("SELECT"), k.is("QUALIFY"):
			return false
		case k.is("FROM"):
			return true
		}
	}
	return false
}

// rows has VALUES (1, 2), (3, 4) become VALUES ROW(1, 2), ROW(3, 4). toks[i] is a VALUES.
func (r *rewriter) rows(i int) {
	for i++; i < len(r.toks) && r.toks[i].text == "(" && r.pairs[i] > 0; i += 2 {
		r.insert(r.toks[i].start, " ROW")
		if i = r.pairs[i]; i+1 == len(r.toks) || r.toks[i+1].text != "," {
			return
		}
	}
}

// join has the joins that the grammar lacks, as in "a FULL JOIN b", become "a CROSS JOIN
// __full LEFT JOIN b". toks[i] is a JOIN.
func (r *rewriter) join(i int) {
	for name := range joinMarks {
		words := strings.Split(strings.ToUpper(strings.TrimPrefix(name, "__")), "_")
		start := i - len(words)
		if words[0] == "FULL" && start > 0 && r.toks[i-1].is("OUTER") {
			words = append(words, "OUTER")
			start--
		}
		if start > 0 && !slices.ContainsFunc(words, func(w string) bool { start++; return !r.toks[start-1].is(w) }) {
			r.replace(r.toks[i-len(words)].start, r.toks[i].end, "CROSS JOIN "+name+" LEFT JOIN")
			return
		}
	}
}

// joinHint drops the hint of JOIN [broadcast] and JOIN [shuffle]. toks[i] is a JOIN.
func (r *rewriter) joinHint(i int) {
	if h := r.toks[i+1:]; len(h) > 2 && h[0].text == "[" && (h[1].is("BROADCAST") || h[1].is("SHUFFLE")) && h[2].text == "]" {
		r.replace(h[0].start, h[2].end, " ")
	}
}

// tabletMark stands before the id of a tablet among the names of partitions.
const tabletMark = "__tablet_"

// tablets has "t TABLET (1, 2)" become "t PARTITION (__tablet_1, __tablet_2)", or extends
// the PARTITION before it. toks[i] is a TABLET.
func (r *rewriter) tablets(i int) {
	end := i + 1
	for sign := "("; end+2 < len(r.toks) && r.toks[end].text == sign && strings.Trim(r.toks[end+1].text, "0123456789") == ""; sign = "," {
		end += 2
	}
	if i == 0 || end == i+1 || r.toks[end].text != ")" {
		return
	}
	if open := r.pairs[i-1]; open > 0 && open < i && r.toks[open-1].is("PARTITION") {
		r.replace(r.toks[i-1].start, r.toks[i-1].end, "")
		r.replace(r.toks[i].start, r.toks[i+1].end, ",")
	} else {
		r.replace(r.toks[i].start, r.toks[i].end, "PARTITION")
	}
	for j := i + 2; j < end; j += 2 {
		r.insert(r.toks[j].start, tabletMark)
	}
}

// groupingSets has GROUPING SETS ((a, b), ()) become __grouping_sets((a, b), (NULL)).
func (r *rewriter) groupingSets(i int) {
	r.replace(r.toks[i].start, r.toks[i+1].end, setsMark)
	for j := i + 3; j < r.pairs[i+2]; j++ {
		if r.toks[j].text == "(" && r.toks[j+1].text == ")" && !r.toks[j-1].isWord() {
			r.insert(r.toks[j].end, "NULL")
		}
	}
}

// plainWords are reserved in MySQL 8 but not in Doris, or name functions that take more
// arguments in Doris.
var plainWords = map[string]bool{
	"EMPTY": true, "RANK": true, "DENSE_RANK": true, "PERCENT_RANK": true, "CUME_DIST": true, "NTILE": true, "LEAD": true, "LAG": true,
	"FIRST_VALUE": true, "LAST_VALUE": true, "NTH_VALUE": true, "ROW_NUMBER": true, "GROUPS": true, "SYSTEM": true, "FUNCTION": true,
	"GROUPING": true, "JSON_TYPE": true, "LTRIM": true, "RTRIM": true,
}

// isWord reports whether a token is a word or a name in backquotes.
func (k tok) isWord() bool { return wordByte(k.text[0]) || k.text[0] == '`' }

// isName reports whether a token is a bare word that the grammar would not take as a
// name: one with other letters than ASCII, or a plain word.
func (k tok) isName() bool {
	if !wordByte(k.text[0]) {
		return false
	}
	for j := range len(k.text) {
		if k.text[j] >= utf8.RuneSelf {
			return true
		}
	}
	return plainWords[strings.ToUpper(k.text)]
}

// dorisOnly are the type names that MySQL's CAST does not take, or takes with
// another meaning.
var dorisOnly = map[string]bool{
	"boolean": true, "bool": true, "tinyint": true, "smallint": true, "int": true, "integer": true, "bigint": true,
	"largeint": true, "string": true, "text": true, "varchar": true, "decimalv3": true, "datev2": true,
	"datetimev2": true, "jsonb": true, "decimal": true, "datetime": true, "time": true, "timev2": true, "double": true, "float": true,
}

// castType reads a type with its parameters; end is how many tokens it takes,
// 0 if they are not a type that ends the CAST.
func castType(toks []tok) (name string, params []int, end int) {
	name, end = strings.ToLower(toks[0].text), 1
	if len(toks) > 1 && toks[1].text == "(" {
		for end = 2; end < len(toks) && toks[end].text != ")"; end++ {
			if toks[end].text == "," {
				continue
			}
			n, err := strconv.Atoi(toks[end].text)
			if err != nil {
				return name, nil, 0
			}
			params = append(params, n)
		}
		end++
	}
	if end >= len(toks) || toks[end].text != ")" {
		return name, nil, 0
	}
	return name, params, end
}
