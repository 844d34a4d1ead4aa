package meta

import (
	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Result is what a command gave. Which fields are set is said at each command.
type Result struct {
	// Index is the raft index of the command that gave the answer. A State at
	// that index or later shows it.
	Index     uint64
	ID        int64
	BootEpoch uint64
	Epoch     uint64
	Count     int
	// Existed is set when IF NOT EXISTS found the object.
	Existed bool
	// Txn is the transaction after the command; it may be set beside an error
	// as well.
	Txn *txn.Txn
	// Next is the transaction that a commit began. It has no wire form.
	Next *txn.Txn
}

// answer is a decision, as it is given again to a repeat.
type answer struct {
	result Result
	err    *doriserr.Error
}

func (a *answer) get() (Result, error) {
	if a.err == nil {
		return a.result, nil
	}
	return a.result, a.err
}

// maxAnswers is how many answers of commands with a request id are kept.
const maxAnswers = 1024

// answers remembers the latest answers to registrations and to the leader's own
// commands, so that a repeat gets the first one. Statements have theirs in
// requests.go, and transactions remember their own.
type answers struct {
	byID map[[16]byte]*answer
	// order is a queue of the ids in byID, oldest first.
	order [][16]byte
}

func newAnswers() answers { return answers{byID: map[[16]byte]*answer{}} }

func (a *answers) add(id [16]byte, ans *answer) {
	a.byID[id] = ans
	a.order = append(a.order, id)
	if len(a.order) > maxAnswers {
		delete(a.byID, a.order[0])
		a.order = a.order[1:]
	}
}
