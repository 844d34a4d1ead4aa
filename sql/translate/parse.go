package translate

import (
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// parser knows no state. Its version decides only about versioned comments.
var parser = sync.OnceValues(func() (*sqlparser.Parser, error) {
	return sqlparser.New(sqlparser.Options{MySQLServerVersion: "8.0.30"})
})

// parse reads one statement, which must be a SELECT or UNION.
func (t *translator) parse(sql string) (stmt sqlparser.TableStatement, err error) {
	if !utf8.ValidString(sql) {
		return nil, doriserr.New(doriserr.Parse, "the statement is not valid UTF-8")
	}
	p, err := parser()
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Internal, err, "cannot make the SQL parser")
	}
	toks := lex(sql)
	if len(toks) > maxTokens {
		return nil, doriserr.New(doriserr.Analysis, "the query has more than %d tokens: load long lists into a table and join it", maxTokens)
	}
	// The parser alone takes // for a comment: it would drop conditions, and read strings as SQL.
	if slices.ContainsFunc(toks, func(k tok) bool { return strings.HasPrefix(sql[k.start:], "//") }) {
		return nil, doriserr.New(doriserr.Parse, "syntax error near '//': use DIV to divide integers, and -- for a comment")
	}
	if deepest(toks) > maxDepth {
		return nil, tooDeep()
	}
	if sql, toks, err = t.fileCalls(sql, toks); err != nil {
		return nil, err
	}
	text, err := t.rewrite(sql, toks)
	if err != nil {
		return nil, err
	}
	t.room = baseRoom + roomPerByte*len(sql)
	parsed, err := p.Parse(text)
	if err != nil {
		if lacksAlias(toks) {
			return nil, doriserr.New(doriserr.Parse, "Every derived table must have its own alias")
		}
		if name := tableFunction(toks); name != "" {
			return nil, unsupported("table function %s()", name)
		}
		if err := lambdaOrSlice(toks); err != nil {
			return nil, err
		}
		msg := err.Error()
		if token.HasKeys([]byte(text)) { // a stray quote hid a table function
			msg, _, _ = strings.Cut(msg, " near ")
		}
		return nil, doriserr.New(doriserr.Parse, "%s", msg)
	}
	s, ok := parsed.(sqlparser.TableStatement)
	if !ok {
		return nil, unsupported("a statement of this kind as a query")
	}
	if deepTree(s) {
		return nil, tooDeep()
	}
	return s, nil
}

// lacksAlias reports whether a subquery after FROM or JOIN has no name behind it. The
// parser only says that it did not expect what follows.
func lacksAlias(toks []tok) bool {
	var derived []bool // of each open parenthesis
	for i, k := range toks {
		switch {
		case k.text == "(":
			table := i > 0 && (toks[i-1].is("FROM") || toks[i-1].is("JOIN"))
			derived = append(derived, table && i+1 < len(toks) && (toks[i+1].is("SELECT") || toks[i+1].is("WITH")))
		case k.text == ")" && len(derived) > 0:
			if derived[len(derived)-1] && (i+1 == len(toks) || slices.ContainsFunc(afterTable, toks[i+1].is)) {
				return true
			}
			derived = derived[:len(derived)-1]
		}
	}
	return false
}

// tableFunction returns the name in the first FROM name(key = …), or "". IF has that shape in
// EXTRACT(unit FROM IF(a = b, …)).
func tableFunction(toks []tok) string {
	for i := 1; i+3 < len(toks); i++ {
		if k := toks[i]; (toks[i-1].is("FROM") || toks[i-1].is("JOIN")) && k.isWord() && !k.is("IF") && toks[i+1].text == "(" && toks[i+3].text == "=" {
			return strings.ToLower(k.text)
		}
	}
	return ""
}

// afterTable is what may follow a table and is no name.
var afterTable = []string{")", ",", ";", "ON", "JOIN", "LEFT", "RIGHT", "FULL", "INNER", "CROSS", "WHERE", "GROUP", "HAVING", "QUALIFY", "ORDER", "LIMIT",
	"UNION", "INTERSECT", "EXCEPT", "MINUS"}

func tooDeep() error {
	return doriserr.New(doriserr.Analysis, "the statement nests deeper than %d levels", maxDepth)
}

// deepTree reports whether a tree is too deep for functions that walk it by
// recursion: Go ends the process when a stack outgrows its limit. A level of
// nesting is up to six nodes. Chains of AND and OR are one level, as long as they
// are: maxTokens keeps them in bounds.
func deepTree(root sqlparser.SQLNode) bool {
	type place struct {
		node  sqlparser.SQLNode
		depth int
	}
	todo := []place{{root, 0}}
	for len(todo) > 0 {
		p := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if p.depth > 6*maxDepth {
			return true
		}
		self := true
		_ = sqlparser.VisitSQLNode(p.node, func(n sqlparser.SQLNode) (bool, error) {
			if self {
				self = false
				return true, nil
			}
			depth := p.depth + 1
			if chained(p.node, n) {
				depth--
			}
			todo = append(todo, place{n, depth})
			return false, nil
		})
	}
	return false
}

// chained reports whether both are AND, or both OR.
func chained(a, b sqlparser.SQLNode) bool {
	switch a.(type) {
	case *sqlparser.AndExpr:
		_, ok := b.(*sqlparser.AndExpr)
		return ok
	case *sqlparser.OrExpr:
		_, ok := b.(*sqlparser.OrExpr)
		return ok
	}
	return false
}

// deepest is how deep parentheses, brackets and braces nest.
func deepest(toks []tok) int {
	depth, most := 0, 0
	for _, k := range toks {
		switch k.text {
		case "(", "[", "{":
			depth++
			most = max(most, depth)
		case ")", "]", "}":
			depth--
		}
	}
	return most
}
