package logical

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/internal/fulltext"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
	"dorisgo/value"
	"dorisgo/value/domain"
)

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
	// Filters are conditions on its columns alone. Rows that fail one have no effect on the result.
	// The statement still has them: a backend may send too many rows, never too few.
	Filters []*expr.Node
	// Pushed is " WHERE …" for SELECT * FROM Name, or nothing: of the table's rows SQL
	// needs no others.
	Pushed string
	// First is ORDER BY and LIMIT to put behind Pushed, or nothing.
	First string
	// Domain has the values that its columns may have in the rows that SQL needs. In a table with
	// a UNIQUE or AGGREGATE KEY, it is about the rows as they are after replacement or aggregation.
	// Indexes beyond Table.Columns are those of paths: see readingKey.
	Domain domain.Columns
	// Shortcut says which of those rows are enough, nil if all are needed.
	Shortcut *bepb.Shortcut
	// View is the materialized view that its SELECT matches, if any. ViewNotes say why others do not.
	View      string
	ViewNotes []ViewNote
	// Plain says that Domain only chooses tablets, of which all rows are then read.
	Plain bool
	// Unfolded says that a key of an AGGREGATE KEY table may have several rows.
	Unfolded bool
	// Words is what those rows have in their indexed texts, nil if nothing is known.
	Words *fulltext.Condition
	// Patterns are conditions with LIKE that those rows meet.
	Patterns []*bepb.ColumnPattern
	// Prefilter and NullTested let a scan assemble fewer documents.
	Prefilter  *bepb.Prefilter
	NullTested []int32
	// Keeps is a guess at the share of the rows that Pushed leaves.
	Keeps float64
	// Matches say which rows of other tables its rows need to have an effect.
	Matches []Match

	// number is its index in Tree.Tables.
	number int
	paths  []tablePath
	// searched are the conditions that all rows meet which pass Words.
	searched []*expr.Node
	// firstKeys are the sort keys of First.
	firstKeys []*expr.Node
	// valued are the VARIANT columns and paths of which the statement needs more than whether they are NULL.
	valued []*Column
	// paddedFilters are conditions on its columns that apply after an outer join has added rows of NULLs.
	paddedFilters []*expr.Node
	// hints take the place of Filters that come from other SELECTs, if the table is behindBarrier. The
	// engine never computes them. They only give the Domain, Words and Patterns, none of which can fail.
	hints         []*expr.Node
	behindBarrier bool
}

// known are the conditions that all needed rows meet.
func (r *TableRef) known() []*expr.Node { return slices.Concat(r.Filters, r.hints) }

// Stored are the columns of the relation.
func (r *TableRef) Stored() []value.Column {
	if s := r.Shortcut.GetSummary(); s != nil && s.Weight != nil {
		return append(r.Read(), weightColumn)
	}
	return r.Read()
}

// Read are those columns of the relation that come from the table.
func (r *TableRef) Read() []value.Column {
	cols := make([]value.Column, len(r.Columns))
	for n, c := range r.Columns {
		cols[n] = r.Table.Columns[c].Stored()
	}
	return append(cols, r.Paths...)
}

// FileCall is a call of the table function local() or s3().
type FileCall struct {
	// Function and the keys of Properties are in lower case. The values include secrets.
	Function   string
	Properties map[string]string
	// Limit is how many rows are enough for the statement, 0 if it needs all.
	Limit int64

	// Env.Files sets the rest: the columns, the backend that has the files (0 for any), and
	// the time zone in which they are read.
	Table    *meta.Table
	Backend  int64
	TimeZone string
}

// Scan adds a mention of a table, and returns it as a source and as a part of FROM.
func (t *Tree) Scan(ref *TableRef) (*Source, *expr.Node) {
	ref.Name, ref.number = "__t"+strconv.Itoa(len(t.Tables)), len(t.Tables)
	t.Tables = append(t.Tables, ref)
	src, visible := &Source{DB: ref.DB, Ident: expr.Ident(ref.Name)}, len(ref.Table.Visible())
	for i, c := range ref.Table.Columns {
		src.Columns = append(src.Columns, &Column{Name: c.Name, Ident: expr.Ident(c.Name), Type: c.Type, MySQLType: c.Declared, Table: ref, Index: i, Hidden: i >= visible && ref.Files == nil})
	}
	return src, expr.Refer(ref.Name, ref)
}

// Quoted is what SQL calls a column of the relation, by its index in Table.Columns.
func (r *TableRef) Quoted(column int) string {
	return printer.String(expr.SQL("$1.$2", expr.Ident(r.Name), expr.Ident(r.Table.Columns[column].Name)))
}

// ColumnIndex is the index in Table.Columns of a node that is one of them.
func (r *TableRef) ColumnIndex(n *expr.Node) (int, bool) {
	if c := ColumnOf(n); c != nil && c.Table != nil && c.Table.number == r.number && c.Path == "" {
		return c.Index, true
	}
	return 0, false
}

// settleColumns sums up what link has found.
func (r *TableRef) settleColumns() {
	if r.Columns == nil {
		r.Columns = []int{narrowest(r.Table)}
	}
	slices.Sort(r.Columns)
	r.Columns, r.Paths = slices.Compact(r.Columns), r.usedPaths()
}

// finish sums up what the rules have found.
func (r *TableRef) finish(t *Tree) {
	r.Keeps = 1
	for _, f := range r.known() {
		r.Keeps *= selectivity(f)
	}
	r.Plain = !t.Shortcuts
	r.Patterns = r.patterns(t)
	p := printer.Printer{Limit: math.MaxInt, Folded: t.literals}
	r.Pushed = p.Print(whereClause(r.Filters))
	if !r.Plain {
		r.Prefilter, r.NullTested = r.prefilter(t), r.nullTested()
	}
}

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

// stored reports whether the rows come from tablets.
func (r *TableRef) stored() bool {
	return r.Files == nil && !r.Uncommitted && !strings.EqualFold(r.DB, meta.InformationSchema)
}

// ReadsRowByRow reports whether a query makes at most one row of each row of one table, in no order. The query
// must name the table itself, so that the answer is the same before and after Analyze, and no view opens its table to a client.
func (q *Query) ReadsRowByRow() bool { return q.mapsOneTable() && q.Order == nil }

// OnlySortItem is for a query that ReadsRowByRow but for an ORDER BY of one of its Items. It returns that item's index, or else -1.
func (q *Query) OnlySortItem() int {
	if !q.mapsOneTable() || len(q.Order) != 1 {
		return -1
	}
	return slices.IndexFunc(q.values(), q.sortKey(q.Order[0]).Equal)
}

func (q *Query) mapsOneTable() bool {
	return !q.flattened && len(q.tables) == 1 && len(q.Sources) == 1 && q.children == nil && !q.Grouped && !q.Distinct && q.Windows == nil
}

// limitFiles notes the LIMIT of a statement that only looks at the first rows of some files.
func (t *Tree) limitFiles(q *Query) {
	if len(t.Tables) == 1 && t.Tables[0].Files != nil && q.ReadsRowByRow() && q.Where == nil && q.Qualify == nil && q.Limit != nil && q.Limit.Offset == 0 {
		t.Tables[0].Files.Limit = max(q.Limit.Count, 1)
	}
}

// ViewNote says why a SELECT does not match a materialized view.
type ViewNote struct {
	View string
	Why  error
}
