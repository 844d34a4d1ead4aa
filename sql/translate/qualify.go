package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/token"
)

// Qualify writes a database in front of the tables that a valid query names without one. It
// works on tokens: the parser keeps no positions, and cannot print Doris' syntax.
func Qualify(sql, db string) string {
	r := &rewriter{toks: lex(sql)}
	prefix := string(token.AppendName(nil, db)) + "."
	nest := []*nesting{{}}
	for i, k := range r.toks {
		in, name := nest[len(nest)-1], token.Name([]byte(k.text))
		table := in.tableNext
		in.tableNext = false
		switch {
		case r.textAt(i-1) == "." && (i < 2 || strings.Trim(r.textAt(i-2), "0123456789") != ""), r.textAt(i+1) == ".":
		// Part of a qualified name, even if it looks like a keyword.
		case k.text == "(":
			nest = append(nest, &nesting{from: table, tableNext: table, body: in.with && r.toks[i-1].is("AS")})
		case k.text == ")" && len(nest) > 1:
			nest = nest[:len(nest)-1]
			if out := nest[len(nest)-1]; in.body {
				out.ctes[out.cte] = true
			}
		case in.keyword(k):
		case in.with && (r.toks[i-1].is("WITH") || r.textAt(i-1) == ","):
			in.cte = name
		case table && !k.is("DUAL") && r.textAt(i+1) != "(" && !slices.ContainsFunc(nest, func(n *nesting) bool { return n.ctes[name] }):
			r.insert(k.start, prefix)
		}
	}
	return r.apply(sql)
}

// nesting is where Qualify is within one pair of parentheses.
type nesting struct {
	// selects is false in a function call, where FROM starts no list of tables.
	selects bool
	// with and from name the present clause.
	with, from bool
	tableNext  bool
	// ctes are the complete subqueries of WITH, cte is the one being read; body says that
	// these parentheses enclose one.
	ctes map[string]bool
	cte  string
	body bool
}

// keyword reports whether the token starts a clause or announces a table, and notes it.
func (n *nesting) keyword(k tok) bool {
	switch {
	case k.is("WITH") && !n.selects:
		n.with, n.from, n.ctes = true, false, map[string]bool{}
	case k.is("SELECT"), k.is("VALUES"):
		n.selects, n.with, n.from = true, false, false
	case k.is("FROM") && n.selects, n.from && (k.text == "," || k.is("JOIN") || k.is("STRAIGHT_JOIN")):
		n.from, n.tableNext = true, true
	case listEnds[strings.ToUpper(k.text)]:
		n.from = false
	default:
		return false
	}
	return true
}

// textAt is the text of token i, empty outside of the statement.
func (r *rewriter) textAt(i int) string {
	if i < 0 || i >= len(r.toks) {
		return ""
	}
	return r.toks[i].text
}

// isCatalog reports whether token i is the first part of internal.db.table.
func (r *rewriter) isCatalog(i int) bool {
	return r.textAt(i+1) == "." && r.textAt(i+3) == "." && r.textAt(i-1) != "." && token.Name([]byte(r.textAt(i))) == "internal"
}
