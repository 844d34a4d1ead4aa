package storage

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/filesum"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// A rowset's record has one checksum for its whole file, and readers ask for ranges. So the sums of
// the file's blocks are stored too, where an inline rowset has its rows, and every read is compared
// with them. Where they lack, as for the files of earlier releases, one pass over the file makes them.

// sumsHeader begins the stored sums of a file, and ties them to its record.
func sumsHeader(rec *rowset.Record) []byte {
	return binary.LittleEndian.AppendUint32([]byte{record.Version}, rec.FileChecksum)
}

func encodeSums(rec *rowset.Record, sums filesum.Sums) []byte {
	return append(sumsHeader(rec), sums.Blocks...)
}

// storedSums reports false if the root has none that fit the record.
func (t *tabletState) storedSums(rs *tablet.Rowset) (filesum.Sums, bool, error) {
	v, err := t.root.Get(record.DataKey(t.id, rs.TxnID, rs.ID))
	header := sumsHeader(&rs.Record)
	if len(v) < len(header) || !slices.Equal(v[:len(header)], header) {
		return filesum.Sums{}, false, err
	}
	sums := filesum.Sums{Size: rs.FileBytes, Blocks: v[len(header):]}
	return sums, sums.Complete(), nil
}

// sumsOf returns the sums of a rowset's file. t.mu is not held.
func (t *tabletState) sumsOf(ctx context.Context, rs *tablet.Rowset) (filesum.Sums, error) {
	if sums, ok, err := t.storedSums(rs); ok || err != nil {
		return sums, err
	}
	sums, err := t.checkFile(ctx, rs)
	if err != nil {
		return sums, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || t.graph.Get(rs.ID) == nil {
		return sums, nil // nothing would remove them
	}
	return sums, t.root.Write(func(b *pebble.Batch) error {
		return b.Set(record.DataKey(t.id, rs.TxnID, rs.ID), encodeSums(&rs.Record, sums), nil)
	})
}

// source is for the readers of a rowset's file. Its *damageError is theirs to give to noteDamage.
func (t *tabletState) source(rs *tablet.Rowset) *filesum.Source {
	return &filesum.Source{
		Open:    t.root.open,
		Sums:    func(ctx context.Context) (filesum.Sums, error) { return t.sumsOf(ctx, rs) },
		Damaged: func(how string) error { return damaged(rs, how) },
	}
}

func (r *root) open(path string) (filesum.File, error) { return r.FS.Open(path) }

// checkFile reads a rowset's file through, and compares it with the record.
func (t *tabletState) checkFile(ctx context.Context, rs *tablet.Rowset) (filesum.Sums, error) {
	sums, whole, err := rowfile.Sum(ctx, t.root.FS, t.root.file(t.id, rs.ID))
	if err == nil && (sums.Size != rs.FileBytes || rs.FileChecksum != 0 && whole != rs.FileChecksum) {
		return sums, damaged(rs, "damaged")
	}
	return sums, t.source(rs).Blame(err)
}

// makeSums gives the files of a tablet the sums that they lack, so that no query has to.
func (e *Engine) makeSums(ctx context.Context, t *tabletState) error {
	if ctx.Err() != nil || t.root.Err() != nil {
		return nil
	}
	rowsets := t.refLive()
	defer t.unref(rowsets)
	for _, rs := range rowsets {
		if rs.Kind != rowset.File {
			continue
		}
		if _, err := t.sumsOf(ctx, rs); err != nil {
			return e.noteDamage(t, err)
		}
	}
	return nil
}
