package clone

import (
	"context"
	"errors"
	"fmt"
	"io"

	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Target builds beside a replica what the replica lacks, and switches it in at once. A crash before
// that leaves files that no record names. It is used by one goroutine; Close is called once,
// whatever came before.
type Target struct {
	into *storage.Clone
	// inline is the size of the rows that wait in memory.
	inline int64
	// importedIndex says that at least a part of a key index has arrived.
	importedIndex bool
}

// Begin prepares a clone into a replica. Its arguments and errors are those of
// storage.Engine.BeginClone. The caller first checks whether the replica is Complete.
func Begin(ctx context.Context, e *storage.Engine, partitionID, base int64, r storage.TabletReplica) (*Target, error) {
	into, err := e.BeginClone(ctx, partitionID, base, r)
	if err != nil {
		return nil, err
	}
	return &Target{into: into}, nil
}

// Adopt is Begin for a complete replica that takes over the stubs of another. Its arguments and errors are those of storage.Engine.BeginAdoption.
func Adopt(ctx context.Context, e *storage.Engine, partitionID int64, r storage.TabletReplica, version int64) (*Target, error) {
	into, err := e.BeginAdoption(ctx, partitionID, r, version)
	if err != nil {
		return nil, err
	}
	return &Target{into: into}, nil
}

// Complete reports whether the replica lacks nothing through a version.
func (c *Target) Complete(version int64) bool { return c.into.Hole == 0 && c.into.Through >= version }

// Least is the version that a source must have to be of use, if version is wanted. The switch
// removes what the replica has published above its hole, and the metadata count on those versions.
func (c *Target) Least(version int64) int64 { return max(version, c.into.Least) }

// Ends are the versions, ascending, after which the source's rowsets can begin.
func (c *Target) Ends() []int64 { return c.into.Ends }

// Replica is the replica as it is now.
func (c *Target) Replica() replica.Info {
	info, _ := c.into.Replica.Info() // the report of a dropped one is ignored
	return info
}

// Add takes the source's next rowset and its data from r, which must end after them. They are
// checked against the record. A file is durable when Add returns. Inline rows wait in memory
// until Finish, and those beyond storage.Options.InlineBatchBytes become files.
func (c *Target) Add(ctx context.Context, rs Rowset, r io.Reader) error {
	t := c.into.Replica
	if len(rs.Record) == 0 {
		return c.addIndex(ctx, rs, r)
	}
	rec, err := c.record(rs)
	if err != nil {
		return err
	}
	// An adoption may use the reserve, since it frees more than it takes.
	if err := t.Root.CheckSpace(rs.Bytes, c.into.Adopts); err != nil {
		return err
	}
	var data []byte
	if rec.Kind == rowset.File {
		data, err = t.Store.CopyFile(ctx, rec, r)
	} else {
		data, err = c.readInline(ctx, rec, r)
	}
	if err == nil {
		err = c.into.Add(ctx, &tablet.Rowset{Record: *rec}, data)
	}
	if err != nil {
		return fmt.Errorf("cannot clone a rowset of tablet %d: %w", t.TabletID, err)
	}
	return nil
}

// record is the one that the rowset gets here. Ids are never used again, so it has a new one.
func (c *Target) record(rs Rowset) (*rowset.Record, error) {
	t := c.into.Replica
	rec, err := rowset.DecodeRecord(rs.Record)
	if err != nil {
		return nil, err
	}
	if rowset.HashColumns(rs.Columns) != rec.ColumnsID || rec.TabletID != t.TabletID || rec.PartitionID != t.PartitionID ||
		rec.DiskBytes() != rs.Bytes || rec.Start < 2 || rec.Start > rec.End {
		return nil, doriserr.New(doriserr.Corrupt, "rowset %s arrived with a record that does not match tablet %d", rec.ID, t.TabletID)
	}
	rec.ReplacedBy, rec.ReplacedAtMs = rowset.ID{}, 0
	rec.Columns, err = c.into.Columns.Need(t.Root, rec.ColumnsID, rs.Columns)
	return &rec, errors.Join(err, c.into.NewID(&rec.ID))
}

// readInline returns the rowset's rows, or the sums of the file that it has made of them.
func (c *Target) readInline(ctx context.Context, rec *rowset.Record, r io.Reader) ([]byte, error) {
	// One byte more shows that there are too many.
	data, err := io.ReadAll(io.LimitReader(rowfile.Until(ctx, r), rec.Bytes+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != rec.Bytes || rowset.Checksum(data) != rec.Checksum {
		return nil, doriserr.New(doriserr.Corrupt, "its data arrived damaged: their length or checksum differs")
	}
	if rec.Delete == nil && c.inline+rec.Bytes > c.into.InlineBytes {
		return c.into.Replica.Store.WriteEncoded(ctx, rec, data)
	}
	c.inline += rec.Bytes
	return data, nil
}

func (c *Target) addIndex(ctx context.Context, rs Rowset, r io.Reader) error {
	if err := c.into.Replica.Root.CheckSpace(2*rs.Bytes, c.into.Adopts); err != nil {
		return err
	}
	c.importedIndex = true
	return c.into.ImportIndex(rowfile.Until(ctx, r), rs.Bytes, rs.Sorted)
}

// Finish is storage.Clone.Finish.
func (c *Target) Finish(ctx context.Context, keep, through int64) (int64, error) {
	return c.into.Finish(ctx, keep, through)
}

// Close ends the clone, and removes what has arrived unless it was switched in. It may be called again.
func (c *Target) Close() error {
	into := c.into
	if into == nil {
		return nil
	}
	c.into = nil
	defer into.End()
	if into.MayBeDurable {
		return nil
	}
	for _, rs := range into.Rowsets {
		if rs.Kind == rowset.File {
			into.Replica.Store.Remove(rs.ID)
		}
	}
	if !c.importedIndex {
		return nil
	}
	b := into.Index.DB.NewBatch()
	defer b.Close()
	return into.Index.Runs.Detach(func() error { return errors.Join(into.Index.Clear(b), into.Index.Apply(b)) })
}
