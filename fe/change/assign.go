package change

import (
	"context"
	"slices"
	"strconv"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/query/program"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
)

// Env is what a statement depends on besides its text.
type Env struct {
	// SQL is the session's; it is used only while steps are made.
	SQL *translate.Env
	// Programs computes the expressions that need an engine; it may be nil.
	Programs *program.Cache
	// Engine is called, by any goroutine, for those that Programs declines.
	Engine func() (*duck.DB, error)
	// User is in whose name the statement takes the engine's slots.
	User string
	// Warn, if set, gets the statement's warnings while steps are made.
	Warn func(text string)
	// FoundRows counts rows as affected that keep their values (CLIENT_FOUND_ROWS).
	FoundRows bool
	// FirstID is the first automatic id in the rows of an INSERT, 0 for none. Explicit ones are lower.
	FirstID int64
	// Contested fails an INSERT with ErrContested where it would add a row with an explicit id.
	Contested bool
	// AwaitIDs, if set, is autoid.Filler.Await.
	AwaitIDs func(ctx context.Context, t *meta.Table, lowest, highest int64) error
}

// target is the table of a statement. It converts values as a strict INSERT does.
type target struct {
	*table
	Env
	db, alias string
	conv      *insert.Converter
	// stamped are the columns with ON UPDATE CURRENT_TIMESTAMP that are not assigned.
	stamped []int
	// tooLong is set if the statement must not be translated.
	tooLong bool
}

type assignment struct {
	column int
	expr   syntax.Expr
}

func newTarget(env Env, db, alias string, t *meta.Table, set []syntax.Assignment) (*target, []assignment, error) {
	g := &target{table: newTable(t), Env: env, db: db, alias: alias, conv: insert.NewAssigner(t, env.SQL.Now, !env.SQL.Strict)}
	list := make([]assignment, len(set))
	for i, a := range set {
		at := t.ColumnByName(a.Column.Name)
		if at < 0 {
			return nil, nil, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'field list'", a.Column.Name)
		}
		list[i] = assignment{at, a.Value}
		if call, ok := a.Value.(*syntax.Call); ok && call.Name == "default" && len(call.Args) == 0 {
			var err error
			if list[i].expr, err = defaultOf(&t.Columns[at]); err != nil {
				return nil, nil, err
			}
		}
	}
	for i := range t.Columns {
		if t.Columns[i].OnUpdate && assigned(list, i) < 0 {
			g.stamped = append(g.stamped, i)
		}
	}
	return g, list, nil
}

func (g *target) warn(text string) {
	if g.Warn != nil {
		g.Warn(text)
	}
}

func assigned(set []assignment, column int) int {
	return slices.IndexFunc(set, func(a assignment) bool { return a.column == column })
}

// defaultOf is a column's default as an expression.
func defaultOf(c *meta.Column) (syntax.Expr, error) {
	switch d := c.Default; {
	case d == nil && !c.Nullable:
		return nil, doriserr.New(doriserr.Analysis, "Column has no default value, column=%s", c.Name)
	case d == nil:
	case d.Kind == meta.DefaultLiteral:
		return &syntax.Literal{Kind: syntax.String, Value: d.Text}, nil
	case d.Kind == meta.DefaultCurrentTimestamp:
		return now(min(d.Scale, c.Type.Scale)), nil
	case d.Kind == meta.DefaultCurrentDate:
		return &syntax.Call{Name: "curdate"}, nil
	}
	return &syntax.Literal{Kind: syntax.Null}, nil
}

func integer(n int) syntax.Expr { return &syntax.Literal{Kind: syntax.Integer, Value: strconv.Itoa(n)} }

func now(scale uint8) syntax.Expr {
	return &syntax.Call{Name: "now", Args: []syntax.Expr{integer(int(scale))}}
}

// column names a column in a query.
func (g *target) column(i int) syntax.Expr {
	return &syntax.Column{Table: g.alias, Name: g.Columns[i].Name}
}

// selectList has some columns and then the values of set, under names that ORDER BY cannot mean.
func (g *target) selectList(columns []int, set []assignment) (items []*syntax.Item) {
	for _, i := range columns {
		items = append(items, &syntax.Item{Expr: g.column(i)})
	}
	for i, a := range set {
		c := &g.Columns[a.column]
		items = append(items, &syntax.Item{Expr: a.expr, Alias: "__new" + strconv.Itoa(i), Assigns: c.Name, Instant: c.Type.IsInstant(), Target: c.Type.Kind})
	}
	return items
}

// appendAssigned appends old with other values, which value yields by their place in set.
func (g *target) appendAssigned(dst *block.Block, old row, set []assignment, value func(int) (cell, error)) (row, error) {
	for i := range g.Columns {
		n := assigned(set, i)
		if n < 0 {
			dst.Col(i).AppendFrom(old.b.Col(i), old.i)
			continue
		}
		v, err := value(n)
		if err == nil {
			err = g.conv.Assign(dst.Col(i), i, v.col, v.i)
		}
		if err != nil {
			return row{}, err
		}
	}
	if dst.EndRow(); dst.Bytes() > MaxBytes {
		return row{}, ErrTooLarge
	}
	return lastRow(dst), nil
}

// write appends what a matched row has become, unless that changes nothing. A change counts
// as weight affected rows. It returns the row of the key from now on.
func (g *target) write(dst *block.Block, old, next row, weight int) (row, Counts, error) {
	if !next.equal(old) {
		for i := range g.Columns {
			if !slices.Contains(g.stamped, i) {
				dst.Col(i).AppendFrom(next.b.Col(i), next.i)
			} else if err := g.conv.Now(dst.Col(i)); err != nil {
				return row{}, Counts{}, err
			}
		}
		if dst.EndRow(); dst.Bytes() > MaxBytes {
			return row{}, Counts{}, ErrTooLarge
		}
		if g.replaces(lastRow(dst), old) {
			return lastRow(dst), Counts{Matched: 1, Changed: 1, Affected: weight}, nil
		}
		dst.Truncate(dst.Rows() - 1)
	}
	if g.FoundRows {
		return old, Counts{Matched: 1, Affected: 1}, nil
	}
	return old, Counts{Matched: 1}, nil
}

// ErrTooLarge refuses a statement whose rows do not fit into a frontend.
var ErrTooLarge = doriserr.New(doriserr.ExceededLimit, "the rows of the statement take more than %d MB: change fewer at a time; "+
	"outside a transaction, a DELETE has no limit, nor has an UPDATE that assigns no key", MaxBytes>>20)
