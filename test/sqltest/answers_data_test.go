package sqltest

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const arrow = " → "

// linesOf are the lines of a file in answers, without comments and empty ones.
func linesOf(t *testing.T, name string) []string {
	text, err := os.ReadFile("answers/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(l string) bool { return l == "" || strings.HasPrefix(l+" ", "# ") || strings.HasPrefix(l, "#\t") })
}

// argument is a constant of arguments.txt.
type argument struct {
	sql string
	// mariadb is what MariaDB is given in its place.
	mariadb string
	// usual is the first of its kind, whose type a column of NULL has.
	usual *argument
	// column is its name in the table of all arguments.
	column string
}

// call is a line of calls.txt with arguments: as constants, as columns, and as MariaDB is asked.
type call struct {
	constants, columns, mariadb string
	arguments                   []*argument
}

// form is a line of calls.txt.
type form struct {
	text  string
	calls []call
	// doris says that MariaDB has no answers.
	doris bool
}

// difference is a line of differences.txt with an answer.
type difference struct {
	line         string
	call, answer *regexp.Regexp
	// argument takes the place of call.
	argument *argument
	used     bool
}

// suite is the files in answers.
type suite struct {
	arguments   []*argument
	forms       []form
	differences []*difference
	reasons     []string
}

func readSuite(t *testing.T) *suite {
	s, kinds := &suite{}, map[string][]*argument{}
	for _, line := range linesOf(t, "arguments.txt") {
		kind, list, _ := strings.Cut(line, ": ")
		for sql := range strings.SplitSeq(list, " | ") {
			a := &argument{sql: sql, mariadb: sql, column: "c" + strconv.Itoa(len(s.arguments))}
			kinds[kind], s.arguments = append(kinds[kind], a), append(s.arguments, a)
			a.usual = kinds[kind][0]
		}
	}
	glob := func(text string) *regexp.Regexp {
		return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), "…", ".*") + "$")
	}
	find := func(kind, sql string) *argument {
		i := slices.IndexFunc(kinds[kind], func(a *argument) bool { return a.sql == sql })
		if i < 0 {
			t.Fatalf("differences.txt: no %s is %s", kind, sql)
		}
		return kinds[kind][i]
	}
	for _, line := range linesOf(t, "differences.txt") {
		if reason, ok := strings.CutPrefix(line, "> "); ok {
			s.reasons = append(s.reasons, reason)
		} else if call, answer, ok := strings.Cut(line, arrow); ok {
			d := &difference{line: line, call: glob(call), answer: glob(answer)}
			if kind, sql, _ := strings.Cut(call, ": "); kinds[kind] != nil {
				d.argument = find(kind, sql)
			}
			s.differences = append(s.differences, d)
		} else {
			names, rest, _ := strings.Cut(line, ": ")
			sql, other, _ := strings.Cut(rest, " means ")
			for kind := range strings.FieldsSeq(names) {
				find(kind, sql).mariadb = other
			}
		}
	}
	for _, line := range linesOf(t, "calls.txt") {
		s.forms = append(s.forms, newForm(t, line, kinds))
	}
	return s
}

var (
	parameter = regexp.MustCompile(`[$#][a-z]+`)
	position  = regexp.MustCompile(`\$[1-9]`)
)

func newForm(t *testing.T, line string, kinds map[string][]*argument) form {
	text, mariadb, _ := strings.Cut(line, "  =  ")
	text, all := strings.CutPrefix(text, "all ")
	f := form{text: text, doris: mariadb == "doris"}
	lists := [][]*argument{nil}
	for _, p := range parameter.FindAllString(text, -1) {
		choices := kinds[p[1:]]
		if choices == nil {
			t.Fatalf("calls.txt: %s: no arguments for %s", line, p)
		}
		var longer [][]*argument
		for i, list := range lists {
			for j, a := range choices {
				if all || i == 0 || j == 0 {
					longer = append(longer, append(slices.Clone(list), a))
				}
			}
		}
		lists = longer
	}
	for _, list := range lists {
		fill := func(with func(a *argument, constant bool) string) string {
			i := -1
			return parameter.ReplaceAllStringFunc(text, func(p string) string { i++; return with(list[i], p[0] == '#') })
		}
		c := call{
			arguments: list,
			constants: fill(func(a *argument, _ bool) string { return a.sql }),
			mariadb:   fill(func(a *argument, _ bool) string { return a.mariadb }),
			columns: fill(func(a *argument, constant bool) string {
				if constant {
					return a.sql
				}
				return a.column
			}),
		}
		if mariadb != "" {
			c.mariadb = position.ReplaceAllStringFunc(mariadb, func(p string) string { return "(" + list[p[1]-'1'].mariadb + ")" })
		}
		f.calls = append(f.calls, c)
	}
	return f
}

// excused reports whether a call may have an answer that is not the expected one.
func (s *suite) excused(c call, constants bool, answer string) bool {
	i := slices.IndexFunc(s.differences, func(d *difference) bool {
		return (d.call.MatchString(c.constants) || constants && slices.Contains(c.arguments, d.argument)) && d.answer.MatchString(answer)
	})
	if i >= 0 {
		s.differences[i].used = true
	}
	return i >= 0
}
