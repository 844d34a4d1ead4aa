// Package rowio reads and writes the rows of one tablet's rowsets, whether they are inline in Pebble or in
// Parquet files, and checks all that it reads. It knows nothing of the engine's locks: its caller chooses
// the rowsets, keeps them from being removed, and records new ones.
//
// A Store has the tablet's files. A Reader reads some rowsets as they are stored.
// Live adds which rows are dead, and so gives what a query sees and a merge keeps.
package rowio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fsutil"
	"dorisgo/internal/fulltext"
	"dorisgo/storage/cold"
	"dorisgo/storage/disk"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Codec is a rowfile.Codec, or a test's wrapper around one.
type Codec interface {
	Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error)
	Read(ctx context.Context, f rowfile.File, cols []value.Column) rowfile.Blocks
	Fold(ctx context.Context, runs []rowfile.Run, cols []value.Column, limit rowfile.Limiter) rowfile.Blocks
	RefuseLarge() rowfile.Limiter
	FillsSort(rows *block.Block) bool
}

// Converter rewrites a rowset's file with the same rows if it is in a form that no reader here knows. Before the new file takes
// the place of the old one, save gets its record and its sums. After an error that precedes save, the old file is as it was.
type Converter func(ctx context.Context, s *Store, rs *tablet.Rowset, save func(rec *rowset.Record, sums []byte) error) error

// Layout says how the files of each partition are written.
type Layout struct {
	// FieldsOf names the word filters of a partition's files; nil for none.
	FieldsOf func(partitionID int64) []fulltext.Field
	// SeriesOf returns the series key by which compactions group a partition's rows, or nil if it has none.
	SeriesOf func(partitionID int64) parquet.SeriesKey
	// Splits reports whether a partition's files get split VARIANT columns; nil for never.
	Splits func(partitionID int64) bool
}

// Store is where a tablet's rowsets have their data. Its methods may be called at the same time.
type Store struct {
	Layout
	Root     *disk.Root
	TabletID int64
	Codec    Codec
	// Objects reaches the files of cold rowsets.
	Objects *cold.Client
	// NoteDamage gets the errors that Live returns to queries, and may wrap them.
	NoteDamage func(error) error
	// KeepSums stores the sums that were computed for a file without any.
	KeepSums func(rs *tablet.Rowset, sums []byte) error

	dirMu sync.Mutex
	// DirDurable may be set before the first call, if the directory is known to survive a crash.
	DirDurable bool
}

// FileSuffix ends the name of a rowset's file.
const FileSuffix = ".parquet"

// Dir is the directory of the tablet's files.
func (s *Store) Dir() string {
	return s.Root.FS.PathJoin(s.Root.DataDir(), strconv.FormatInt(s.TabletID, 10))
}

// Path is that of a rowset's file.
func (s *Store) Path(id rowset.ID) string {
	return s.Root.FS.PathJoin(s.Dir(), disk.UUID(id).String()+FileSuffix)
}

// Remove removes a file that no durable record names.
func (s *Store) Remove(id rowset.ID) { s.Root.Unlink(s.Path(id)) }

// RemoveOnceDurable removes a rowset's file, if it has one, once the deletion of its record is durable.
func (s *Store) RemoveOnceDurable(rec *rowset.Record) {
	if id := rec.ID; rec.Kind == rowset.File {
		s.Root.AfterDurable(func() { s.Remove(id) })
	}
}

// File is that of a rowset, with all of its rows. If the rowset is cold, only filesum.Open reads them: the path is the stub's.
func (s *Store) File(rs *tablet.Rowset) rowfile.File {
	if d := rs.Derived; d != nil {
		return rowfile.File{Path: d.Path, Source: d.Source, Rows: rs.Rows, Bytes: rs.FileBytes, RowBytes: rs.Bytes, Columns: rs.Columns}
	}
	return rowfile.File{
		Path: s.Path(rs.ID), Rows: rs.Rows, Bytes: rs.ParquetBytes(), RowBytes: rs.Bytes,
		Columns: asStored(rs, rs.Columns), Start: rs.Start, End: rs.End, Source: s.source(rs),
	}
}

// WriteFile makes a rowset's Parquet file, durably: it is written under a temporary name, then
// come fsync, rename and the directory's fsync. The caller records it afterwards. A failed
// fsync is never repeated: the file goes and the write fails. The file must get rec.Rows rows,
// unless they are folded. It sets the record's fields that describe the file, and returns the
// sums that are stored with the record.
func (s *Store) WriteFile(ctx context.Context, rec *rowset.Record, spec *rowfile.Spec) ([]byte, error) {
	if s.FieldsOf != nil {
		spec.Words = s.FieldsOf(rec.PartitionID)
	}
	if s.SeriesOf != nil {
		spec.Series = s.SeriesOf(rec.PartitionID)
	}
	spec.Split = s.Splits != nil && s.Splits(rec.PartitionID)
	var sums filesum.Sums
	err := s.makeFile(rec.ID, func(tmp string) error {
		info, err := s.Codec.Write(ctx, tmp, spec)
		if err != nil {
			return err
		}
		if spec.Runs != nil {
			rec.Rows, rec.Bytes = info.Rows, info.RowBytes
		} else if info.Rows != rec.Rows {
			return corrupt("%d rows were written instead of %d", info.Rows, rec.Rows)
		}
		rec.Kind = rowset.File
		sums, rec.FileChecksum, err = rowfile.Sum(ctx, s.Root.FS, tmp)
		rec.FileBytes = sums.Size
		return err
	})
	return encodeSums(rec, sums), err
}

// WriteEncoded is WriteFile for rows in the block codec.
func (s *Store) WriteEncoded(ctx context.Context, rec *rowset.Record, data []byte) ([]byte, error) {
	b := block.New(value.Types(rec.Columns))
	_, err := block.DecodeAppend(b, data)
	return s.WriteFile(ctx, rec, &rowfile.Spec{Columns: rec.Columns, Blocks: rowfile.One(b, err)})
}

// WriteEmpty is WriteFile for a merged file without rows.
func (s *Store) WriteEmpty(ctx context.Context, rec *rowset.Record) ([]byte, error) {
	rec.Rows, rec.Bytes = 0, 0
	spec := &rowfile.Spec{Columns: rec.Columns, Blocks: func(func(*block.Block, error) bool) {}}
	switch {
	case pk.Unique(rec.Columns):
		spec.Columns = slices.Concat(rec.Columns, rowfile.AddressColumns)
	case value.Aggregated(rec.Columns):
		spec.Blocks, spec.Runs = nil, []rowfile.Run{{Rows: block.New(value.Types(rec.Columns)), Columns: rec.Columns}}
	}
	return s.WriteFile(ctx, rec, spec)
}

// CopyFile is WriteFile for a finished file, which must match its record.
func (s *Store) CopyFile(ctx context.Context, rec *rowset.Record, r io.Reader) ([]byte, error) {
	var sums filesum.Sums
	err := s.makeFile(rec.ID, func(tmp string) error {
		f, err := s.Root.FS.Create(tmp, vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		h := rowset.NewHash()
		// A vfs.File may change what it is given to write, so the hashes come first.
		n, err := rowfile.Copy(ctx, io.MultiWriter(h, &sums, f), io.LimitReader(r, rec.FileBytes+1))
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		if n != rec.FileBytes || rec.FileChecksum != 0 && rec.FileChecksum != h.Sum32() {
			return corrupt("its file arrived damaged: its length or checksum differs")
		}
		rec.FileChecksum = h.Sum32()
		return nil
	})
	return encodeSums(rec, sums), err
}

// makeFile gives a rowset's file its name once write has written it under
// another one. All of it is durable on return, and gone after an error.
func (s *Store) makeFile(id rowset.ID, write func(tmp string) error) (err error) {
	r := s.Root
	if err := r.Err(); err != nil {
		return err
	}
	path := s.Path(id)
	tmp := path + ".tmp"
	defer func() {
		if err != nil {
			r.Unlink(tmp)
			r.Unlink(path)
			err = fmt.Errorf("cannot write rowset file %s: %w", path, err)
		}
	}()
	if err := s.MakeDir(); err != nil {
		return err
	}
	if err := write(tmp); err != nil {
		return err
	}
	f, err := r.FS.OpenReadWrite(tmp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	return fsutil.Rename(r.FS, tmp, path)
}

// MakeDir makes the directory, durably. The lock keeps others from using it before that.
func (s *Store) MakeDir() error {
	s.dirMu.Lock()
	defer s.dirMu.Unlock()
	if s.DirDurable {
		return nil
	}
	if err := s.Root.FS.MkdirAll(s.Dir(), 0o755); err != nil {
		return err
	}
	err := fsutil.SyncDir(s.Root.FS, s.Root.DataDir())
	s.DirDurable = err == nil
	return err
}

// TrashDir moves the directory to the trash, if it exists.
func (s *Store) TrashDir(why string) error {
	s.dirMu.Lock()
	defer s.dirMu.Unlock()
	s.DirDurable = false
	if _, err := s.Root.FS.Stat(s.Dir()); err != nil {
		return unlessMissing(err)
	}
	return s.Root.ToTrash(s.Root.DataDir(), s.Root.FS.PathBase(s.Dir()), why)
}

// RemoveDir removes the directory, if it exists.
func (s *Store) RemoveDir() error {
	s.dirMu.Lock()
	defer s.dirMu.Unlock()
	s.DirDurable = false
	return unlessMissing(s.Root.FS.RemoveAll(s.Dir()))
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
