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

// Outcome is what came of a Create or an Update, if it did not add a row.
type Outcome uint8

// The outcomes. With Exists and NotFound the row is bad.
const (
	Updated Outcome = iota + 1
	Exists
	NotFound
)
