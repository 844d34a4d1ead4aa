package rowio

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"

	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// DamageError says that the data of a rowset are not what its record says.
type DamageError struct {
	Rowset *tablet.Rowset
	err    error
}

// Error says what is wrong.
func (e *DamageError) Error() string { return e.err.Error() }

// Unwrap is an error of kind doriserr.Corrupt.
func (e *DamageError) Unwrap() error { return e.err }

func damaged(rs *tablet.Rowset, what string) error {
	return &DamageError{rs, corrupt("the data of rowset %s of tablet %d is %s", rs.ID, rs.TabletID, what)}
}

// IsDamage reports whether an error says that the data of a rowset are damaged.
func IsDamage(err error) bool {
	_, ok := errors.AsType[*DamageError](err)
	return ok
}

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, format, args...)
}

// Check reads all local data of rowsets, and compares them with the records.
func (r *Reader) Check(ctx context.Context, rowsets ...*tablet.Rowset) (err error) {
	for i := 0; i < len(rowsets) && err == nil; i++ {
		if rowsets[i].Kind == rowset.Inline {
			err = r.eachInline(ctx, rowsets[i:i+1], func(*tablet.Rowset, []byte) error { return nil })
		} else {
			_, err = r.Store.CheckFile(ctx, rowsets[i])
		}
	}
	return err
}

// A rowset's record has one checksum for its whole file, and readers ask for ranges. So the sums of
// the file's blocks are stored too, where an inline rowset has its rows, and every read is compared
// with them. Where they are missing, as for the files of earlier releases, one pass over the file makes them.

// sumsHeader begins the stored sums of a file, and ties them to its record.
func sumsHeader(rec *rowset.Record) []byte {
	return binary.LittleEndian.AppendUint32([]byte{record.Version}, rec.FileChecksum)
}

func encodeSums(rec *rowset.Record, sums filesum.Sums) []byte {
	return append(sumsHeader(rec), sums.Blocks...)
}

// storedSums reports false if the root has none that fit the record.
func (s *Store) storedSums(rs *tablet.Rowset) (filesum.Sums, bool, error) {
	v, err := s.Root.Get(record.DataKey(s.TabletID, rs.TxnID, rs.ID))
	blocks, ok := bytes.CutPrefix(v, sumsHeader(&rs.Record))
	if !ok {
		return filesum.Sums{}, false, err
	}
	sums := filesum.Sums{Size: rs.FileBytes, Blocks: blocks}
	return sums, sums.Complete(), nil
}

// Sums returns the sums of a rowset's file. The tablet's lock is not held.
func (s *Store) Sums(ctx context.Context, rs *tablet.Rowset) (filesum.Sums, error) {
	if sums, ok, err := s.storedSums(rs); ok || err != nil {
		return sums, err
	}
	sums, err := s.CheckFile(ctx, rs)
	if err != nil {
		return sums, err
	}
	return sums, s.KeepSums(rs, encodeSums(&rs.Record, sums))
}

// source is for the readers of a rowset's file.
func (s *Store) source(rs *tablet.Rowset) *filesum.Source {
	return &filesum.Source{
		Open: func(path string) (filesum.File, error) { return s.Root.FS.Open(path) },
		Sums: func(ctx context.Context) (filesum.Sums, error) { return s.Sums(ctx, rs) },
		Damaged: func(how string) error {
			if how == filesum.Unreadable {
				s.Root.NoteReadError(s.Path(rs.ID))
			}
			return damaged(rs, how)
		},
		Expand: s.expand(rs),
	}
}

// CheckFile reads a rowset's file through, and compares it with the record.
func (s *Store) CheckFile(ctx context.Context, rs *tablet.Rowset) (filesum.Sums, error) {
	sums, whole, err := rowfile.Sum(ctx, s.Root.FS, s.Path(rs.ID))
	if err == nil && (sums.Size != rs.FileBytes || rs.FileChecksum != 0 && whole != rs.FileChecksum) {
		return sums, damaged(rs, "damaged")
	}
	if err == nil {
		s.Root.NoteRead(s.Path(rs.ID))
	}
	return sums, s.source(rs).Blame(err)
}
