package translate

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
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
	// Hides reports whether the user may not read a table that a view names; nil if the user may read all.
	Hides func(db, table string) bool
	// Files completes a call of a table function; nil allows none.
	Files func(*logical.FileCall) error
	// Changed reports whether the session's open transaction has written rows to a table, and returns the predicates of its DELETEs. It may be nil.
	Changed func(*meta.Table) (wrote bool, deleted []block.Predicate)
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
	// Locks is nil unless the caller answers the functions of named locks.
	Locks *Locks
	// Version is the answer of version().
	Version string
	// Now is the time of the statement, in the session's time zone: the zone of
	// from_unixtime and of date literals with a zone as well.
	Now time.Time
	// Variable is the value of @@name: nil, bool, int64, float64 or string. Its
	// error is the client's.
	Variable func(name string, global bool) (any, error)
	// UserVariable is the value of @name, nil if it was never set. An expr.Literal is an exact number, or a text that knows its instant.
	UserVariable func(name string) any
	// AnyGrouped lets a SELECT with GROUP BY show other columns than the groups: any of
	// their values (sql_mode without ONLY_FULL_GROUP_BY).
	AnyGrouped bool
	// Changes says that the statement updates or deletes the rows that it finds. A search that is
	// not the one that was written is then refused.
	Changes bool
	// Instants says which columns of the result go to columns of instants, and so must not pass through a local time.
	Instants []bool
	// Targets are the kinds of the columns to which they go, on which the digits of a quotient depend.
	Targets []value.Kind
	// ofStoredView says that the text is that of a view in the catalog.
	ofStoredView bool
	// Strict says that the result is stored, and that a conversion or a division must fail where it would give NULL.
	Strict bool
	// ShowHidden makes * include hidden columns.
	ShowHidden bool
	// NoIndexes makes scans read all row groups, whatever their word filters say.
	NoIndexes bool
	// Shortcuts lets the scan of a tablet leave out rows that the statement does not need.
	Shortcuts bool
	// MatchViews lets it also read the summaries of materialized views.
	MatchViews bool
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
	// Fold returns the row of a query for DuckDB that reads no table. If it is nil or fails, only
	// literals narrow the tables' domains.
	Fold func(sql string) (*block.Block, error)
}

// Translated is a statement for DuckDB.
type Translated struct {
	// SQL refers to its relations by TableRef.Name.
	SQL string
	// Tables are the relations, in the order of the text. A table that is
	// mentioned twice is here twice.
	Tables []logical.TableRef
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
	// Hidden says that views read tables which the user may not. QuotesHidden is that of logical.Tree.
	Hidden, QuotesHidden bool
	// Lasting says that the expressions depend on neither the time nor the session, except for its time zone.
	Lasting bool

	tree  *logical.Tree
	query *logical.Query
	whole *logical.Fragment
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
	// MadeInstant says that it is an instant only because of Env.Instants.
	MadeInstant bool
}

// Stored is what a table says of a column of a result.
type Stored struct {
	// Table is its own name, not the alias.
	Table string
	// Key is about a UNIQUE KEY.
	NotNull, Key, AutoIncrement bool
}

// storedOf is for a column, which may be nil, in the select list of q.
func storedOf(c *logical.Column, q *logical.Query) Stored {
	if c == nil || c.Table == nil || c.Table.Files != nil || c.Sides != nil || c.Path != "" {
		return Stored{}
	}
	table := c.Table.Table
	col := &table.Columns[c.Index]
	return Stored{
		Table: table.Name, Key: col.Key && table.Keys == meta.UniqueKeys, AutoIncrement: col.AutoIncrement,
		NotNull: !col.Nullable && !c.Source.Padded && !q.Grouped, // ROLLUP has NULLs too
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
	out, findConstant, err := bindStatement(stmt, env)
	if err != nil {
		return nil, err
	}
	out.whole, err = out.tree.Analyze(out.query)
	if err != nil {
		return nil, err
	}
	for _, ref := range out.tree.Tables {
		out.Tables = append(out.Tables, *ref)
	}
	out.SQL, out.QuotesHidden = out.whole.SQL, out.tree.QuotesHidden
	findConstant()
	return out, nil
}

// Unplanned is Query for a statement without tables. Its result has no SQL, and serves for Constant and ItemFormulas.
func Unplanned(stmt syntax.Query, env *Env) (*Translated, error) {
	out, findConstant, err := bindStatement(stmt, env)
	if err == nil {
		findConstant()
	}
	return out, err
}

// bindStatement resolves the names and applies the rules. findConstant sets Constant. It comes last, since it may add to the tree.
func bindStatement(stmt syntax.Query, env *Env) (_ *Translated, findConstant func(), _ error) {
	tail := stmt.Common()
	if err := env.checkTail(tail); err != nil {
		return nil, nil, err
	}
	if tail.Outfile != nil {
		env = new(*env)
		env.Client = nil
	}
	b := newBinder(env, stmt)
	var madeInstants []bool
	var rounds bool
	bind := func() (q *logical.Query) {
		b.markStored(stmt)
		q, rounds = b.roundQuotients(b.query(stmt, nil))
		q, madeInstants = b.keepInstants(q)
		return q
	}
	q, err := attempt(bind)
	if first := b; len(first.ungrouped)+len(first.foundKeys) > 0 || first.groupsByDocument() {
		b = newBinder(env, stmt)
		b.calls, b.anyValues, b.tree.WholeDocuments = first.calls, first.ungrouped, first.groupsByDocument()
		b.groupKeys = first.foundKeys
		q, err = attempt(bind)
	}
	if err != nil {
		return nil, nil, err
	}
	env.Client.limit(q)
	if err := env.Locks.check(stmt, q); err != nil {
		return nil, nil, err
	}
	nameAsWritten(q, stmt)
	out := &Translated{Columns: make([]Column, len(q.Items)), NoTable: len(b.tree.Tables) == 0, Locks: tail.Lock, Outfile: tail.Outfile, tree: b.tree, query: q}
	for i, typ := range b.keepValues(q, stmt) {
		it := &q.Items[i]
		out.Columns[i] = Column{Name: it.Name, Type: typ, DB: it.DB, Table: it.Table, OrgName: it.OrgName, Computed: !it.Declared && it.Literal == nil}
		out.Columns[i].Stored, out.Columns[i].MadeInstant = storedOf(it.From, q), madeInstants[i]
	}
	out.Sleep = b.rules.Sleep
	out.Warnings = b.rules.Warnings
	out.Hidden = b.views.hidden > 0
	out.Lasting = !b.rules.Timed && !b.readsSession
	return out, func() {
		if out.NoTable && !rounds {
			b.constant(stmt, out)
		}
	}, nil
}

// checkTail refuses the clauses that only a statement of its own may have.
func (env *Env) checkTail(c *syntax.Clauses) error {
	switch {
	case env.TopLevel:
	case c.Outfile != nil:
		return function.Unsupported("SELECT ... INTO")
	case c.Lock:
		return function.Unsupported("a locking clause inside a statement, or with SKIP LOCKED,")
	}
	return nil
}

// PlainScan reports whether the statement reads one stored table and gives at most one row for
// each of its rows, in no order. The results of its tablets then add up to the whole.
func (tr *Translated) PlainScan() bool {
	if len(tr.Tables) != 1 || tr.Tables[0].Files != nil || tr.Tables[0].Uncommitted || tr.Locks || tr.Outfile != nil {
		return false
	}
	return tr.query.ReadsRowByRow() && tr.query.Limit == nil
}

// Volatile reports whether the statement calls a function such as rand(), and so must run in one place.
func (tr *Translated) Volatile() bool { return tr.query.Volatile }

// Picks are the places of a plain scan's columns in Tables[0].Stored, if it gives all rows as
// they are stored. Otherwise it is nil.
func (tr *Translated) Picks() []int32 {
	if len(tr.query.Where) > 0 {
		return nil
	}
	return tr.pickedColumns()
}

// PicksWithinDomain is Picks for any statement, and for those rows that are in the domain of its table.
func (tr *Translated) PicksWithinDomain() []int32 {
	if !tr.PlainScan() || !tr.whole.DomainDecides {
		return nil
	}
	return tr.pickedColumns()
}

// SortedPicks is PicksWithinDomain for a statement that gives the first rows by one of the picked columns.
// For a LIMIT without an order, Key is -1.
func (tr *Translated) SortedPicks() *bepb.SortedPicks {
	q := tr.query
	if len(tr.Tables) != 1 || !tr.whole.DomainDecides || tr.Outfile != nil || q.Limit == nil {
		return nil
	}
	key, picks := q.OnlySortItem(), tr.pickedColumns()
	if key < 0 && !q.ReadsRowByRow() || picks == nil {
		return nil
	}
	return &bepb.SortedPicks{Picks: picks, Key: int32(key), Descending: key >= 0 && q.Order[0].Desc, Limit: q.Limit.Count, Offset: q.Limit.Offset}
}

func (tr *Translated) pickedColumns() (picks []int32) {
	q := tr.query
	if q.Grouped || q.Having != nil || q.Qualify != nil {
		return nil
	}
	for i := range q.Items {
		column, ok := tr.Tables[0].ColumnIndex(q.Items[i].Converted())
		if !ok {
			return nil
		}
		picks = append(picks, int32(slices.Index(tr.Tables[0].Columns, column)))
	}
	return picks
}

// Whole is the statement as one fragment.
func (tr *Translated) Whole() *logical.Fragment { return tr.whole }

// Client holds what applies only to a statement whose rows go to the client.
type Client struct {
	// SelectLimit is the LIMIT of a statement without one; negative or math.MaxInt64 for none.
	SelectLimit int64
}

// limit applies SelectLimit. c may be nil.
func (c *Client) limit(q *logical.Query) {
	if c != nil && c.SelectLimit >= 0 && c.SelectLimit < math.MaxInt64 && q.Limit == nil {
		q.Limit = &logical.Limit{Count: min(c.SelectLimit, logical.MaxLimit)}
	}
}

// keepValues lets VARIANTs keep their types, and floats their values, on the way into a table,
// a file or a dump. It returns the types of the statement's columns.
func (b *binder) keepValues(q *logical.Query, stmt syntax.Query) []value.Type {
	s, _ := stmt.(*syntax.Select)
	types := make([]value.Type, len(q.Items))
	for i := range q.Items {
		it := &q.Items[i]
		types[i] = function.ShownType(it.Type)
		switch {
		case it.Type == function.VariantArray && b.env.Client == nil:
			q.Want(i, function.VariantType)
			types[i] = function.VariantType
		case s == nil || !s.Dump || it.OrgName == "" || b.env.Client == nil || q.Grouped || q.Distinct:
		case it.Type.Kind == value.Float || it.Type.Kind == value.Double: // as numbers, mysqldump would write NULL for NaN and the infinities
			q.Want(i, function.StringType)
			types[i] = function.StringType
		case it.IsVariant(): // a string keeps its quotes if an INSERT would read it as something else
			it.Node = expr.SQL("(CASE WHEN variant_parse(variant_text($1)) = $1 THEN variant_text($1) ELSE $1 END)", it.Node)
			it.Type, types[i] = function.StringType, function.StringType
		}
	}
	return types
}

// Cut takes the statement apart for several backends, and returns the root; see logical.Tree.Cut.
func (tr *Translated) Cut(deal func(*logical.Block) []int) *logical.Fragment {
	return cmp.Or(tr.tree.Cut(deal), tr.whole)
}

// RuntimeFilters is logical.Tree.RuntimeFilters.
func (tr *Translated) RuntimeFilters() []*logical.RuntimeFilter { return tr.tree.RuntimeFilters() }

// Calls reports whether SQL calls a function of the engine.
func (tr *Translated) Calls(name string) bool { return tr.tree.Calls(name) }
