package storage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// conversions is how many files are converted at a time. Each may hold the memory of a merge.
const conversions = 4

// ConvertFiles passes each published and each pending rowset through Options.Convert. Nothing else may use the engine
// meanwhile. It goes on after a failure, and returns the first. Failures lists their tablets.
func (e *Engine) ConvertFiles(ctx context.Context) error {
	var g errgroup.Group
	g.SetLimit(conversions)
	convert := func(t *replica.Replica, rs *tablet.Rowset, stored *rowset.Record, put func(b *record.Batch, rec *rowset.Record, sums []byte)) {
		if t.Dropped() || ctx.Err() != nil {
			return
		}
		g.Go(func() error {
			err := e.opts.Convert(ctx, t.Store, rs, func(rec *rowset.Record, sums []byte) error {
				return t.Root.WriteSync(func(b *record.Batch) {
					put(b, rec, sums)
					b.Then(func() {
						stored.FileBytes = rec.FileBytes
						stored.FileChecksum = rec.FileChecksum
						stored.Grown = rec.Grown
					})
				})
			})
			if err == nil {
				return nil
			}
			err = fmt.Errorf("cannot convert %s: %w", t.Store.Path(rs.ID), t.NoteDamage(err))
			if !rowio.IsDamage(err) { // damage is reported as such, and a clone ends it
				e.failures.note(ctx, failureKey{Converting, t.PartitionID, t.TabletID, 0}, err)
			}
			return err
		})
	}
	for _, t := range e.tablets.sorted() {
		for _, rs := range t.Live() {
			convert(t, rs, &rs.Record, func(b *record.Batch, rec *rowset.Record, sums []byte) {
				b.PutLive(t.Record().Gen, rec)
				b.PutData(rec, sums)
			})
		}
	}
	for _, id := range e.PendingTxns() {
		tx := e.lockTxn(id)
		pending := slices.Collect(maps.Values(tx.rowsets))
		tx.unlock()
		for _, rs := range pending {
			convert(rs.tablet, &tablet.Rowset{Record: rs.Record}, &rs.Record, (*record.Batch).PutPending)
		}
	}
	err := cmp.Or(g.Wait(), ctx.Err())
	for _, t := range e.tablets.sorted() { // see finishRecovery
		err = cmp.Or(err, e.partition(t.PartitionID).lockAndFill(t))
	}
	return err
}
