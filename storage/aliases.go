package storage

import (
	"dorisgo/storage/compaction"
	"dorisgo/storage/replica"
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
	// ReplicaInfo is a replica as a BE reports it.
	ReplicaInfo = replica.Info
	// BehindError answers a read at a version that this replica lacks.
	BehindError = replica.BehindError
	// View is a tablet at one version, for those who copy it.
	View = replica.View
)
