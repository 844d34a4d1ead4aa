package storage

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// damageError says that the data of a rowset are not what its record says.
type damageError struct {
	rs  *tablet.Rowset
	err error
}

// Error says what is wrong.
func (e *damageError) Error() string { return e.err.Error() }

// Unwrap is an error of kind doriserr.Corrupt.
func (e *damageError) Unwrap() error { return e.err }

func damaged(rs *tablet.Rowset, what string) error {
	return &damageError{rs, corrupt("the data of rowset %s of tablet %d is %s", rs.ID, rs.TabletID, what)}
}

// noteDamage checks whether an error says that a rowset of a tablet is damaged.
// If so, and if the rowset is not replaced, the replica goes out of service from
// the rowset's first version on, durably: it has a hole there, is not read at or
// above it, and a clone replaces what is there, unless it heals. It returns the error, which is
// then a *BehindError too. No lock is held.
func (e *Engine) noteDamage(t *tabletState, err error) error {
	d, ok := errors.AsType[*damageError](err)
	if _, noted := errors.AsType[*BehindError](err); !ok || noted {
		return err
	}
	part := e.partition(t.PartitionID)
	part.mu.Lock()
	defer part.mu.Unlock()
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	t.mu.Lock()
	live, hole, version := d.rs.Live() && t.DroppedMs == 0, t.Hole, d.rs.Start
	d.rs.Damaged = d.rs.Damaged || live
	t.mu.Unlock()
	if !live || e.tablet(t.id) != t {
		return err
	}
	if hole == 0 || version < hole {
		t.mu.Lock()
		t.damageFrom(version, part.throughOn(t.root))
		rec := t.Tablet
		t.mu.Unlock()
		err = errors.Join(err, t.root.WriteSync(func(b *pebble.Batch) error { return b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil) }))
		e.opts.Logger.Error("tablet is out of service on this backend: a rowset is damaged",
			"tablet_id", t.id, "rowset", d.rs.ID.String(), "version", version, "root", t.root.Path, "err", err)
	}
	return fmt.Errorf("%w: %w", &BehindError{TabletID: t.id, Version: d.rs.End, Hole: version}, err)
}

// damageFrom moves the hole down to a damaged rowset, in a partition that is published through a
// version. The base keeps how far the tablet had come, for resumeAt. t.mu is held.
func (t *tabletState) damageFrom(version, published int64) {
	t.Base, t.Hole = max(t.Base, t.gapFree(published)), version
}

// IsDamage reports whether an error says that the data of a rowset are damaged.
func IsDamage(err error) bool {
	_, ok := errors.AsType[*damageError](err)
	return ok
}

// checkAll is checkData up to the first error.
func (e *Engine) checkAll(ctx context.Context, db pebble.Reader, t *tabletState, rowsets []*tablet.Rowset) error {
	for _, rs := range rowsets {
		if err := e.checkData(ctx, db, t, rs); err != nil {
			return err
		}
	}
	return nil
}

// checkData reads all of a rowset's data; a *damageError says that they are not
// as the record says.
func (e *Engine) checkData(ctx context.Context, db pebble.Reader, t *tabletState, rs *tablet.Rowset) error {
	if rs.Kind == rowset.Inline {
		return inlineData(ctx, db, []*tablet.Rowset{rs}, func(*tablet.Rowset, []byte) bool { return true })
	}
	_, err := t.checkFile(ctx, rs)
	return err
}
