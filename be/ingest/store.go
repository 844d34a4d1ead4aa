package ingest

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// Tables tells a Pipeline who may load and what a table looks like. Resolver implements it.
type Tables interface {
	// Authorize checks what an authenticated user may do with a database or table.
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error
	// Plan resolves a table's name.
	Plan(ctx context.Context, db, table string) (*Plan, error)
}

// Store takes the blocks of a Pipeline. Writer implements it. Errors that reach a client are
// *doriserr.Error; their kind chooses the code in brackets of a Result's Message.
type Store interface {
	// GroupCommit adds one complete load to a group and returns when it may be
	// acknowledged: async after its WAL record is on disk, sync after the group
	// is visible.
	// Ownership of the blocks passes to the callee, until it calls Admitted.
	GroupCommit(ctx context.Context, l *GroupLoad) (groupcommit.Ack, error)

	// Normal runs a load as a transaction of its own. It begins the transaction
	// before it asks for the first block (so that a used label is refused before
	// any byte of the body is read), aborts it on any error of Blocks and returns
	// that error unchanged, and commits also when there is no row at all. The
	// result's TxnID is set whenever a transaction was begun, with an error too.
	// A used label is a *txn.LabelUsed. With TwoPhase it ends pre-committed
	// instead of committed, and Visible says nothing.
	Normal(ctx context.Context, l *NormalLoad) (NormalResult, error)
}

// Plan is a table as it was when a load was planned, immutable.
type Plan struct {
	Table *meta.Table
	// Rejected takes the rows that the load filters; nil if they are not kept.
	Rejected *meta.Table
	// Histories are the history tables of the table's views.
	Histories []*meta.Table
	// Location is the cluster's time_zone: that of a load without a timezone
	// header. Nil means UTC.
	Location *time.Location
	// PartialInserts and NewKeys are the global variables for partial updates, "" if they are not set.
	PartialInserts, NewKeys string
}

// Blocks is a pull source of blocks in the order of the body. Next is called by
// one goroutine at a time. It returns io.EOF after the last block and any
// other error if the load must fail; it waits for the client's bytes no longer
// than ctx and the request's own deadline. Ownership of a block passes to the
// caller. A block has at least one row, and all columns of the table in table
// order, defaults evaluated.
type Blocks interface {
	Next(ctx context.Context) (*block.Block, error)
}

// GroupLoad is one load for group commit, already filtered.
type GroupLoad struct {
	Plan *Plan
	// RequestID is the same over every hop and retry of this request.
	RequestID [16]byte
	Token     Token
	// Async asks for async_mode. The callee may run the load as sync (disk
	// space); the result tells.
	Async bool
	// Switched is set if the client asked for async_mode, and the load runs as sync.
	Switched groupcommit.SyncReason
	// Urgent is that of groupcommit.Load.
	Urgent bool
	// Block holds all rows, at least one; nil if Own is set.
	Block *block.Block
	// Own is set instead of Block for a load that outgrew
	// group_commit_data_bytes: it runs as sync in a group of its own, streamed
	// into pending rowsets, and never joins another group. An error of Own.Next
	// aborts that group.
	Own Blocks
	// Admitted, if the callee calls it, says that the queue has a copy of the rows, and
	// gives Block back for another load. Without the call the load's share of the memory for
	// waiting bodies is held until GroupCommit returns. It may be called once.
	Admitted func()
}

// NormalLoad is a load with a transaction and label of its own.
type NormalLoad struct {
	Plan  *Plan
	Label string
	// RequestID makes a repeated begin find its own transaction.
	RequestID [16]byte
	Token     Token
	// TwoPhase leaves the decision to the client.
	TwoPhase bool
	// Timeout is the transaction's, at least one second; ctx ends with it too.
	Timeout time.Duration
	// Blocks are the rows.
	Blocks Blocks
	// Partial is nil unless they are a partial update.
	Partial *load.Partial
	// Written, unless it is nil, is called before the commit or pre-commit, when the replicas
	// have all rows. It returns the number of filtered rows for the transaction's record. Its
	// error aborts the load.
	Written func() (filtered int64, err error)
	// Progress is nil unless the load is a batch of a Routine Load. It is called after Written.
	Progress func() (encoded []byte, err error)
}

// NormalResult is the outcome of a NormalLoad.
type NormalResult struct {
	// TxnID is 0 if no transaction was begun.
	TxnID int64
	// Visible is false if the transaction is committed and was not published in
	// time (Publish Timeout).
	Visible bool
	// Repeats is the transaction that has the rows, if the load is a duplicate.
	Repeats *txn.Holder
	// BeginTime and CommitTime (commit and publish) are for the reply.
	BeginTime  time.Duration
	CommitTime time.Duration
}
