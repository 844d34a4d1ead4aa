package change

import (
	"context"
	"slices"
	"strconv"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/point"
	"dorisgo/query/program"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Update is an UPDATE or a DELETE of a UNIQUE KEY table. It runs in one of four ways:
// ByKey; Range, whose rows go to InRange; Query, whose result goes to Found; or Bulk.
type Update struct {
	*target
	stmt *syntax.Change
	set  []assignment
	// formula is nil if the fate of a row depends on other rows.
	formula *formula
}

// NewUpdate binds a statement of Parse to its table.
func NewUpdate(env Env, t *meta.Table, stmt *syntax.Change) (*Update, error) {
	g, set, err := newTarget(env, stmt.Target.DB, stmt.Target.Alias, t, stmt.Set)
	if err != nil {
		return nil, err
	}
	for i, a := range set {
		if assigned(set, a.column) != i {
			return nil, doriserr.New(doriserr.Analysis, "Column '%s' specified twice", t.Columns[a.column].Name)
		}
	}
	g.tooLong = stmt.TooLong
	u := &Update{target: g, stmt: stmt, set: set}
	if !OneTable(stmt) || stmt.OrderBy != nil || stmt.Target.Partitions != nil || syntax.Contains[*syntax.Subquery](stmt, nil) {
		return u, nil
	}
	var cond *point.Condition
	if stmt.Where != nil {
		cond = point.Where(point.From{DB: g.db, Alias: g.alias, Table: t}, stmt.Where, env.SQL.Now.Location())
	}
	if limit, ok := stmt.Limit.(*syntax.Literal); ok {
		if most, _ := strconv.Atoi(limit.Value); cond == nil || cond.Keys == nil || cond.Keys.Rows() > most {
			return u, nil
		}
	}
	u.formula, err = g.newFormula(t, set, stmt.Where, cond)
	return u, err
}

// OneTable reports whether a statement has neither WITH nor a join.
func OneTable(stmt *syntax.Change) bool { return stmt.With == nil && !Joins(stmt) }

// Joins reports whether a statement has other tables in its FROM or USING.
func Joins(stmt *syntax.Change) bool {
	return len(stmt.From) > 1 || stmt.From[0] != syntax.Table(stmt.Target)
}

// NamesKeys reports whether the statement names the keys of all rows that it can match.
func (u *Update) NamesKeys() bool {
	f := u.formula
	return f != nil && f.cond != nil && f.cond.Keys != nil
}

// ByKey is the statement's step if NamesKeys, else nil.
func (u *Update) ByKey() *Step {
	if !u.NamesKeys() {
		return nil
	}
	return u.step(u.newKeys().addAll(u.formula.cond.Keys))
}

// Range returns the read of a short range of keys that has all rows which the statement can match, or nil.
// InRange takes its rows.
func (u *Update) Range() *point.Read {
	f, columns := u.formula, u.Stored()
	if f == nil || f.cond == nil || f.cond.Keys != nil || !f.cond.Bounded() || slices.ContainsFunc(columns, func(c value.Column) bool { return !c.Key && !c.RowStore }) {
		return nil
	}
	return &point.Read{Table: u.Table, Columns: columns, Selection: f.cond.Selection, Most: program.MaxRows, MostBytes: rangeBytes}
}

// rangeBytes bounds the rows of Range.
const rangeBytes = 2 << 20

// InRange is Found for the rows of Range. After an error the statement can still run by Query.
func (u *Update) InRange(ctx context.Context, rows *block.Block) (*Step, error) {
	saw := make([]row, rows.Rows())
	for i := range saw {
		saw[i] = row{rows, i}
	}
	next, err := u.formula.apply(ctx, saw)
	if err != nil {
		return nil, err
	}
	keys := u.newKeys()
	for i, r := range next {
		if r.exists() {
			saw[keys.add(saw[i], u.keyCols)] = saw[i]
		}
	}
	s := u.step(keys)
	s.first = u.newOutcome(saw[:len(keys.ids)])
	return s, u.finish(s.first, slices.DeleteFunc(next, func(r row) bool { return !r.exists() }), u.stmt.Delete)
}

func (u *Update) step(keys *keySet) *Step {
	s := &Step{table: u.table, conv: u.conv, keys: keys}
	// A transaction keeps the step, which must not keep the statement's tree alive.
	if f, deletes := u.formula, u.stmt.Delete; f != nil {
		s.size = f.size
		s.compute = func(ctx context.Context, o *outcome) error {
			next, err := f.apply(ctx, o.saw)
			if err != nil {
				return err
			}
			return f.finish(o, next, deletes)
		}
	}
	return s
}

// finish writes what the matched rows become, or deletes them.
func (g *target) finish(o *outcome, next []row, deletes bool) (err error) {
	for i, r := range next {
		switch {
		case !r.exists():
		case deletes:
			g.appendDelete(o.wrote, o.saw[i])
			o.counts[i] = Counts{Matched: 1, Changed: 1, Affected: 1}
		default:
			if _, o.counts[i], err = g.write(o.wrote, o.saw[i], r, 1); err != nil {
				return err
			}
		}
	}
	return nil
}

// Query selects the matching rows and their new values, up to limit of them unless the
// statement has a LIMIT or limit is 0.
func (u *Update) Query(limit int) *syntax.Select {
	q := u.query(u.selectList(block.ColumnNumbers(len(u.Columns)), u.set))
	if limit > 0 && q.Limit == nil {
		q.Limit = integer(limit)
	}
	return q
}

func (u *Update) query(items []*syntax.Item) *syntax.Select {
	q := &syntax.Select{Clauses: u.stmt.Clauses, Items: items, From: u.stmt.From, Where: u.stmt.Where}
	if Joins(u.stmt) { // an outer join makes up rows
		q.Where = allOf(q.Where, &syntax.Unary{Op: syntax.IsNotNull, X: u.column(u.sign)})
	}
	return q
}

// allOf joins conditions by AND, leaving out those that are nil. One must remain.
func allOf(conds ...syntax.Expr) syntax.Expr {
	if conds = slices.DeleteFunc(conds, func(e syntax.Expr) bool { return e == nil }); len(conds) == 1 {
		return conds[0]
	}
	return &syntax.Logic{Op: syntax.And, Args: conds}
}

// Found makes a step of the result of Query. A row that a join finds several times changes once.
// from must show the same state of the table as the result.
func (u *Update) Found(ctx context.Context, result *block.Block, from Reader) (*Step, error) {
	old, err := u.leading(result, block.ColumnNumbers(len(u.Columns)))
	if err != nil {
		return nil, err
	}
	var saw, next []row
	keys, dst := u.newKeys(), block.New(u.types)
	for i := range old.Rows() {
		r := row{old, i}
		if keys.add(r, u.keyCols) < len(saw) {
			continue
		}
		n, err := u.appendAssigned(dst, r, u.set, cellsFrom(row{result, i}, len(u.Columns)))
		if err != nil {
			return nil, err
		}
		saw, next = append(saw, r), append(next, n)
	}
	if !slices.EqualFunc(saw, next, u.sameKey) {
		return u.move(ctx, from, keys, saw, next)
	}
	s := u.step(keys)
	s.first = u.newOutcome(saw)
	return s, u.finish(s.first, next, u.stmt.Delete)
}

// Bulk is the statement as INSERT INTO table (columns) query, for more rows than a frontend can hold.
func (u *Update) Bulk() (columns []string, query *syntax.Select, err error) {
	var same []syntax.Expr
	set := slices.Clone(u.set)
	for _, a := range u.set {
		if u.Columns[a.column].Key {
			return nil, nil, errKeyChanged
		}
		same = append(same, &syntax.Binary{Op: syntax.NullSafeEqual, Left: u.column(a.column), Right: a.expr})
	}
	var kept []int
	for i, c := range u.Columns {
		switch {
		case assigned(u.set, i) >= 0:
		case u.stmt.Delete && i == u.sign:
			set = append(set, assignment{i, integer(1)})
		case u.stmt.Delete && !c.Key && i != u.sequence && (c.Nullable || c.Default != nil):
		case !u.stmt.Delete && slices.Contains(u.stamped, i):
			set = append(set, assignment{i, &syntax.Call{Name: "if", Args: []syntax.Expr{allOf(same...), u.column(i), now(c.Type.Scale)}}})
		default:
			kept, columns = append(kept, i), append(columns, c.Name)
		}
	}
	for _, a := range set {
		columns = append(columns, u.Columns[a.column].Name)
	}
	return columns, u.query(u.selectList(kept, set)), nil
}
