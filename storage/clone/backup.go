package clone

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/cold"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Piece is the data of one or more consecutive rowsets.
type Piece struct {
	// ID is equal only for equal data, and stays the same as long as the rowsets do, or the object of a cold one.
	ID    [sha256.Size]byte
	Bytes int64
	// Write fails if the data do not match their checksums. The tablet must still be pinned.
	Write func(ctx context.Context, w io.Writer) error
}

// Pinned is a tablet at the moment of a backup.
type Pinned struct{ view *replica.View }

// Pin pins a tablet for Export, which may come much later. Its errors are those of storage.Engine.View.
func Pin(ctx context.Context, e *storage.Engine, partitionID, tabletID, version int64) (*Pinned, error) {
	v, err := e.View(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, err
	}
	if v.Unique() {
		if err := v.Index.Keeps(v.DB, min(version, v.Last)); err != nil {
			return nil, errors.Join(err, v.Close())
		}
	}
	return &Pinned{v}, nil
}

// Close releases the tablet. It may be called again.
func (p *Pinned) Close() error { return p.view.Close() }

// Export describes the tablet as a full clone of exactly its version. Each file is a piece,
// and so are each run of inline rowsets and the key index. A cold rowset becomes an ordinary one, with the bytes of its object.
func (p *Pinned) Export() (rowsets []Rowset, pieces []Piece, err error) {
	v := p.view
	for left := v.Rowsets; len(left) > 0; {
		n := 1
		for n < len(left) && left[0].Kind == rowset.Inline && left[n].Kind == rowset.Inline {
			n++
		}
		run, id := left[:n], sha256.New()
		piece := Piece{Write: func(ctx context.Context, w io.Writer) error { return writeAll(ctx, w, v, run) }}
		for _, rs := range run {
			one := describe(thawed(v.Record(rs)))
			id.Write(one.Record)
			rowsets, piece.Bytes = append(rowsets, one), piece.Bytes+one.Bytes
		}
		id.Sum(piece.ID[:0])
		if o := run[0].Object; o != nil { // replicas share the object, but each clone changes the record
			piece.ID = sha256.Sum256(fmt.Appendf(nil, "object %x %d %d", o.ID[:], o.Bytes, o.Checksum))
		}
		pieces, left = append(pieces, piece), left[n:]
	}
	if !v.Unique() {
		return rowsets, pieces, nil
	}
	version, id := min(v.Version, v.Last), sha256.New()
	index := Piece{Write: func(_ context.Context, w io.Writer) error {
		_, err := v.Index.ExportAt(v.DB, version, w)
		return err
	}}
	index.Bytes, err = v.Index.ExportAt(v.DB, version, id)
	id.Sum(index.ID[:0])
	return append(rowsets, Rowset{Bytes: index.Bytes}), append(pieces, index), err
}

// thawed is the record that a rowset has with its Parquet file on the disk.
func thawed(rec rowset.Record) rowset.Record {
	if o := rec.Object; o != nil {
		rec.FileBytes, rec.FileChecksum, rec.Object = o.Bytes, o.Checksum, nil
	}
	return rec
}

// readRows is read, but gives the object of a cold rowset and not its stub.
func readRows(ctx context.Context, v *replica.View, rs *tablet.Rowset) (io.ReadCloser, error) {
	if !rs.Cold() {
		return read(ctx, v, rs)
	}
	body, err := v.Store.Objects.Download(ctx, &rs.Record, cold.Rows)
	if err != nil {
		return nil, err
	}
	damaged := func() error { return v.Store.Objects.Damaged(ctx, &rs.Record) }
	return &checkedReader{Reader: body, Closer: body, left: rs.Object.Bytes, want: rs.Object.Checksum, hash: rowset.NewHash(), note: damaged}, nil
}

func writeAll(ctx context.Context, w io.Writer, v *replica.View, rowsets []*tablet.Rowset) error {
	for _, rs := range rowsets {
		r, err := readRows(ctx, v, rs)
		if err != nil {
			return err
		}
		_, err = io.Copy(w, r)
		if err := errors.Join(err, r.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Restore fills a replica of a new tablet, durably or not at all, with what Export gave of
// another one. The version stays the same, since row addresses contain versions.
func Restore(ctx context.Context, e *storage.Engine, partitionID int64, r storage.TabletReplica, version int64,
	rowsets []Rowset, data io.Reader,
) (err error) {
	r.FromClone = true
	c, err := Begin(ctx, e, partitionID, version, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	for _, rs := range rowsets {
		if len(rs.Record) == 0 {
			rs.Sorted = true // in the backups of all releases
		} else {
			rec, err := rowset.DecodeRecord(rs.Record)
			if err != nil {
				return err
			}
			if rec.Cold() { // its object belongs to another partition
				return doriserr.New(doriserr.Corrupt, "the snapshot has only the stub of rowset %s, and not its rows", rec.ID)
			}
			rec.PartitionID, rec.TabletID = partitionID, r.TabletID
			rs.Record = rowset.AppendRecord(nil, &rec)
		}
		if err := c.Add(ctx, rs, io.LimitReader(data, rs.Bytes)); err != nil {
			return err
		}
	}
	_, err = c.Finish(ctx, 1, version)
	return err
}
