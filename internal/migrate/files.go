// Package migrate brings what early releases stored into today's form, so that no other code has to know the old one.
// Releases 0.1.0 and 0.2.0 wrote their files with DuckDB, and those up to 0.4.0 stored views as they were written.
//
// A node migrates what it has before it serves, but only at the floor (meta.MinLevel), since an operator may
// still go back until then. Old files also arrive later in clones and backups, and old views in backups.
package migrate

import (
	"cmp"
	"context"
	"errors"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fsutil"
	"dorisgo/query/duck"
	"dorisgo/storage/repair"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Files rewrites the files that DuckDB wrote.
type Files struct {
	// Duck must be allowed to read the storage roots. It is not used until there is such a file.
	Duck *duck.DB
}

// Convert is a rowio.Converter. The rowset keeps its id, by which a commit may have named it. So the new file waits
// beside the old one until the record describes it, and a start finishes the exchange if a crash comes in between.
func (m Files) Convert(ctx context.Context, s *rowio.Store, rs *tablet.Rowset, save func(rec *rowset.Record, sums []byte) error) error {
	if rs.Kind != rowset.File || rs.Cold() {
		return nil
	}
	file := s.File(rs)
	unknown := readFooter(file)
	if unknown == nil {
		return nil
	}
	// DuckDB would turn damage into wrong rows with sound checksums.
	if err := filesum.Verify(ctx, file.Path, file.Source); err != nil || !errors.Is(unknown, parquet.ErrForeign) {
		return cmp.Or(err, unknown)
	}
	// It may use the reserve, since the old file goes at once.
	if err := s.Root.CheckSpace(rs.FileBytes, true); err != nil {
		return err
	}
	rec := rs.Record
	rec.ID[0]++ // any name that no record has
	sums, err := s.WriteFile(ctx, &rec, m.rowsOf(ctx, rs, file))
	if err != nil {
		return err
	}
	next := repair.NextPath(file.Path, rec.FileChecksum)
	if err := fsutil.Rename(s.Root.FS, s.Path(rec.ID), next); err != nil {
		return err
	}
	rec.ID = rs.ID
	rec.Grown += max(rec.FileBytes-rs.FileBytes, 0) // or retention by size would drop partitions for it
	if err := save(&rec, sums); err != nil {
		return err
	}
	return fsutil.Rename(s.Root.FS, next, file.Path)
}

// readFooter does without the file's sums, since making them may take a pass over all of it.
func readFooter(f rowfile.File) error {
	raw, err := f.Source.Open(f.Path)
	if err != nil {
		return err
	}
	defer raw.Close()
	_, err = parquet.Open(raw, f.Bytes, f.Columns)
	return err
}

// rowsOf describes the new file. The rows of a load keep their positions, which are their addresses in a UNIQUE tablet.
func (m Files) rowsOf(ctx context.Context, rs *tablet.Rowset, f rowfile.File) *rowfile.Spec {
	spec := &rowfile.Spec{Columns: f.Columns}
	if merged := rs.TxnID == 0; merged {
		spec.SortKey = rowset.KeyColumns(f.Columns)
		if value.Aggregated(f.Columns) {
			spec.Columns = rowfile.Ranked(f.Columns)
		}
	}
	in := duck.TableInput{Name: "t", Columns: spec.Columns, Files: []duck.File{{Path: f.Path, Rows: f.Rows}}}
	spec.Blocks = m.Duck.Blocks(ctx, &duck.Query{SQL: "FROM t", Tables: []duck.TableInput{in}, Types: value.Types(spec.Columns), Wide: true, Unjoined: true})
	return spec
}
