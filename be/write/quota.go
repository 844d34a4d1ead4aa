package write

import (
	"context"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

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

// checkAwaited refuses the rows that would be filtered only because a quota holds back their partition.
func (w *Writer) checkAwaited(db *meta.Database, t *meta.Table, rows *block.Block) error {
	if rows == nil || t.OfTemporary || awaited(db, t) == nil {
		return nil
	}
	whole, ok := w.Tables.Catalog.TableByID(t.ID) // t may have only the partitions of an overwrite
	if !ok {
		return nil
	}
	if bounds := awaited(db, whole); bounds != nil && partition.AnyWithin(t, bounds, rows) {
		return doriserr.New(doriserr.OverQuota, "table %s lacks the dynamic partition for some rows, and database %s has a quota of %d replicas: "+
			"load again later. At the quota, drop partitions or tables, or have it raised by ALTER DATABASE ... SET REPLICA QUOTA", t.Name, db.Name, db.ReplicaQuota)
	}
	return nil
}

// awaited spans the dynamic partitions that the quota of db may hold back. Without a quota it is nil.
func awaited(db *meta.Database, t *meta.Table) *meta.Bounds {
	if db == nil || db.ReplicaQuota == 0 || t.Hidden() {
		return nil
	}
	return partition.Awaited(t, time.Now())
}

// Reserve has the partitions of some rows made, and fails if a quota refuses the rows. Their load finds other failures.
// rows need only the partition columns.
func (w *Writer) Reserve(ctx context.Context, t *meta.Table, rows *block.Block) error {
	_, err := w.Sink.Cover(ctx, t, 0, rows)
	if err != nil && !doriserr.Is(err, doriserr.OverQuota) {
		db, _ := w.Tables.Catalog.DatabaseByID(t.DBID)
		return w.checkAwaited(db, t, rows)
	}
	return err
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
