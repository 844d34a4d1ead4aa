package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"dorisgo/block/parquet"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// ColdState says how far the replica has cooled.
func (t *Replica) ColdState() tablet.ColdState {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.graph.ColdState()
}

// KeptDeletes counts the DELETEs that stay for good, and reports whether the replica has a cold rowset.
func (t *Replica) KeptDeletes() (n int, cold bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n, _ = t.graph.KeptDeletes(t.graph.Last())
	return n, t.graph.ColdState().Files > 0
}

// Cool moves the rows through a visible version to the resource at a location. A stub takes the place of each file
// as the output of a merge does, once mayCool allows that. Files that are being merged are left to the next call.
func (t *Replica) Cool(ctx context.Context, location string, version int64, mayCool func() error) (err error) {
	// A cold file is never merged again. On a full disk it is cooled as it is.
	_, errShrink := t.Shrink(ctx)
	for did := true; did && err == nil; {
		did, _ = t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
			return t.graph.CoolRun(min(version, t.mergeLimit())), func(ctx context.Context, file []*tablet.Rowset) error {
				err = t.coolFile(ctx, file, location, mayCool)
				return err
			}
		})
	}
	if err := cmp.Or(err, errShrink); err != nil && !t.Dropped() {
		return fmt.Errorf("cannot cool tablet %d: %w", t.TabletID, err)
	}
	return nil
}

func (t *Replica) coolFile(ctx context.Context, file []*tablet.Rowset, location string, mayCool func() error) error {
	rs := file[0]
	t.mu.Lock()
	out := &tablet.Rowset{Record: rs.Record, Clean: rs.Clean}
	t.mu.Unlock()
	err := cmp.Or(mayCool(), t.env.NewID(&out.ID))
	if err != nil {
		return err
	}
	rs.Upload = cmp.Or(rs.Upload, out.ID)
	out.Object = &rowset.Object{Location: location, ID: rs.Upload}
	sums, err := t.Store.Upload(ctx, rs, &out.Record)
	if errors.Is(err, parquet.ErrForeign) { // only DuckDB reads it, which opens no cold file
		return t.compactRun(ctx, file)
	}
	if err != nil {
		return t.NoteDamage(err)
	}
	if err := mayCool(); err != nil {
		t.Store.Remove(out.ID)
		return err
	}
	switched, err := t.switchInputs(file, out, sums)
	if err == nil && !switched {
		t.Store.Remove(out.ID)
	}
	return err
}
