package translate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// ofMaterialized is the Env of a materialized view's text, which means the same in every session.
func (env *Env) ofMaterialized(db string, v *meta.Table) *Env {
	zone := must(value.ParseZone(v.View.Materialized.Zone))
	return &Env{Catalog: baseCatalog{base: v.Base}, DB: db, Now: time.Time{}.In(zone), Hides: env.Hides, Changed: env.Changed, FeatureLevel: env.FeatureLevel, Ended: env.Ended, ofStoredView: v.View.Query != ""}
}

// viewQuery translates the query of a view that is read by its name.
func (b *binder) viewQuery(db string, v *meta.Table) *logical.Query {
	if v.Base == nil {
		return b.queryIn(b.env.ofView(db), v.View.Query)
	}
	if v.History() != nil {
		return b.withHistory(db, v)
	}
	return b.queryIn(b.env.ofMaterialized(db, v), v.View.Query)
}

// bindAlone translates a text of a materialized view outside of any statement.
func (env *Env) bindAlone(v *meta.Table, text string) (*binder, *syntax.Select, *logical.Query) {
	s, _, err := syntax.ParseMaterialized(text)
	check(err)
	b := newBinder(env.ofMaterialized("db", v), s)
	b.listedKeys = true
	q := b.query(s, nil)
	return b, withKeysOfAll(s, q), q
}

// Materialize checks the query of a new materialized view of a table, and returns the view's definition.
// level is Env.FeatureLevel.
func Materialize(t *meta.Table, query, zone string, level func() uint32) (_ *meta.View, err error) {
	defer catch(&err)
	switch {
	case t.View != nil:
		return nil, syntax.NotMaterialized("a view in FROM", "name its table")
	case t.Keys == meta.AggregateKeys:
		return nil, syntax.NotMaterialized("an AGGREGATE KEY table", "use CREATE VIEW")
	}
	def := &meta.View{Materialized: &meta.Materialized{Zone: zone}}
	b, s, q := (&Env{FeatureLevel: level}).bindAlone(&meta.Table{View: def, Base: t}, query)
	b.checkMaterialized(s, q)
	must(b.tree.NewRollup(q))
	def.Query, def.Outputs = b.lastingText(s, q), outputNames(q)
	for _, c := range q.Sources[0].Columns {
		if c.Mentioned() {
			def.Materialized.Reads = append(def.Materialized.Reads, t.Columns[c.Index].UniqueID)
		}
	}
	return def, nil
}

// checkMaterialized refuses what does not depend on the rows alone, or cannot be computed from parts of them.
func (b *binder) checkMaterialized(s *syntax.Select, q *logical.Query) {
	const inReader = "put it into the query that reads the view"
	switch {
	case q.Volatile:
		check(syntax.NotMaterialized("a random function, such as rand() or uuid(),", inReader))
	case b.rules.Timed:
		check(syntax.NotMaterialized("the current time, as in now() or curdate(),", inReader))
	case !expr.Join(q.Keys, ", ").Has(expr.Columns):
		check(syntax.NotMaterialized("GROUP BY a constant", "group by a column"))
	case slices.ContainsFunc(s.Items, isStar):
		check(syntax.NotMaterialized("SELECT *", "name the columns"))
	}
	syntax.Walk(s, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Column:
			if n.DB != "" && n.DB != q.Sources[0].Alias {
				check(syntax.NotMaterialized("a database in the name of a column", "write "+displayName(n)))
			}
		case *syntax.Binary:
			if strings.HasPrefix(string(n.Op), "MATCH") {
				check(syntax.NotMaterialized("MATCH, whose words change with the table's indexes,", "use LIKE or REGEXP"))
			}
		case *syntax.Call:
			switch {
			case function.Is(n.Name, function.OfSession|function.NamesKeys):
				check(syntax.NotMaterialized(n.Name+"()", inReader))
			case aggregating(n) && n.Distinct && n.Name == "count":
				check(syntax.NotMaterialized("count(DISTINCT)", "keep bitmap_agg of an integer, or add the argument to GROUP BY. Either view answers count(DISTINCT) on the table"))
			case n.Name == "percentile", n.Name == "median", n.Name == "percentile_approx" && b.nodes[n.Args[1]].Literal() == nil:
				check(syntax.NotMaterialized(n.Brief(), "write percentile_approx with a plain number, such as 0.99"))
			case n.Name == "percentile_approx":
				check(b.rules.NeedLevel(aggregate.DigestLevel, "percentile_approx in a materialized view"))
			case aggregating(n) && n.Distinct:
				check(syntax.NotMaterialized(n.Name+"(DISTINCT)", "add its argument to GROUP BY, and "+inReader))
			case aggregating(n) && mergers[n.Name] == nil:
				check(syntax.NotMaterialized(n.Name+"()", "add its argument, perhaps rounded, to GROUP BY, and count the rows"))
			}
		}
		return true
	})
}

// lastingText writes a view's query so that neither a new column nor a new name of its table changes
// its meaning. It leaves out ORDER BY, which in Doris only says how the view's rows are stored.
func (b *binder) lastingText(s *syntax.Select, q *logical.Query) string {
	var items, keys []string
	for _, it := range s.Items {
		text := it.Text
		if it.Alias != "" {
			text += " AS " + backquoted(it.Alias)
		}
		items = append(items, text)
	}
	for _, key := range s.GroupBy {
		text := key.Source().Text
		if syntax.Contains(key, func(c *syntax.Column) bool { return b.aliased[c] }) {
			at := slices.IndexFunc(q.Items, func(it logical.Item) bool { return it.Node.Equal(b.nodes[key]) })
			if at < 0 {
				check(syntax.NotMaterialized("an alias within an expression of GROUP BY", "write out what it stands for"))
			}
			text = strconv.Itoa(at + 1)
		}
		keys = append(keys, text)
	}
	return groupedText(items, rowsText(s), keys)
}

func groupedText(items []string, rows string, keys []string) string {
	return "SELECT " + strings.Join(items, ", ") + " FROM " + rows + " GROUP BY " + strings.Join(keys, ", ")
}

// rowsText is the table and the WHERE of a view's query.
func rowsText(s *syntax.Select) string {
	from := s.From[0].(*syntax.TableName)
	text := backquoted(from.Name)
	if syntax.Contains(s, func(c *syntax.Column) bool { return c.Table != "" }) {
		text += " AS " + backquoted(cmp.Or(from.Alias, from.Name))
	}
	if s.Where != nil {
		text += " WHERE " + s.Where.Source().Text
	}
	return text
}

// rollupOf implements logical.Tree.RollupOf.
func (b *binder) rollupOf(v *meta.Table, src *logical.Source) (_ *logical.Rollup, err error) {
	defer catch(&err)
	env := b.env.ofMaterialized(src.DB, v)
	own := newBinder(env, nil)
	own.tree.Zone, own.rules.MemberColumn, own.given = b.tree.Zone, b.tree.Member, src
	r := must(b.tree.NewRollup(own.queryIn(env, v.View.Query)))
	if h := v.History(); h != nil {
		check(r.AddPartials(own.queryIn(env, h.Partial)))
	}
	r.Identify(v.ID)
	return r, nil
}

// givenTable adds binder.given, so that equal expressions of its columns are equal nodes in both queries.
func (b *binder) givenTable(alias string, sc *scope) *expr.Node {
	for _, c := range b.given.Columns {
		// All mentions must share their paths, so that equal aggregates become one partial.
		if c.Type.Kind == value.Variant && c.Members == nil {
			c.Members = map[string]*logical.Column{}
		}
	}
	src := b.mention(b.given.Columns, alias)
	src.Ident = b.given.Ident
	return must(src.Ident, sc.Add(src))
}

// Summarizer returns the query that makes the summaries of a materialized view.
func Summarizer(v *meta.Table) (*logical.Summarizer, error) {
	b := newBinder(new(Env), nil)
	src, _ := b.tree.Scan(&logical.TableRef{Table: v.Base})
	if err := new(logical.Query).Add(src); err != nil {
		return nil, err
	}
	r, err := b.rollupOf(v, src)
	if err != nil {
		return nil, err
	}
	return r.Summarizer(b.tree.Tables[0]), nil
}
