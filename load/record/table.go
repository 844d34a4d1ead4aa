package record

import "dorisgo/meta"

// Role is what a sender's name for a column stands for.
type Role uint8

// A column that goes ByName is the one that SQL knows by that name, in any case. A Tag or Field
// may have any name, and shares its column with no other.
const (
	ByName Role = iota
	Tag
	Field
)

// Column is a column as the sender names it.
type Column struct {
	// Type is SQL, for a column that has to be created.
	Name, Type string
	Role       Role
	// kind is that of its first value.
	kind Kind
}

// columnKey is equal for the names of one column.
type columnKey struct {
	name string
	role Role
}

func (c *Column) key() columnKey {
	if c.Role == ByName {
		return columnKey{name: folded(c.Name)}
	}
	return columnKey{c.Name, c.Role}
}

// Layout is what all tables of one kind begin with.
type Layout struct {
	Columns []Column
	// Key is how many of the columns sort the rows.
	Key int
	// Time names the column that chooses the partition. Searched names the one with an index
	// of its words, if there is one.
	Time, Searched string
	// Indexed names a column of ids that rows are looked up by, if there is one.
	Indexed string
	// Hashed names the column that chooses the bucket, if there is one.
	Hashed string
	// Series says that the rows are points of series. Tags names the columns that tell those apart,
	// besides the ones with that Role.
	Series bool
	Tags   []string
	// Exact names a column that has all digits of a value that another one rounds. Rows do without it if it cannot be added.
	Exact string
	// Documents says that the rows are those of _bulk, which may have an _id.
	Documents bool
	// Identified says that by the protocol, equal rows with times of their own are the same point or span.
	Identified bool
	// Points says that a row with a time of its own replaces the values of an earlier one with its Row.Series and time.
	Points bool
	// Fixed says that the protocol decides the columns, so senders cannot fill those that a user has added.
	Fixed bool
}

// Table is one table's part of a Batch. Once the batch is decoded, each of its tables may be used
// by another goroutine.
type Table struct {
	// Name is that in SQL, which Resolve may change. Sent is the sender's, as a meta.Claim has it.
	Name, Sent string
	Layout     *Layout
	// Columns are the layout's, then those that rows have brought.
	Columns []Column
	// Rows are indexes in Batch.Rows. Good counts those that the decoder did not reject, less the actions that the table refuses.
	Rows []int32
	Good int
	// Bytes is about the size of the rows.
	Bytes int64
	// Err is why the table's load failed. Its rows may have been stored nevertheless.
	Err error
	// Notes is what the decoder keeps for the load.
	Notes any

	// actions has a bit for each Action of a good row.
	actions uint8
	// whole is the sender's name as it came, and plain its PlainName.
	whole, plain string
	// byName has the Columns, and the former ones that follow them in their array.
	byName map[columnKey]int
	// uses has an entry for each column.
	uses []columnUse
	// places are those of the first columns of that array in bound, unless that is nil.
	bound  *meta.Table
	places []int
}

// columnUse has the last row with a value for a column, counted from 1, and the column that came
// next. Senders mostly keep their order, so that spares a search by name.
type columnUse struct {
	row, next int32
}

// Has reports whether a row that the decoder did not reject has an action.
func (t *Table) Has(a Action) bool { return t.actions&(1<<a) != 0 }

// TableError names the table that has made a whole request fail.
type TableError struct {
	Table string
	Err   error
}

// Error is the text of Err.
func (e TableError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e TableError) Unwrap() error { return e.Err }

// usualColumns is how many columns a table has room for at first. Many requests have only one row.
const usualColumns = 24

// reset makes t an empty table. It keeps what it has worked out, since a request mostly has the names of an earlier one.
func (t *Table) reset(name []byte, l *Layout) {
	if t.byName == nil {
		t.Columns, t.byName, t.uses = make([]Column, 0, usualColumns), make(map[columnKey]int, usualColumns), make([]columnUse, 0, usualColumns)
	}
	if t.whole != string(name) {
		t.whole = string(name)
		t.plain = PlainName(t.whole)
	}
	same := t.Layout == l
	*t = Table{
		Name: t.plain, Sent: claimName(t.whole), whole: t.whole, plain: t.plain, Layout: l,
		Columns: t.Columns[:0], Rows: t.Rows[:0], byName: t.byName, uses: t.uses[:0], bound: t.bound, places: t.places,
	}
	for _, c := range l.Columns {
		if same {
			t.restore()
		} else {
			t.add(c)
		}
	}
}

// add appends a column that t does not have, in the place of the former ones.
func (t *Table) add(c Column) {
	for _, old := range t.former() {
		delete(t.byName, old.key())
	}
	t.byName[c.key()], t.bound = len(t.Columns), nil
	t.Columns, t.uses = append(t.Columns, c), append(t.uses, columnUse{next: int32(len(t.Columns) + 1)})
}

// truncate makes former columns of all but the first n.
func (t *Table) truncate(n int) { t.Columns, t.uses = t.Columns[:n], t.uses[:n] }

// former are the columns that followed the present ones before a truncate or a reset.
func (t *Table) former() []Column { return t.Columns[len(t.Columns):len(t.byName)] }

// restore takes back the first of the former columns.
func (t *Table) restore() {
	n := len(t.Columns) + 1
	t.Columns, t.uses = t.Columns[:n], append(t.uses, columnUse{next: int32(n)})
}
