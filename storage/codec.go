package storage

import (
	"context"

	"dorisgo/storage/compaction"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
)

// These names are for callers that need nothing else of the packages that define them.
type (
	// RowsetID names a rowset.
	RowsetID = rowset.ID
	// RowsetMeta describes a rowset as its coordinator built it.
	RowsetMeta = rowset.Meta
	// File is a Parquet file of a snapshot.
	File = rowfile.File
	// Run is a rowset of an AGGREGATE tablet.
	Run = rowfile.Run
	// Codec writes and reads the files.
	Codec = rowio.Codec
	// TimeSeries is a policy of compaction.
	TimeSeries = compaction.TimeSeries
)

type publishKey struct{}

func forPublish(ctx context.Context) context.Context {
	return context.WithValue(ctx, publishKey{}, true)
}

// ForPublish reports whether a file is read to publish rows. They are committed and cannot
// be refused any more, so the call should neither wait for other work nor fail for lack of memory.
func ForPublish(ctx context.Context) bool { return ctx.Value(publishKey{}) != nil }
