package storage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
)

// A root that the others continued without may come back at a later start, with
// tablets that were rebuilt on other roots meanwhile. A tablet is claimed by
// one root only: the newest replica has it (replica ids grow), of one replica
// the higher generation, since what is rebuilt for a lost tablet has a higher
// one; else the root that the others did not note. What another root claims goes
// to its trash.

// claim is what a root says of a tablet.
type claim struct {
	root *root
	record.Tablet
}

// newer reports whether c has the tablet rather than o; ok is false if nothing
// tells.
func (c claim) newer(o claim, noted map[disk.UUID]record.Lost) (newer, ok bool) {
	if c.Replica != 0 && o.Replica != 0 && c.Replica != o.Replica {
		return c.Replica > o.Replica, true
	}
	if c.Gen != o.Gen {
		return c.Gen > o.Gen, true
	}
	_, mine := noted[c.root.UUID]
	_, others := noted[o.root.UUID]
	return others, mine != others
}

// readLost finds which roots were noted as lost by any other.
func (e *Engine) readLost(ctx context.Context) (map[disk.UUID]record.Lost, error) {
	noted := map[disk.UUID]record.Lost{}
	for _, r := range e.roots {
		err := r.Scan(ctx, record.KeyLost, func(k, v []byte) error {
			rec, err := record.DecodeLost(v)
			if old, ok := noted[disk.UUID(k[1:])]; err == nil && (!ok || rec.AtMs > old.AtMs) {
				noted[disk.UUID(k[1:])] = rec
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return noted, nil
}

// resolveClaims makes every tablet that several roots claim that of one, before
// the roots are recovered.
func (e *Engine) resolveClaims(ctx context.Context) error {
	claims := map[int64][]claim{}
	removed := map[int64]map[int64]*root{}
	for _, r := range e.roots {
		err := errors.Join(
			r.Scan(ctx, record.KeyTablet, func(k, v []byte) error {
				rec, err := record.DecodeTablet(v)
				claims[record.KeyNum(k, 0)] = append(claims[record.KeyNum(k, 0)], claim{r, rec})
				return err
			}),
			r.Scan(ctx, record.KeyRemoved, func(k, _ []byte) error {
				if removed[record.KeyNum(k, 0)] == nil {
					removed[record.KeyNum(k, 0)] = map[int64]*root{}
				}
				removed[record.KeyNum(k, 0)][record.KeyNum(k, 1)] = r
				return nil
			}))
		if err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(claims)) {
		best := claims[id][0]
		for _, c := range claims[id][1:] {
			newer, ok := c.newer(best, e.returned)
			if !ok {
				return corrupt("tablet %d is in root %s and in root %s", id, best.root.Path, c.root.Path)
			}
			loser := c
			if newer {
				best, loser = c, best
			}
			if err := e.discard(ctx, loser.root, id); err != nil {
				return err
			}
		}
		// Another root removed this very replica while this one was away.
		if r := removed[id][best.Replica]; best.Replica != 0 && r != nil && r != best.root {
			if err := e.discard(ctx, best.root, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// discard moves a tablet's files to the root's trash and forgets its records. A
// start that was cut off does it again.
func (e *Engine) discard(ctx context.Context, r *root, id int64) error {
	r.Log.Warn("tablet has moved to another root: the old copy goes to the trash", "root", r.Path, "tablet_id", id)
	if err := r.FS.MkdirAll(r.TrashPath(), 0o755); err != nil {
		return err
	}
	if err := e.trashDir(r, id, "returned"); err != nil {
		return err
	}
	return r.WriteSync(func(b *pebble.Batch) error {
		err := r.Scan(ctx, record.KeyPending, func(k, _ []byte) error {
			if record.KeyNum(k, 1) != id {
				return nil
			}
			return b.Delete(k, nil)
		})
		return errors.Join(err, record.DeleteTablet(b, id))
	})
}

// rejoinRoots brings the partitions of roots that came back to where the
// others are, and forgets that they were away. A tablet that is still theirs was
// named by no version since, or else it would have been rebuilt: so only what
// its own root lost of the time before is a hole.
func (e *Engine) rejoinRoots() error {
	newest := slices.MaxFunc(e.roots, func(a, b *root) int { return cmp.Compare(a.BootEpoch(), b.BootEpoch()) }).BootEpoch()
	for _, r := range e.roots {
		note, ok := e.returned[r.UUID]
		if !ok {
			continue
		}
		for _, p := range e.partitions {
			if err := e.catchUp(p, r, note); err != nil {
				return err
			}
		}
		// From now on it is no older than the others.
		if err := r.SetBootEpoch(newest); err != nil {
			return err
		}
		for _, o := range e.roots {
			if err := o.WriteSync(func(b *pebble.Batch) error { return b.Delete(record.LostKey(r.UUID), nil) }); err != nil {
				return err
			}
		}
		e.opts.Logger.Info("storage root is back in service", "root", r.Path)
	}
	return nil
}

// catchUp gives a returned root the entries that it missed of a partition, none
// of which brought it rows.
func (e *Engine) catchUp(p *partition, r *root, note record.Lost) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.homes[r.index]
	var from *home
	for _, o := range p.homes {
		if o == nil || o == h {
			continue
		}
		if _, away := e.returned[o.root.UUID]; !away && (from == nil || o.through > from.through) {
			from = o
		}
	}
	if h == nil || from == nil || from.through <= h.through || p.dropped {
		return nil
	}
	left := from.through // not known: the loss was accepted
	for _, v := range note.Partitions {
		if v.PartitionID == p.id {
			left = min(left, v.Version)
		}
	}
	if left > h.through {
		e.dropMu.RLock()
		err := e.jumpOn(p, h, left, nil)
		e.dropMu.RUnlock()
		if err != nil {
			return err
		}
	}
	b := r.DB.NewBatch()
	defer b.Close()
	rec := h.Partition
	first := h.through + 1
	if from.Floor > h.through {
		rec.Floor, first = from.Floor, from.Floor+1
		if err := b.DeleteRange(record.Key(record.KeyEntry, p.id, h.Floor+1), record.Key(record.KeyEntry, p.id, h.through+1), nil); err != nil {
			return err
		}
	}
	errs := []error{b.Set(record.Key(record.KeyPartition, p.id), rec.Encode(), nil)}
	for v := first; v <= from.through; v++ {
		entry, err := from.entry(p.id, v)
		errs = append(errs, err, b.Set(record.Key(record.KeyEntry, p.id, v), record.Entry{TxnID: entry.TxnID}.Encode(), nil))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if err := r.ApplySync(b); err != nil {
		return err
	}
	h.Partition, h.through = rec, from.through
	h.reached(from.through)
	return nil
}
