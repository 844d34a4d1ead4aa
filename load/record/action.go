package record

// Action is what a row does to the stored row with its key.
type Action uint8

const (
	// Index replaces it. So does CreateWithoutID, which has no document to conflict with.
	Index Action = iota
	CreateWithoutID
	// Create leaves it, and is a bad row then.
	Create
	// Update changes some of its values.
	Update
	// Delete removes it.
	Delete
)

// String is the action's name in _bulk.
func (a Action) String() string {
	return [...]string{Index: "index", CreateWithoutID: "create", Create: "create", Update: "update", Delete: "delete"}[a]
}

// Outcome is what came of a Create or an Update, if it did not add a row, or why a row is blocked.
type Outcome uint8

// The outcomes. With Exists and NotFound the row is bad.
const (
	Updated Outcome = iota + 1
	Exists
	NotFound

	// The rest block a row: nothing is wrong with it, but it cannot be stored until an operator acts.

	// Denied: the user may not load into the table.
	Denied
	// NotCreated: the row needs a database, table or column that the sender cannot create.
	NotCreated
	// Mismatched: the table does not fit the rows of the protocol.
	Mismatched
	// NoPartition: the row's partition is missing.
	NoPartition
)

// Blocked reports whether a row was refused for a reason that an operator can remove.
func (r *Row) Blocked() bool { return r.Reason != "" && r.Outcome >= Denied }
