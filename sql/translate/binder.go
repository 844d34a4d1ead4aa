package translate

import (
	"slices"
	"sync"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// binder resolves the names of one statement. It leaves operators and calls to rules, and builds the tree.
type binder struct {
	env    *Env
	budget *expr.Budget
	rules  *function.Translator
	tree   *logical.Tree
	// level is read once, so that equal expressions are translated alike while it rises.
	level func() uint32

	// depth counts the nodes around the current one, and subqueries those that are subqueries in expressions.
	depth, subqueries int
	// quantifiers are the comparisons with ANY or ALL around the present expression.
	quantifiers int
	// currentStep is the innermost query under way that is a step of WITH RECURSIVE.
	currentStep syntax.Query
	// compared is the latest side of a comparison, where a subquery may have several columns.
	compared syntax.Expr
	// bindings are the parameters of the lambdas around the current expression.
	bindings []binding
	// args are the translated arguments of the nodes under way.
	args []translated
	// nodes are the translations of expressions, for the checks of GROUP BY and UPDATE.
	// aliased are the names that turned out to be aliases.
	nodes   map[syntax.Expr]*expr.Node
	aliased map[*syntax.Column]bool
	// calls are the table functions.
	calls map[*syntax.TableFunc]*logical.FileCall
	// assigned has the target of each node whose NULL a write may store, and unchecked has each node that has got a check, by that check.
	assigned  map[syntax.Expr]string
	unchecked map[expr.ID]*expr.Node
	// attempted is assigned for the nodes whose NULL is replaced by a fallback.
	attempted map[syntax.Expr]string
	// readsSession says that a variable or a function of the session was read.
	readsSession bool
	// inCondition says that the value of the current subquery is not stored.
	inCondition bool
	quotients
	// operation is the node of a load's expression that is being translated.
	operation *operation
	// unknown words the error about an unknown column; nil for MySQL's.
	unknown func(name string) error
	// ungrouped are the columns that Env.AnyGrouped lets through. The statement is then
	// translated again, with these as anyValues.
	ungrouped, anyValues map[looseColumn]bool
	views                expansion
	// pins is nil except in the text that PinView rewrites.
	pins *pins
	// given is the table of another query, for which a materialized view is translated; nil for none.
	given *logical.Source
	// listedKeys refuses a column that only depends on the keys of GROUP BY: a materialized view stores the keys that its text lists.
	listedKeys bool
	// groupedColumns are the VARIANT columns that are keys of a GROUP BY.
	groupedColumns []*logical.Column
}

// newBinder has a budget for what becomes of root, which may be nil.
func newBinder(env *Env, root syntax.Node) *binder {
	budget := &expr.Budget{Bytes: budgetFor(root), Ended: env.Ended}
	tree := &logical.Tree{Budget: budget, NoIndexes: env.NoIndexes, Shortcuts: env.Shortcuts, Zone: env.Now.Location(), Fold: env.Fold}
	b := &binder{
		budget: budget, tree: tree, rules: &function.Translator{Budget: budget, MemberColumn: tree.Member},
		nodes: map[syntax.Expr]*expr.Node{}, aliased: map[*syntax.Column]bool{}, assigned: map[syntax.Expr]string{}, unchecked: map[expr.ID]*expr.Node{},
		attempted: map[syntax.Expr]string{},
	}
	if env.Shortcuts && env.MatchViews {
		tree.RollupOf = b.cachedRollup
	}
	b.setEnv(env)
	return b
}

func (b *binder) setEnv(env *Env) {
	b.env, b.rules.Session = env, function.Session{
		DB: env.DB, User: env.User, Version: env.Version, ConnectionID: env.ConnectionID, Now: env.Now,
		FoundRows: env.FoundRows, RowCount: env.RowCount, LastInsertID: env.LastInsertID, MaySleep: env.Client != nil,
	}
	if b.level == nil && env.FeatureLevel != nil {
		b.level = sync.OnceValue(env.FeatureLevel)
	}
	b.rules.FeatureLevel = b.level
}

const (
	// baseBudget is how many bytes of SQL even the shortest statement may become; each byte
	// of its text adds budgetPerByte.
	baseBudget    = 8 << 20
	budgetPerByte = 32
	// columnBytes is what a column of a table, or of a *, takes at each mention.
	columnBytes = 16
)

// budgetFor is the budget of a statement. Nodes that a program has built have no text, but those
// below them may.
func budgetFor(root syntax.Node) int {
	bytes := baseBudget
	syntax.Walk(root, func(n syntax.Node) bool {
		bytes += budgetPerByte * len(n.Source().Text)
		return n.Source().Text == ""
	})
	return bytes
}

// enter counts a level of nesting. Views add theirs to those that the parser has counted.
func (b *binder) enter() {
	b.depth++
	if b.depth > syntax.MaxDepth {
		panic(refusal(doriserr.Analysis, syntax.TooDeep, syntax.MaxDepth))
	}
	check(b.budget.Err())
}

func (b *binder) leave() { b.depth-- }

// groupsByDocument reports whether a column that has members as columns is a key of a GROUP BY.
// The engine would not know that they follow from the key.
func (b *binder) groupsByDocument() bool {
	return slices.ContainsFunc(b.groupedColumns, func(c *logical.Column) bool { return c.Members != nil })
}

// bailout is the panic with which the binder gives up, as the parser does. Each entry point catches it.
type bailout struct{ err error }

func check(err error) {
	if err != nil {
		panic(bailout{err})
	}
}

func must[T any](x T, err error) T {
	check(err)
	return x
}

func refusal(kind doriserr.Kind, format string, args ...any) bailout {
	return bailout{doriserr.New(kind, format, args...)}
}

func unsupported(format string, args ...any) bailout {
	return bailout{function.Unsupported(format, args...)}
}

// catch, which must be deferred, turns a bailout into an error.
func catch(err *error) {
	switch r := recover().(type) {
	case nil:
	case bailout:
		*err = r.err
	default:
		panic(r)
	}
}

// attempt returns the result of f, or the error with which it gave up.
func attempt[T any](f func() T) (_ T, err error) {
	defer catch(&err)
	return f(), nil
}
