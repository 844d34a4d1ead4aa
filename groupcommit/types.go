package groupcommit

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// Load is one client's load: complete, filtered, converted.
type Load struct {
	// Table is the table as the load was planned on it. It never changes. Interval and
	// size are frozen when a group opens, see Seal.
	Table *meta.Table
	// Async asks for an ack after the WAL's fsync instead of VISIBLE.
	Async bool
	// Switched is set if the client asked for async, and the caller made the load a sync one.
	// Its group is sealed early, like that of a load that Add switches.
	Switched SyncReason
	// Urgent has the group of a sync load sealed early in the same way.
	Urgent bool
	// RequestID is the same on every repeat of one request and on no other.
	RequestID [16]byte
	// Token, unless it is zero, takes the place of RequestID, on all backends.
	// A stream has only its Key, or no token yet, until it has ended; then Final returns the token.
	// BeginBy is for Txn.Admits.
	Token   txn.Token
	Final   func() txn.Token
	BeginBy int64
	// FirstAutoID is the first automatic id in the rows, or 0. A stream has none, since it is numbered after its begin.
	FirstAutoID int64
	// Parts, unless it is nil, divides all rows among requests with derived tokens. Only the commit finds their repeats.
	Parts []Part
	// Encoded are the rows in the block codec, exactly Rows of them. Add does
	// not keep it.
	Encoded []byte
	Rows    int
	// Block, if the caller has it, holds the same rows and spares decoding them. Bytes is
	// then its size, and only an async load needs Encoded. It must not change unless
	// Joined was called: a load that goes alone is written from it.
	Block *block.Block
	// Bytes is what the rows take in memory, the measure of DataBytes and of
	// the memory budget; 0 means len(Encoded).
	Bytes int64
	// Joined, if it is set, is called once when the rows are the queue's: from
	// then on they count in the memory budget here, and the caller may let go
	// of its own copy. It must return soon.
	Joined func()
}

// Part is the rows of one request within a Load. Its Token is derived, or zero.
type Part struct {
	Token txn.Token
	Rows  int
}

// id is what the load's repeats are found by. A stream's are found by its commit alone.
func (l *Load) id() [16]byte {
	if l.Token.Key != 0 && l.Final == nil {
		return l.Token.RequestID()
	}
	return l.RequestID
}

// check keeps a value that no replay or replica would read out of a group. Encoded rows are
// checked as they are decoded.
func (l *Load) check() error {
	left := l.Rows
	for _, p := range l.Parts {
		left -= p.Rows
	}
	if l.Parts != nil && left != 0 {
		return doriserr.New(doriserr.Corrupt, "the load has %d rows, and its parts have %d", l.Rows, l.Rows-left)
	}
	if l.Block != nil {
		if err := l.Block.Check(); err != nil {
			return doriserr.Wrap(doriserr.Corrupt, err, "cannot read the load's rows")
		}
	}
	return nil
}

func (l *Load) bytes() int64 { return max(l.Bytes, int64(len(l.Encoded)), 1) }

// Ack answers a load. Label and TxnID are the group's.
type Ack struct {
	Label string
	TxnID int64
	Rows  int
	// Async: the rows are safe and will be visible later.
	Async bool
	// Visible: the rows are visible. Neither: COMMITTED, visibility is late
	// ("Publish Timeout").
	Visible bool
	// Index is a log index at which an FE shows the outcome; 0 if Async.
	Index uint64
	// Switched says why a load that asked for async ran as sync; empty if it
	// did not.
	Switched SyncReason
	// Duplicate: the load's token is known, and Label and TxnID are those of its first try.
	Duplicate bool
}

// Txn is a group's transaction under one owner.
type Txn struct {
	ID         int64
	Label      string
	OwnerEpoch uint64
	// TableIndex is the log index of the table's last change before the begin or take-over.
	TableIndex uint64
	// TableEpoch is the one that the transaction began in; 0 under a table lease, which follows the table's.
	TableEpoch uint64
	// Replay: the rows were acknowledged long ago; writing them may use what
	// is reserved on a full disk.
	Replay bool
	// Throttled says that the rows are acknowledged already, so Write does not delay them for a replica's backlog.
	// Outcome.Backlog passes that wait on to the table's next writers, except after a replay.
	Throttled bool
	// Lost, if it is set, says which of the group's acknowledged rows are lost. The
	// commit of the others makes that known.
	Lost string
	// Incomplete, after a take-over that found the group decided, says that acknowledged rows
	// are missing from it.
	Incomplete bool
	// Recycled and Erased, after a take-over, say that the table is in the recycle bin, or gone for good.
	Recycled, Erased bool
	// BeginFSM is when it began, by the FSM's clock; 0 after a take-over.
	BeginFSM int64
	// Claim names the tokens of its commit; nil without any.
	Claim *txn.Claim
	// Committed says that the transaction is that of a draft, and so is committed already.
	Committed bool
	// ForgottenBefore is txn.Book.ForgottenBefore after the begin.
	ForgottenBefore int64
	// AutoFence is that of the table after the begin. The transaction takes no rows that fail txn.CheckFence.
	AutoFence int64
}

// BeginRequest asks for a group's transaction.
type BeginRequest struct {
	Table *meta.Table
	Async bool
	// RequestID makes repeats of this begin one begin.
	RequestID [16]byte
	// Label is group_commit_<16 hex>_<16 hex>.
	Label string
	// Lifetime is how long after its begin the group may take loads.
	Lifetime time.Duration
	// Witness keeps the second copy of its WAL; zero if there is only one.
	Witness witness.Holder
}

// TakeOverRequest asks for the group of a closed file.
type TakeOverRequest struct {
	// Header has at least what the file's path says.
	Header *wal.Header
	// Copy is what the holder says of its file. One whose header is gone counts as the only copy.
	Copy fepb.WalCopy
	// Torn says that the other copy may have more: the last frame does not check, or the two
	// could not be compared.
	Torn bool
	// Waited is for how long the answers have been Blocked.
	Waited time.Duration
}

// Written passes from a Sink's Write to its Commit; opaque to this package. nil means no rows.
type Written any

// Outcome is a decision for COMMITTED.
type Outcome struct {
	// State is COMMITTED or VISIBLE.
	State txn.State
	// Index is the log index of the decision that the outcome reports.
	Index uint64
	// Repeats is set if the transaction had one load, whose rows this one holds.
	Repeats *txn.Holder
	// Backlog is how long the write would have waited without Txn.Throttled.
	Backlog time.Duration
}

// Sink is the way to transactions and replicas. Its methods are called
// concurrently, and return soon after their context ends.
//
// Begin, Commit, Abort and TakeOver return a decision of the FSM, or an error
// that is none: see decided. They are repeated with the same arguments until
// there is a decision.
type Sink interface {
	// Begin opens the transaction of a group. Conflict refuses its witness, TxnState
	// a label about which a holder has asked.
	Begin(ctx context.Context, r BeginRequest) (Txn, error)
	// Write builds the rowsets and brings them to a majority of the replicas,
	// durably. An error means that the rows may be there in part, under this
	// owner; they are written again only after a TakeOver. Once it has returned, nothing
	// may refer to the memory of rows: the next group writes into it.
	Write(ctx context.Context, t Txn, table *meta.Table, rows *block.Block) (Written, error)
	// WriteStream is Write for the blocks of a load larger than a group, as they come.
	// Any error of next ends it with that error.
	WriteStream(ctx context.Context, t Txn, table *meta.Table, next Stream) (Written, error)
	// Commit asks for COMMITTED and waits a while for VISIBLE. After a *TokensTaken
	// the same owner may write and commit again.
	Commit(ctx context.Context, t Txn, w Written, loadedRows int64) (Outcome, error)
	// Abort ends a transaction; nothing of it was acknowledged. That it is
	// aborted or unknown already is success.
	Abort(ctx context.Context, t Txn, reason string) error
	// TakeOver makes the caller the owner of a group: what it writes replaces what
	// was written before. Blocked leaves the group to its other holder for now.
	// The state is txn.Unknown if the FSM knows no such group.
	TakeOver(ctx context.Context, r TakeOverRequest) (Txn, txn.State, error)
	// Convert maps rows of a WAL, whose columns are h.Columns, to the table's
	// present schema by column id. That schema is at least as new as at t's take-over.
	Convert(ctx context.Context, t Txn, h *wal.Header, rows *block.Block) (*meta.Table, *block.Block, error)
	// Release reports that the WALs of groups are gone for good. A group that
	// is unknown or released already is not an error.
	Release(ctx context.Context, txnIDs []int64) error
}

// Stream gives the blocks of one load, then io.EOF.
type Stream func(ctx context.Context) (*block.Block, error)
