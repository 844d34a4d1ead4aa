package rowio

import (
	"context"
	"errors"
	"io"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// A stub keeps the filters of grams only if all its filters then take at most one part in filterShare of the file's size.
const filterShare = 6

// Upload copies a rowset's file to S3, making split documents whole, and writes its stub. out is a copy of the rowset's
// record with a new id and an Object, and gets the sizes and checksums. Upload reads both objects back, and returns the stub's sums.
func (s *Store) Upload(ctx context.Context, rs *tablet.Rowset, out *rowset.Record) (stubSums []byte, err error) {
	file, reader, err := rowfile.Open(ctx, s.File(rs))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content := cold.Copy(file, rs.FileBytes)
	if reader.IsSplit() { // or Iceberg's readers would need a copy of the object on the disk
		content = reader.WriteWhole
	}
	sums, whole, err := s.Objects.Upload(ctx, out, cold.Rows, content)
	if err != nil {
		return nil, err
	}
	out.Object.Bytes, out.Object.Checksum = sums.Size, whole
	var object io.ReaderAt = file
	if reader.IsSplit() {
		object = s.Objects.OpenUploaded(ctx, out, sums)
		reader, err = parquet.Open(object, sums.Size, rs.Columns)
	} else if rs.FileChecksum != 0 && whole != rs.FileChecksum {
		err = damaged(rs, "damaged")
	}
	if err != nil {
		return nil, err
	}
	stub, size := cold.NewStub(object, sums, reader.Metadata(rs.FileBytes/filterShare))
	out.FileBytes, out.FileChecksum, out.Grown = size, 0, 0
	if err := s.Root.CheckSpace(size, true); err != nil {
		return nil, err
	}
	stubSums, err = s.CopyFile(ctx, out, stub)
	if err != nil {
		return nil, err
	}
	if err := s.uploadStub(ctx, out); err != nil {
		s.Remove(out.ID)
		return nil, err
	}
	return stubSums, nil
}

// uploadStub also proves that the disk returns the stub as it was written.
func (s *Store) uploadStub(ctx context.Context, rec *rowset.Record) error {
	f, err := s.Root.FS.Open(s.Path(rec.ID))
	if err != nil {
		return err
	}
	_, whole, err := s.Objects.Upload(ctx, rec, cold.Stub, cold.Copy(f, rec.FileBytes))
	if err == nil && whole != rec.FileChecksum {
		err = corrupt("the disk returns other bytes for %s than it was given", s.Path(rec.ID))
	}
	return errors.Join(err, f.Close())
}

// RestoreStub replaces a cold rowset's stub by its copy in S3, if it is damaged.
func (s *Store) RestoreStub(ctx context.Context, rs *tablet.Rowset) error {
	if _, err := s.CheckFile(ctx, rs); !IsDamage(err) {
		return err
	}
	rec := rowset.Record{Meta: rs.Meta, FileBytes: rs.FileBytes, FileChecksum: rs.FileChecksum, Object: rs.Object}
	body, err := s.Objects.Download(ctx, &rec, cold.Stub)
	if err != nil {
		return err
	}
	_, err = s.CopyFile(ctx, &rec, body)
	return errors.Join(err, body.Close())
}

// expand is filesum.Source.Expand for a cold rowset.
func (s *Store) expand(rs *tablet.Rowset) func(context.Context, filesum.File) (filesum.File, error) {
	if !rs.Cold() {
		return nil
	}
	return func(ctx context.Context, stub filesum.File) (filesum.File, error) {
		f, err := s.Objects.Open(ctx, &rs.Record, stub)
		if err != nil {
			return nil, err
		}
		return f, nil
	}
}

// Folded yields one row of cols for each key in some rowsets of an AGGREGATE tablet. cols need not include the keys.
// It leaves out the keys that are not within a domain of cols.
func (s *Live) Folded(ctx context.Context, rowsets []*tablet.Rowset, cols []value.Column, within domain.Columns) rowfile.Blocks {
	stored := rowset.Keys(tablet.Newest(rowsets).Columns, cols...)
	for _, c := range cols {
		if i := block.PlaceOf(stored, c.UniqueID); i >= 0 && c.Aggregation == value.Sum {
			stored[i].Name, stored[i].Type = c.Name, c.Type // it may have been widened since the last load
		}
	}
	return sequence(func(emit func(*block.Block) error) error {
		runs, err := s.RunsOf(ctx, rowsets)
		for i := range runs {
			runs[i].Keep = keysWithin(within, rowfile.Ranked(stored), cols)
		}
		if err == nil {
			err = each(s.Store.Codec.Fold(ctx, runs, stored, s.Store.Codec.RefuseLarge()), projected(stored, cols, emit))
		}
		return s.noted(err)
	})
}

// keysWithin filters rows with the columns have. It ignores the domain's other columns, whose values a fold changes.
func keysWithin(within domain.Columns, have, cols []value.Column) rowfile.Filter {
	return func(b *block.Block, _ int) (*block.Block, error) {
		for i, set := range within {
			if !cols[i].Key {
				continue
			}
			key, err := b.Project(have, cols[i:i+1])
			if err != nil {
				return nil, err
			}
			c := key.Col(0)
			b = b.Where(func(row int) bool { return set.Has(c.Raw(row), c.IsNull(row)) })
		}
		return b, nil
	}
}

// withoutCold is the tablet as if it had only its local rowsets.
func (s *Live) withoutCold() *Live {
	r := *s.Reader
	r.Rowsets = slices.DeleteFunc(slices.Clone(r.Rowsets), func(rs *tablet.Rowset) bool { return rs.Cold() })
	return &Live{Reader: &r, dead: s.dead}
}
