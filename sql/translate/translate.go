package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Catalog finds tables and views. Names are as the client wrote them.
type Catalog interface {
	// Table returns nil if the database does not have the table; database says
	// whether there is such a database at all.
	Table(db, name string) (t *meta.Table, database bool)
}

// Env is what a statement depends on besides its text.
type Env struct {
	Catalog Catalog
	// ViewCatalog finds what views read, which the user need not be allowed to; nil for Catalog.
	ViewCatalog Catalog
	// Files completes a call of a table function; nil allows none.
	Files func(*FileCall) error
	// Changed reports whether the session's open transaction has written to a table; nil for no.
	Changed func(*meta.Table) bool
	// DB is the session's database, empty for none.
	DB string
	// User is the answer of user(), for example "root@%".
	User         string
	ConnectionID uint64
	// FoundRows is how many rows the session's previous SELECT returned.
	FoundRows int64
	// RowCount is how many its previous statement affected.
	RowCount int64
	// LastInsertID is the first id of the session's last statement that generated any.
	LastInsertID int64
	// Client is nil unless the rows go to the client. INTO OUTFILE overrides it.
	Client *Client
	// Version is the answer of version().
	Version string
	// Now is the time of the statement, in the session's time zone: the zone of
	// from_unixtime and of date literals with a zone as well.
	Now time.Time
	// Variable is the value of @@name: nil, bool, int64, float64 or string. Its
	// error is the client's.
	Variable func(name string, global bool) (any, error)
	// UserVariable is the value of @name, nil if it was never set.
	UserVariable func(name string) any
	// AnyGrouped lets a SELECT with GROUP BY show other columns than the groups: any of
	// their values (sql_mode without ONLY_FULL_GROUP_BY).
	AnyGrouped bool
	// Changes says that the statement updates or deletes the rows that it finds. A search that is
	// not the one that was written is then refused.
	Changes bool
	// ShowHidden makes * include hidden columns.
	ShowHidden bool
	// NoIndexes makes scans read all row groups, whatever their word filters say.
	NoIndexes bool
	// RecursionDepth is how many iterations of WITH RECURSIVE may give rows; 0 for DefaultRecursionDepth.
	RecursionDepth int64
	// TopLevel says that the query is a statement of its own. It may then have a locking clause
	// and INTO OUTFILE, which are left to the caller (Translated.Locks and Outfile).
	TopLevel bool
	// Params allows parameters (?) whose values are not known yet. The translation
	// then serves for its columns alone.
	Params bool
	// FeatureLevel is the cluster's; nil if only this build runs the translation. Below the level that
	// plan.Added gives a function of the engine, a backend may lack it.
	FeatureLevel func() uint32
	// Ended is the Err of the statement's context, with which the translation stops; nil for none.
	Ended func() error
}

// Translated is a statement for DuckDB.
type Translated struct {
	// SQL refers to its relations by TableRef.Name.
	SQL string
	// Tables are the relations, in the order of the text. A table that is
	// mentioned twice is here twice.
	Tables []TableRef
	// Columns are the columns of the result.
	Columns []Column
	// NoTable says that no table is mentioned. Constant is then the result, or
	// nil if only DuckDB can tell it: any backend may run SQL.
	NoTable  bool
	Constant *block.Block
	// Sleep is how long the caller must wait before it runs the statement.
	Sleep time.Duration
	// Locks says that it ends with FOR UPDATE or the like. Outfile is nil without INTO OUTFILE.
	Locks   bool
	Outfile *syntax.Outfile
	// Warnings tell of literals that may mean something else to their writer.
	Warnings []string

	// t and query are what Cut takes apart.
	t     *translator
	query *query
	whole *Fragment
}

// TableRef is one mention of a table.
type TableRef struct {
	// Name is what SQL calls the relation.
	Name string
	// DB is the database, as the client or the session named it.
	DB    string
	Table *meta.Table
	// Files is set if the rows are those of a table function.
	Files *FileCall
	// Uncommitted is set if the rows are those that the open transaction has written to the
	// table: of a UNIQUE KEY table one for each key, deletes included.
	Uncommitted bool
	// Columns are the indexes in Table.Columns that SQL uses, ascending; at
	// least one, so that the relation has rows.
	Columns []int
	// Paths are further columns of the relation, which follow these: parts of VARIANT columns.
	Paths []value.Column
	// Partitions are the names in PARTITION (...), nil for all.
	Partitions []string
	// Tablets are the ids in TABLET (...), nil for all.
	Tablets []int64
	// Pushed is " WHERE …" for SELECT * FROM Name, or nothing: of the table's rows SQL
	// needs no others.
	Pushed string
	// First is ORDER BY and LIMIT to put behind Pushed, or nothing.
	First string
	// Among maps a column's index to the only values, as text, that it has in rows that SQL needs.
	Among map[int][]string
	// Limits are what the partition columns lie within in those rows, by index.
	Limits map[int][]partition.Limit
	// Words is what those rows have in their indexed texts, nil if nothing is known.
	Words *fulltext.Condition
	// Keeps is a guess at the share of the rows that Pushed leaves.
	Keeps float64
	// Matches say which rows of other tables its rows need to have an effect.
	Matches []Match
}

// Quoted is what SQL calls a column of the relation, by its index in Table.Columns.
func (r *TableRef) Quoted(column int) string {
	return quoteName(r.Name) + "." + quoteName(r.Table.Columns[column].Name)
}

// Stored are the columns of the relation.
func (r *TableRef) Stored() []value.Column {
	cols := make([]value.Column, len(r.Columns))
	for n, c := range r.Columns {
		cols[n] = r.Table.Columns[c].Stored()
	}
	return append(cols, r.Paths...)
}

// Column is a column of the result.
type Column struct {
	// Name is the alias or the text of the expression, as MySQL shows it.
	Name string
	// Type is a hint, Invalid if nothing is known: DuckDB's result decides the
	// kind, the hint its parameters (fraction digits, JSON, lengths).
	Type value.Type
	// DB, Table and OrgName are set if the column is a table's, unchanged.
	DB, Table, OrgName string
	// Stored is set if that table is no view or subquery.
	Stored Stored
	// Computed says that Type follows from an operator or a function, and is not that of a
	// table's column, a CAST or a literal.
	Computed bool
}

// Stored is what a table says of a column of a result.
type Stored struct {
	// Table is its own name, not the alias.
	Table string
	// Key is about a UNIQUE KEY.
	NotNull, Key, AutoIncrement bool
}

// stored is for a column, which may be nil, in the select list of q.
func (c *sourceColumn) stored(q *query) Stored {
	if c == nil || c.ref == nil || c.ref.Files != nil || c.sides != nil || c.path != "" {
		return Stored{}
	}
	table := c.ref.Table
	col := &table.Columns[c.index]
	return Stored{
		Table: table.Name, Key: col.Key && table.Keys == meta.UniqueKeys, AutoIncrement: col.AutoIncrement,
		NotNull: !col.Nullable && !c.src.padded && !q.grouped, // ROLLUP has NULLs too
	}
}

// Select parses and translates a query. Errors are *doriserr.Error, or that of Env.Ended.
func Select(sql string, env *Env) (*Translated, error) {
	stmt, err := syntax.ParseQuery(sql, false)
	if err != nil {
		return nil, err
	}
	return Query(stmt, env)
}

// Query is Select for a tree, which it does not change.
func Query(stmt syntax.Query, env *Env) (*Translated, error) {
	tail := stmt.Common()
	if err := env.checkTail(tail); err != nil {
		return nil, err
	}
	if tail.Outfile != nil {
		env = new(*env)
		env.Client = nil
	}
	t := newTranslator(env, stmt)
	q, err := t.query(stmt, nil)
	if first := t; len(first.ungrouped) > 0 || first.groupsByDocument() {
		t = newTranslator(env, stmt)
		t.calls, t.anyValues, t.wholeDocuments = first.calls, first.ungrouped, first.groupsByDocument()
		q, err = t.query(stmt, nil)
	}
	if err != nil {
		return nil, err
	}
	env.Client.limit(q)
	nameAsWritten(q, stmt)
	out := &Translated{Columns: make([]Column, len(q.items)), NoTable: len(t.tables) == 0, Locks: tail.Lock, Outfile: tail.Outfile, t: t, query: q}
	for i, typ := range t.keepVariants(q, stmt) {
		it := &q.items[i]
		out.Columns[i] = Column{Name: it.name, Type: typ, DB: it.db, Table: it.table, OrgName: it.org, Computed: !it.declared && it.lit == nil}
		out.Columns[i].Stored = it.from.stored(q)
	}
	q.named, t.outermost = true, q
	t.analyze(q)
	t.limitFiles(q)
	room := t.room
	w := &writer{t: t, room: &room}
	out.whole = new(cutter).fragment(w.query(q))
	if out.SQL = out.whole.SQL; room < 0 {
		return nil, tooComplex("subqueries and functions are repeated too often")
	}
	if err := cmp.Or(t.ended(), checkSteps(q), checkEffort(out.SQL)); err != nil {
		return nil, err
	}
	for _, ref := range t.tables {
		out.Tables = append(out.Tables, ref.finish())
	}
	out.Sleep, out.Warnings = t.sleep, t.warnings
	if out.NoTable {
		t.constant(stmt, out)
	}
	return out, nil
}

// hasLevel reports whether all backends know what a feature level brings.
func (env *Env) hasLevel(level uint32) bool {
	return env.FeatureLevel == nil || env.FeatureLevel() >= level
}

// checkTail refuses the clauses that only a statement of its own may have.
func (env *Env) checkTail(c *syntax.Clauses) error {
	switch {
	case env.TopLevel:
	case c.Outfile != nil:
		return unsupported("SELECT ... INTO")
	case c.Lock:
		return unsupported("a locking clause inside a statement, or with SKIP LOCKED,")
	}
	return nil
}

// newTranslator has room for what becomes of root, which may be nil.
func newTranslator(env *Env, root syntax.Node) *translator {
	return &translator{
		env: env, room: roomFor(root), sqls: map[syntax.Expr]string{}, aliased: map[*syntax.Column]bool{}, types: map[string]value.Type{},
		columns: map[string]*sourceColumn{}, shapes: map[string]shape{}, volatiles: map[string]bool{}, linked: map[*query]bool{},
		free: map[string]uint64{}, assigned: map[syntax.Expr]string{},
	}
}

// translator is the state of one Select.
type translator struct {
	// dates are the values of constant dates that are not literals, by their SQL.
	dates  map[string]time.Time
	env    *Env
	tables []*tableRef
	// aggregates, queries and ctes are what the numbers in texts stand for.
	aggregates []aggregate
	queries    []*query
	ctes       []*cte
	outermost  *query
	// types, columns, shapes and volatiles are what is known of expressions, by their
	// marked text.
	types     map[string]value.Type
	columns   map[string]*sourceColumn
	shapes    map[string]shape
	volatiles map[string]bool
	// linked are the queries in the final text; spent counts the bytes that rules handled.
	linked  map[*query]bool
	spent   int
	derived int
	depth   int
	// calls are the table functions.
	calls map[*syntax.TableFunc]*FileCall
	// subqueries are those around the present expression.
	subqueries int
	// present is the innermost query under way, and presentStep the innermost that is a step of WITH RECURSIVE.
	present, presentStep syntax.Query
	// lambdas counts those around it, and bindings are their parameters.
	lambdas  int
	bindings []binding
	// params has a bit for each of those that the present expression has used so far. free has the
	// same for each finished expression, by its marked text.
	params uint64
	free   map[string]uint64
	// args are the translated arguments of the nodes under way, without literals.
	args []expr
	// room is how many bytes of SQL all expressions may still have.
	room int
	// volatile counts the calls of functions that return a different value each time.
	volatile int
	// over is " OVER (...)" while the aggregate function in front of it is translated.
	over string
	// refusal is the first error of a conversion, which the node that asked for it returns.
	refusal error
	// assigned has the column for each node whose NULL an UPDATE may store in it.
	assigned map[syntax.Expr]string
	// warnings become Translated.Warnings.
	warnings []string
	// outerJoins says that the statement has had an outer join so far.
	outerJoins bool
	// widenedArms says that it has had a UNION in which an arm may widen an integer.
	widenedArms bool
	// sortsAll says that it has had a query with sortAll and no LIMIT.
	sortsAll bool
	// timed says that the statement's time was used.
	timed bool
	// sleep is the sum of the calls of sleep().
	sleep time.Duration
	// oneRow says that this is an expression of a load.
	oneRow bool
	// operation is the node of such an expression that is being translated.
	operation *operation
	// draws are its calls of volatile functions.
	draws []string
	// unknown words the error about an unknown column; nil for MySQL's.
	unknown func(name string) error
	// sqls are the translations of expressions, for the check of GROUP BY;
	// aliased are the names that turned out to be aliases.
	sqls    map[syntax.Expr]string
	aliased map[*syntax.Column]bool
	// ungrouped are the columns that Env.AnyGrouped lets through. The statement is then
	// translated again, with these as anyValues.
	ungrouped, anyValues map[looseColumn]bool
	views                expansion
	// pins is nil except in the text that PinView rewrites.
	pins *pins
	// groupedColumns are the VARIANT columns that are keys of a GROUP BY. If need be the statement is
	// translated again with wholeDocuments, which makes no columns of paths.
	groupedColumns []*sourceColumn
	wholeDocuments bool
}

// tableRef is a TableRef that collects its columns.
type tableRef struct {
	TableRef
	used map[int]bool
	// number is its index in Translated.Tables.
	number  int
	filters []filter
	paths   []tablePath
}

func (r *tableRef) finish() TableRef {
	if len(r.used) == 0 {
		r.use(narrowest(r.Table))
	}
	for i := range r.used {
		r.Columns = append(r.Columns, i)
	}
	slices.Sort(r.Columns)
	r.Paths = r.usedPaths()
	r.Keeps, r.Words = 1, r.words()
	conds := make([]string, len(r.filters))
	for i, f := range r.filters {
		conds[i] = f.sql
		r.Keeps *= f.keeps()
	}
	r.Pushed = unmark.Replace(clause(" WHERE ", strings.Join(conds, " AND ")))
	return r.TableRef
}

func (r *tableRef) use(col int) { r.used[col] = true }

// column is what the text calls a column.
func (r *tableRef) column(i int) string { return mark(r.Quoted(i)) }

// narrowest is the column that costs least to read.
func narrowest(t *meta.Table) int {
	best := 0
	for i, c := range t.Columns {
		if w, b := c.Type.Width(), t.Columns[best].Type.Width(); w > 0 && (b == 0 || w < b) {
			best = i
		}
	}
	return best
}

// enter counts a level of nesting. Views add theirs to those that the parser has counted.
func (t *translator) enter() error {
	t.depth++
	if t.depth > syntax.MaxDepth {
		return doriserr.New(doriserr.Analysis, syntax.TooDeep, syntax.MaxDepth)
	}
	return t.ended()
}

func (t *translator) leave() { t.depth-- }

// now is the time of the statement.
func (t *translator) now() time.Time {
	t.timed = true
	return t.env.Now
}

// unsupported refuses by name.
func unsupported(format string, args ...any) error {
	return doriserr.New(doriserr.Unsupported, "%s is not supported", fmt.Sprintf(format, args...))
}
