package dispatch

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// TableFiles is a table at one visible moment, as Parquet files on backends. Calls share
// what it points to, so none of it may be changed.
type TableFiles struct {
	Table *meta.Table
	// Moment is the index of the log at which Table and Versions were read. It rises with
	// changes of other tables too. RenewFiles takes it.
	Moment uint64
	// Versions are the visible versions of Table.Partitions, in their order.
	Versions []int64
	// Until is how long the files stay readable unless they are read or renewed.
	Until time.Time
	// Files are in the order of partitions, tablets and versions. The same versions may
	// have other files in the next call, after a compaction or a failover.
	Files []File
}

// File is a pinned file, and the backend that serves it.
type File struct {
	BackendID int64
	*bepb.PinnedFile
}

// PinFiles lists the files of a table, from one replica of each tablet, and pins them for user.
// It catches up first, so they have all rows that were visible anywhere when it was called.
func (d *Dispatcher) PinFiles(ctx context.Context, user string, tableID int64) (*TableFiles, error) {
	return nil, doriserr.New(doriserr.Internal, "files cannot be pinned yet")
}

// RenewFiles extends the pins that user got at a TableFiles.Moment, on whichever frontend, and
// returns how long they last now. A moment of 0 stands for the user's latest.
func (d *Dispatcher) RenewFiles(ctx context.Context, user string, tableID int64, moment uint64) (time.Time, error) {
	return time.Time{}, doriserr.New(doriserr.Internal, "files cannot be pinned yet")
}
