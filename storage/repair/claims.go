package repair

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
)

// A root that the others continued without may come back at a later start, with
// tablets that were rebuilt on other roots meanwhile. A tablet is claimed by
// one root only: the newest replica has it (replica ids grow), of one replica
// the higher generation, since what is rebuilt for a lost tablet has a higher
// one; else the root that the others did not note. What another root claims goes
// to its trash. But what no clone has filled yet gives way to the returned copy, which may be the last one with rows.

// claim is what a root says of a tablet.
type claim struct {
	root *disk.Root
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

// awaitsCloneFor reports whether c only stands in for a copy that its root took with it.
func (c claim) awaitsCloneFor(o claim) bool {
	return c.Replica == o.Replica && c.Added && c.Cloned == 0 && !c.Superseded() && !c.Dropped() && !o.Added && !o.Dropped()
}

// forgetProgress notes durably that any version since the root of a claim was lost may have brought rows to its partition.
func forgetProgress(roots disk.Set, lost map[disk.UUID]record.Lost, c claim) error {
	note := lost[c.root.UUID]
	note.AtMs++ // it is newer than each copy of the earlier note
	note.Partitions = slices.DeleteFunc(note.Partitions, func(p record.Published) bool { return p.PartitionID == c.PartitionID })
	lost[c.root.UUID] = note
	return roots.NoteLost(c.root.UUID, note)
}

// LostRoots finds which roots were noted as lost by any other.
func LostRoots(ctx context.Context, roots []*disk.Root) (map[disk.UUID]record.Lost, error) {
	noted := map[disk.UUID]record.Lost{}
	for _, r := range roots {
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

// ResolveClaims makes every tablet that several roots claim that of one, before
// the roots are recovered.
func ResolveClaims(ctx context.Context, roots []*disk.Root, lost map[disk.UUID]record.Lost) error {
	claims := map[int64][]claim{}
	removed := map[int64]map[int64]*disk.Root{}
	for _, r := range roots {
		err := errors.Join(
			r.Scan(ctx, record.KeyTablet, func(k, v []byte) error {
				rec, err := record.DecodeTablet(v)
				claims[record.KeyNum(k, 0)] = append(claims[record.KeyNum(k, 0)], claim{r, rec})
				return err
			}),
			r.Scan(ctx, record.KeyRemoved, func(k, _ []byte) error {
				if removed[record.KeyNum(k, 0)] == nil {
					removed[record.KeyNum(k, 0)] = map[int64]*disk.Root{}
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
			newer, ok := c.newer(best, lost)
			if !ok {
				return doriserr.New(doriserr.Corrupt, "tablet %d is in root %s and in root %s", id, best.root.Path, c.root.Path)
			}
			loser := c
			if newer {
				best, loser = c, best
			}
			if best.awaitsCloneFor(loser) {
				if err := forgetProgress(roots, lost, loser); err != nil {
					return err
				}
				best, loser = loser, best
			}
			if err := discard(ctx, loser.root, id); err != nil {
				return err
			}
		}
		// Another root removed this very replica while this one was away.
		if r := removed[id][best.Replica]; best.Replica != 0 && r != nil && r != best.root {
			if err := discard(ctx, best.root, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// discard moves a tablet's files to the root's trash and forgets its records. A
// start that was cut off does it again.
func discard(ctx context.Context, r *disk.Root, id int64) error {
	r.Log.Warn("tablet has moved to another root: the old copy goes to the trash", "root", r.Path, "tablet_id", id)
	if err := r.FS.MkdirAll(r.TrashPath(), 0o755); err != nil {
		return err
	}
	if err := (&rowio.Store{Root: r, TabletID: id}).TrashDir("returned"); err != nil {
		return err
	}
	return r.WriteSync(func(b *record.Batch) {
		b.Check(r.Scan(ctx, record.KeyPending, func(k, _ []byte) error {
			if record.KeyNum(k, 1) == id {
				b.Remove(k)
			}
			return nil
		}))
		b.RemoveTablet(id)
	})
}
