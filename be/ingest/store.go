package ingest

import (
	"context"

	"dorisgo/be/write"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// Tables tells a Pipeline who may load and what a table looks like. Resolver implements it.
type Tables interface {
	// Authorize checks what an authenticated user may do with a database or table.
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error
	// Plan resolves a table's name.
	Plan(ctx context.Context, db, table string) (*write.Plan, error)
}

// Store takes the blocks of a Pipeline. Writer implements it. Errors that reach a client are
// *doriserr.Error; their kind chooses the code in brackets of a Result's Message.
type Store interface {
	// GroupCommit adds one complete load to a group and returns when it may be
	// acknowledged: async after its WAL record is on disk, sync after the group
	// is visible.
	// Ownership of the blocks passes to the callee, until it calls Admitted.
	GroupCommit(ctx context.Context, l *write.GroupLoad) (groupcommit.Ack, error)

	// Normal runs a load as a transaction of its own. It begins the transaction
	// before it asks for the first block (so that a used label is refused before
	// any byte of the body is read), aborts it on any error of Blocks and returns
	// that error unchanged, and commits also when there is no row at all. The
	// result's TxnID is set whenever a transaction was begun, with an error too.
	// A used label is a *txn.LabelUsed. With TwoPhase it ends pre-committed
	// instead of committed, and Visible says nothing.
	Normal(ctx context.Context, l *write.NormalLoad) (write.NormalResult, error)
}
