package write

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// admit refuses a client's rows if they are beyond a quota, or if one of them is too large.
func (w *Writer) admit(t *meta.Table, rows *block.Block) error {
	return cmp.Or(w.checkQuota(t, rows), w.checkSize(t, rows))
}

// admitToBatch is admit for a load that joins a group or a draft. The load has either rows, whose size the caller checks,
// or encoded rows. Those stay as they came, and the result is nil, unless a check or the partitions need their values.
func (w *Writer) admitToBatch(t *meta.Table, rows *block.Block, encoded []byte) (_ *block.Block, err error) {
	if _, share := w.rowLimits(t); rows == nil && (len(encoded) > share || t.Rewrite != nil || t.Partitioned()) {
		if rows, err = decode(t, encoded); err != nil {
			return nil, err
		}
		if err := w.checkSize(t, rows); err != nil {
			return nil, err
		}
	}
	return rows, cmp.Or(w.checkQuota(t, rows), checkRowsFit(t, rows))
}

// checkQuota refuses rows for a database that is at its quota. It is asked before a load is acknowledged, and never
// for the rows of a WAL. What frees space passes: deletes, and the histories that retention waits for.
// rows is nil if they are not decoded.
func (w *Writer) checkQuota(t *meta.Table, rows *block.Block) error {
	db, _ := w.Tables.Catalog.DatabaseByID(t.DBID)
	if err := db.CheckNotFull(); err != nil && !t.IsHistory && (rows == nil || !onlyDeletes(t, rows)) {
		return err
	}
	return w.checkAwaited(db, t, rows)
}

// checkAwaited refuses the rows that would be filtered only because a quota or metadata_memory_limit holds back their partition.
func (w *Writer) checkAwaited(db *meta.Database, t *meta.Table, rows *block.Block) error {
	if rows == nil || partition.HeldBack(db, t) == nil {
		return nil
	}
	whole, ok := w.Tables.Catalog.TableByID(t.ID) // t may have only the partitions of an overwrite
	if !ok {
		return nil
	}
	locator := partition.NewLocator(whole, whole.Epoch)
	locator.Columns = t.Partitioning.Columns // the rows have t's schema
	if bounds := partition.HeldBack(db, whole); bounds == nil || !locator.LacksWithin(bounds, rows) {
		return nil
	}
	if db == nil || db.ReplicaQuota == 0 {
		return doriserr.New(doriserr.OverQuota, "table %s lacks the dynamic partition for some rows, because the metadata has reached metadata_memory_limit: "+
			"drop tables or partitions with FORCE, or give the nodes more memory, and load again after the partition is made", t.Name)
	}
	return doriserr.New(doriserr.OverQuota, "table %s lacks the dynamic partition for some rows, and database %s has a quota of %d replicas: "+
		"load again later. At the quota, drop partitions or tables, or have it raised by ALTER DATABASE ... SET REPLICA QUOTA. "+
		"SHOW DYNAMIC PARTITION TABLES says whether the quota or metadata_memory_limit refuses the partition", t.Name, db.Name, db.ReplicaQuota)
}

// Reserve has the partitions of some rows made, and fails if a quota or metadata_memory_limit refuses them, or if
// the leader does not answer. The rows' load finds other failures. rows need only the partition columns.
func (w *Writer) Reserve(ctx context.Context, t *meta.Table, rows *block.Block) error {
	if !t.Partitioning.Auto {
		db, _ := w.Tables.Catalog.DatabaseByID(t.DBID)
		return w.checkAwaited(db, t, rows)
	}
	_, err := w.Sink.Cover(ctx, t, 0, rows)
	if doriserr.Is(err, doriserr.OverQuota) || doriserr.Is(err, doriserr.Timeout) {
		return err
	}
	return nil
}

// repeatedAtQuota returns the transaction that has the rows of a load which has failed with err, if a quota has refused
// a repeat. Otherwise it returns nil. unread has the rest of the load's rows, and may be nil.
func (w *Writer) repeatedAtQuota(ctx context.Context, t *meta.Table, token Token, unread Blocks, err error) *txn.Holder {
	if token.Key == 0 || !doriserr.Is(err, doriserr.OverQuota) {
		return nil
	}
	for unread != nil { // the token's checksum needs all rows
		_, err := unread.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil
		}
	}
	// The first try may be in an open group, whose tokens the leader learns only at its commit. A failed wait leaves the refusal.
	tx, failed := w.begin(ctx, internalBegin(t, time.Minute))
	if failed == nil {
		_, _ = w.Sink.AwaitEarlier(ctx, tx, w.Sink.VisibleWait)
		w.abort(ctx, tx, err)
	}
	stored, _, _ := w.Sink.CheckToken(ctx, t.ID, token.WithSum(), checkTokenWait)
	return stored
}

func onlyDeletes(t *meta.Table, rows *block.Block) bool {
	sign := slices.IndexFunc(t.Stored(), func(c value.Column) bool { return c.DeleteSign })
	for row := range rows.Rows() {
		if sign < 0 || rows.Col(sign).Int64(row) == 0 {
			return false
		}
	}
	return true
}
