package storage

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/cold"
	"dorisgo/storage/compaction"
	"dorisgo/storage/disk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Root names a storage root.
type Root struct {
	// Path is an absolute directory that nothing else uses.
	Path string
}

// Options configure an Engine. A zero field takes the default.
type Options struct {
	// FS is the disk, by default the real one.
	FS    vfs.FS
	Roots []Root
	// AcceptLoss names the roots that may start empty if their Pebble is missing.
	AcceptLoss []disk.UUID
	// Files writes and reads the Parquet files, on FS. It has the sizes for 1 GiB of memory by default.
	Files rowfile.Codec
	// WrapCodec lets a test hold up or fail the calls of Files; nil for none.
	WrapCodec func(rowio.Codec) rowio.Codec
	// Fetch is rowio.Reader.Fetch for lookups and partial updates; nil for none. Its snapshot knows of no dead rows.
	Fetch func(context.Context, *Snapshot, rowio.Fetch) (done bool, err error)
	rowio.Layout
	// RecordsGrowth reports whether a partition's compactions set rowset.Record.Grown; nil for never.
	RecordsGrowth func(partitionID int64) bool
	// Objects reaches the files of cold rowsets. By default it knows no resource.
	Objects *cold.Client
	Logger  *slog.Logger
	// Rand gives UUIDs and rowset ids, by default crypto/rand. It is read by
	// several goroutines at once.
	Rand io.Reader
	// Now is the wall clock, which ages replaced rowsets and trash.
	Now func() time.Time
	// Fatal is told that a root's Pebble met an I/O error, after which nothing
	// that it acknowledged later could be believed. It is called for the last root in
	// service, and for any during Open: with others left the engine continues without
	// the root (see Run). The default writes to standard error and ends the process
	// with code 3. If Fatal returns, the root stays out of service: each call that
	// needs it fails.
	Fatal func(root, msg string)

	// InlineLimitBytes is the size from which a rowset becomes a Parquet file
	// at once; default 1 MiB.
	InlineLimitBytes int64
	// InlineBatchBytes bounds the inline rowsets of one call on one root: the
	// largest ones beyond it become files; default 16 MiB.
	InlineBatchBytes int64
	// MaxPublishes is how many publishes may hold megabytes of rows at a time, and how many
	// more may hold a step's worth. Small ones are not counted. Default 8.
	MaxPublishes int
	// MinFreeBytes is the floor of free space on a root: below it WritePending
	// is refused, and a quarter of it is kept even from replay, so that Pebble
	// never meets a full disk; default 1 GiB, negative for none.
	MinFreeBytes int64
	// BallastBytes is the size of each root's ballast file, space that is given up
	// when the root comes to its last: by default 64 MiB, more as Pebble grows, at most
	// 1 GiB and a hundredth of the disk; negative for none. Without a floor there is none
	// either.
	BallastBytes int64
	// FullPercent is storage_flood_stage_usage_percent: a root whose disk is used
	// to a higher share gets no new tablets while another one has room; default 90.
	FullPercent int
	// CacheBytes is for Pebble's blocks and the runs of key indexes, shared by the roots; default 32 MiB.
	CacheBytes int64
	// MemTableBytes is each root's memtable; by default 8 to 32 MiB, as CacheBytes and
	// MinFreeBytes allow.
	MemTableBytes uint64
	// SyncAtOnce keeps a load's fsync from waiting for other loads. A fake clock needs that, since the wait is under locks.
	SyncAtOnce bool

	// FlushRowsets and FlushBytes are how many inline rowsets, or bytes of
	// them, a tablet has before a flush makes a file; default 256 and 8 MiB.
	FlushRowsets int
	FlushBytes   int64
	// FlushMaxBytes bounds what one file is made from; default 64 MiB.
	FlushMaxBytes int64
	// CompactMinFiles is how many neighbouring files of about one size start a
	// compaction; default 8.
	CompactMinFiles int
	// CompactMaxBytes bounds what one compaction makes, in bytes of rows; files
	// of more than half of that are left alone; by default it depends on the tablet (compaction.Policy).
	CompactMaxBytes int64
	// TimeSeries tells a partition's time-series policy, false if it is compacted
	// by size as the two options above say; nil for never. It may be asked often and
	// change its answers.
	TimeSeries func(partitionID int64) (compaction.TimeSeries, bool)
	// Convert is for ConvertFiles and for the files that clones bring; nil converts nothing.
	Convert rowio.Converter
	// OnlyReplica reports whether a tablet has no replica elsewhere; nil for never. It is asked
	// only of damaged ones.
	OnlyReplica func(tabletID int64) bool
	// Replaceable returns, in order, the tablets that another backend has complete right now; nil for none.
	// It is called only after an error of a disk.
	Replaceable func(context.Context) ([]int64, error)
	// MaxVersions is max_tablet_version_num: how many rowsets a tablet may have
	// before writes to it are refused; default 2000.
	MaxVersions int
	// StaleSweep is how long replaced rowsets stay readable; default 300 s, negative
	// for not at all.
	StaleSweep time.Duration
	// RowsetMemory is for the records of rowsets until then. SlowDown paces the writes to fit; 0 is no limit.
	RowsetMemory int64
	// DeadRowsMemory is for what queries have learned about the dead rows of UNIQUE tablets; default 64 MiB.
	DeadRowsMemory int64
	// TrashExpire is trash_file_expire_time_sec; default 3 days, negative for
	// at once.
	TrashExpire time.Duration
	// ScrubInterval is how often all data of a tablet are read and compared with
	// their checksums, one tablet at a time; default 7 days, negative for never.
	ScrubInterval time.Duration
	// KeepEntries is how many publish entries of a partition are kept for
	// comparison with repeated publishes; default 1024.
	KeepEntries int64
}

func (o Options) withDefaults() (Options, error) {
	if len(o.Roots) == 0 {
		return o, errors.New("cannot open storage: no storage root is given")
	}
	for i, r := range o.Roots {
		if r.Path == "" || slices.Contains(o.Roots[:i], r) {
			return o, fmt.Errorf("cannot open storage: root %q is empty or given twice", r.Path)
		}
	}
	o.FS = cmp.Or(o.FS, vfs.Default)
	if o.Convert == nil {
		o.Convert = func(context.Context, *rowio.Store, *tablet.Rowset, func(*rowset.Record, []byte) error) error {
			return nil
		}
	}
	o.Files.FS = o.FS
	sized := rowfile.Sized(1 << 30)
	o.Files.GroupBytes = cmp.Or(o.Files.GroupBytes, sized.GroupBytes)
	o.Files.SortBytes = cmp.Or(o.Files.SortBytes, sized.SortBytes)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.Rand = cmp.Or(o.Rand, rand.Reader)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Replaceable == nil {
		o.Replaceable = func(context.Context) ([]int64, error) { return nil, nil }
	}
	if o.Fatal == nil {
		o.Fatal = func(root, msg string) {
			fmt.Fprintf(os.Stderr, "FATAL: storage root %s: %s\n", root, msg)
			os.Exit(3)
		}
	}
	o.InlineLimitBytes = cmp.Or(o.InlineLimitBytes, 1<<20)
	o.InlineBatchBytes = cmp.Or(o.InlineBatchBytes, 16<<20)
	o.MaxPublishes = cmp.Or(o.MaxPublishes, 8)
	o.MinFreeBytes = cmp.Or(o.MinFreeBytes, 1<<30)
	o.FullPercent = cmp.Or(o.FullPercent, 90)
	o.CacheBytes = cmp.Or(o.CacheBytes, 32<<20)
	o.DeadRowsMemory = cmp.Or(o.DeadRowsMemory, 64<<20)
	o.MemTableBytes = cmp.Or(o.MemTableBytes, o.memTableBytes())
	o.FlushRowsets = cmp.Or(o.FlushRowsets, 256)
	o.FlushBytes = cmp.Or(o.FlushBytes, 8<<20)
	o.FlushMaxBytes = cmp.Or(o.FlushMaxBytes, 64<<20)
	o.CompactMinFiles = cmp.Or(o.CompactMinFiles, 8)
	o.MaxVersions = cmp.Or(o.MaxVersions, 2000)
	o.Objects = cmp.Or(o.Objects, new(cold.Client))
	o.StaleSweep = cmp.Or(o.StaleSweep, 300*time.Second)
	o.TrashExpire = cmp.Or(o.TrashExpire, 3*24*time.Hour)
	o.ScrubInterval = cmp.Or(o.ScrubInterval, 7*24*time.Hour)
	o.KeepEntries = cmp.Or(o.KeepEntries, 1024)
	return o, nil
}

// memTableBytes is as large as there is room for, since Pebble then rewrites rows less often.
// A root has up to three memtables, which it takes from the cache, and their logs and tables
// must fit into the quarter of the floor that is kept for Pebble.
func (o Options) memTableBytes() uint64 {
	room := min(o.CacheBytes/int64(8*len(o.Roots)), o.MinFreeBytes/32)
	return uint64(min(max(room, 8<<20), 32<<20))
}
