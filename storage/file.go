package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/filesum"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
)

// writeFile makes a rowset's Parquet file, durably: it is written under a temporary name, then
// come fsync, rename and the directory's fsync. The caller records it afterwards. A failed
// fsync is never repeated: the file goes and the write fails. The file must get rec.Rows rows,
// unless they are folded. It sets the record's fields that describe the file, and returns the
// sums that are stored with the record.
func (e *Engine) writeFile(ctx context.Context, t *tabletState, rec *rowset.Record, spec *rowfile.Spec) ([]byte, error) {
	if e.opts.FieldsOf != nil {
		spec.Words = e.opts.FieldsOf(rec.PartitionID)
	}
	var sums filesum.Sums
	err := e.makeFile(t, rec.ID, func(tmp string) error {
		info, err := e.codec.Write(ctx, tmp, spec)
		if err != nil {
			return err
		}
		if spec.Runs != nil {
			rec.Rows, rec.Bytes = info.Rows, info.RowBytes
		} else if info.Rows != rec.Rows {
			return corrupt("%d rows were written instead of %d", info.Rows, rec.Rows)
		}
		rec.Kind = rowset.File
		sums, rec.FileChecksum, err = rowfile.Sum(ctx, t.root.FS, tmp)
		rec.FileBytes = sums.Size
		return err
	})
	return encodeSums(rec, sums), err
}

// encodedSpec describes the file of a rowset whose rows are data, in the block codec.
func encodedSpec(m *RowsetMeta, data []byte) *rowfile.Spec {
	return &rowfile.Spec{Columns: m.Columns, Blocks: rowfile.One(decodeAs(data, m.Columns, m.Columns))}
}

// storeFile is writeFile for a file that another has made.
func (e *Engine) storeFile(t *tabletState, rec *rowset.Record, data []byte) ([]byte, error) {
	var sums filesum.Sums
	_, _ = sums.Write(data) // never fails
	return encodeSums(rec, sums), e.makeFile(t, rec.ID, func(tmp string) error {
		f, err := e.fs.Create(tmp, vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		// A vfs.File may change what it is given to write, and other replicas get the same bytes.
		_, err = io.Copy(struct{ io.Writer }{f}, struct{ io.Reader }{bytes.NewReader(data)})
		return errors.Join(err, f.Close())
	})
}

// makeFile gives a rowset's file its name once write has written it under
// another one. All of it is durable on return, and gone after an error.
func (e *Engine) makeFile(t *tabletState, id RowsetID, write func(tmp string) error) (err error) {
	r := t.root
	if err := r.Err(); err != nil {
		return err
	}
	path := r.file(t.id, id)
	tmp := path + tmpSuffix
	defer func() {
		if err != nil {
			r.Unlink(tmp)
			r.Unlink(path)
			err = fmt.Errorf("cannot write rowset file %s: %w", path, err)
		}
	}()
	if err := e.makeTabletDir(t); err != nil {
		return err
	}
	if err := write(tmp); err != nil {
		return err
	}
	f, err := e.fs.OpenReadWrite(tmp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	return fsutil.Rename(e.fs, tmp, path)
}

// makeTabletDir makes a tablet's directory, durably. The lock keeps others from
// using it before it is durable.
func (e *Engine) makeTabletDir(t *tabletState) error {
	t.root.dirMu.Lock()
	defer t.root.dirMu.Unlock()
	if _, ok := t.root.dirs[t.id]; ok {
		return nil
	}
	dir := t.root.tabletDir(t.id)
	if err := e.fs.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := fsutil.SyncDir(e.fs, e.fs.PathDir(dir)); err != nil {
		return err
	}
	t.root.dirs[t.id] = struct{}{}
	return nil
}
