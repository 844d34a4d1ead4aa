package translate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/sql/inverted"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

var searchFuncs = map[string]function{
	"tokenize": {1, 2, func(t *translator, a []expr) (_ expr, err error) {
		analyzer := fulltext.Default
		if len(a) > 1 && !a[1].null {
			if a[1].lit == nil || !a[1].lit.string {
				return expr{}, unsupported("tokenize with properties that are not a string literal")
			}
			if analyzer, err = inverted.ParseProperties(a[1].lit.text); err != nil {
				return expr{}, doriserr.New(doriserr.Unsupported, "tokenize: %v", err)
			}
			if doubt := inverted.Doubt(a[1].lit.text); doubt != "" {
				t.warn("tokenize: " + doubt)
			}
		} else if len(a) > 1 {
			a[0] = nullExpr
		}
		typ, err := nest(value.Array, value.Member{Type: stringType})
		return expr{sql: "text_words(" + t.text(a[0]) + ", " + quote(analyzer.String()) + ")", typ: typ}, err
	}},
}

// search translates a MATCH operator.
func (t *translator) search(e *syntax.Binary, sc *scope) (expr, error) {
	l, r, err := t.pair(e.Left, e.Right, sc)
	if err != nil {
		return expr{}, err
	}
	name, searched := "text_match", t.text(l)
	switch c := l.class(); {
	case l.isVariant():
		name, searched = "variant_match", l.sql
	case l.typ.Kind == value.Array && (expr{typ: l.typ.Members()[0].Type}).class() == text:
		name = "array_match"
	case c.numeric(), c == boolean, c == date, c == clock, c == nested:
		return expr{}, doriserr.New(doriserr.Analysis, "%s searches a text or an ARRAY of texts, and %s has type %s", e.Op, nodeName(e.Left), l.typ)
	}
	w := t.wordingOf(l.sql, sc)
	if w.err != nil {
		return expr{}, w.err
	}
	mode, calls := fulltext.Mode(e.Op), ""
	for _, a := range w.analyzers {
		q, err := t.searchQuery(e, r, a)
		if err != nil {
			return expr{}, err
		}
		analyzer := a.For(mode).String()
		if t.env.Changes && q == nil {
			analyzer += fulltext.Lossless
		}
		sql := name + "(" + searched + ", " + t.text(r) + ", " + quote(string(mode)) + ", " + quote(analyzer) + ")"
		switch {
		case len(w.analyzers) > 1:
			calls += " WHEN " + quote(a.String()) + " THEN " + sql
		case q == nil:
			return expr{sql: sql, typ: boolType}, nil
		default:
			return t.shaped(sql, shape{search: &sought{left: l.sql, analyzer: a, query: q}}), nil
		}
	}
	return expr{sql: "(CASE " + w.sql + calls + " END)", typ: boolType}, nil
}

// searchQuery reads the right side of a MATCH, and tells of what the analyzer drops. It is nil
// unless that is a string: then only the strings that it is made of can be judged beforehand.
func (t *translator) searchQuery(e *syntax.Binary, r expr, a fulltext.Analyzer) (*fulltext.Query, error) {
	mode := fulltext.Mode(e.Op)
	if r.lit == nil || !r.lit.string {
		syntax.Walk(e.Right, func(n syntax.Node) bool {
			if l, ok := n.(*syntax.Literal); ok && l.Kind == syntax.String && !t.env.Changes {
				if q, err := fulltext.NewQuery(a, mode, l.Value); err == nil && q.Loss() != "" {
					t.warn("'" + nodeName(e) + "' may not search for all that it says: " + q.Loss())
				}
			}
			return true
		})
		return nil, nil
	}
	q, err := fulltext.NewQuery(a, mode, r.lit.text)
	if err != nil {
		return nil, doriserr.New(doriserr.Analysis, "%v", err)
	}
	var loss string
	switch {
	case q.Empty():
		loss = "' matches no row: the query has no word for parser " + string(a.Parser) + ", see tokenize()"
	case q.Loss() != "":
		loss = "' does not search for all that it says: " + q.Loss()
	default:
		return q, nil
	}
	if t.env.Changes {
		t.views.sound = true
		return nil, doriserr.New(doriserr.Analysis, "no row is changed, since '%s%s", nodeName(e), loss)
	}
	t.warn("'" + nodeName(e) + loss)
	return q, nil
}

// columnOf finds a column by its text.
func (s *scope) columnOf(text string) *sourceColumn {
	for _, src := range s.sources {
		if i := slices.IndexFunc(src.cols, func(c *sourceColumn) bool { return c.text() == text }); i >= 0 {
			return src.cols[i]
		}
	}
	return nil
}

// sought is what a condition says about the words of texts: that left matches a query, that it equals
// one of some literals, or that all or any of some operands hold. nil says nothing.
type sought struct {
	left     string
	analyzer fulltext.Analyzer
	query    *fulltext.Query
	equals   []*literal

	any      bool
	operands []*sought
}

// searchOf is what is sought where a condition is true.
func (t *translator) searchOf(sql string) *sought {
	s := t.shapes[sql]
	switch {
	case t.env.NoIndexes:
		return nil
	case s.search != nil:
		return s.search
	case s.among != nil:
		return &sought{left: s.among.left, equals: s.among.lits}
	}
	out := &sought{any: s.or != nil}
	for _, operand := range slices.Concat(s.and, s.or) {
		if o := t.searchOf(operand); o != nil {
			out.operands = append(out.operands, o)
		} else if out.any {
			return nil
		}
	}
	if out.operands == nil {
		return nil
	}
	return out
}

func (s *sought) replace(r *strings.Replacer) *sought {
	if s == nil {
		return nil
	}
	out := *s
	out.left, out.operands = r.Replace(s.left), nil
	for _, o := range s.operands {
		out.operands = append(out.operands, o.replace(r))
	}
	return &out
}

// words is what the table's filters leave to ask of the word filters of its files.
func (r *tableRef) words() *fulltext.Condition {
	if !slices.ContainsFunc(r.filters, func(f filter) bool { return f.search != nil }) {
		return nil
	}
	fields := map[string][]fulltext.Field{} // by the text of their column
	for _, f := range inverted.Fields(r.Table) {
		name := r.column(r.Table.ColumnByID(f.Column))
		fields[name] = append(fields[name], f)
	}
	var conds []*fulltext.Condition
	for i := 0; i < len(r.filters) && len(fields) > 0; i++ {
		conds = append(conds, r.filters[i].search.condition(fields))
	}
	return fulltext.AllOf(conds...)
}

func (s *sought) condition(fields map[string][]fulltext.Field) *fulltext.Condition {
	if s == nil {
		return nil
	}
	var conds []*fulltext.Condition
	for _, o := range s.operands {
		conds = append(conds, o.condition(fields))
	}
	for _, f := range fields[s.left] {
		if s.query == nil {
			conds = append(conds, equalsCondition(f, s.equals))
		} else if f.Analyzer == s.analyzer {
			conds = append(conds, s.query.Condition(f.Column))
		}
	}
	if s.any {
		return fulltext.AnyOf(conds...)
	}
	return fulltext.AllOf(conds...)
}

// equalsCondition says that a text has all words of one of some literals.
func equalsCondition(f fulltext.Field, lits []*literal) *fulltext.Condition {
	if len(lits) > MaxLookups {
		return nil
	}
	conds := make([]*fulltext.Condition, len(lits))
	for i, l := range lits {
		if q, err := fulltext.NewQuery(f.Analyzer, fulltext.All, l.text); err == nil && l.string && !l.hex {
			conds[i] = q.Condition(f.Column)
		}
	}
	return fulltext.AnyOf(conds...)
}
