package disk

import (
	"errors"
	"slices"

	"dorisgo/storage/record"
)

// Set has the roots of one backend.
type Set []*Root

// ForTablet picks the root of a new tablet: of those that have room the one
// with the fewest tablets, and if none has room the one with most free space.
func (roots Set) ForTablet() (*Root, error) {
	var best *Root
	var bestFree uint64
	bestRoomy := false
	for _, r := range roots {
		if r.Err() != nil {
			continue
		}
		free, roomy := r.Room()
		better := best == nil || roomy && !bestRoomy
		if best != nil && roomy == bestRoomy {
			better = roomy && r.Tablets.Load() < best.Tablets.Load() || !roomy && free > bestFree
		}
		if better {
			best, bestFree, bestRoomy = r, free, roomy
		}
	}
	if best == nil {
		return nil, roots.Err()
	}
	return best, nil
}

// ByID picks a root for the records of a partition or transaction that has no rows here.
func (roots Set) ByID(id int64) *Root {
	first := int(uint64(id) % uint64(len(roots)))
	for i := range roots {
		if r := roots[(first+i)%len(roots)]; r.Err() == nil {
			return r
		}
	}
	return roots[first]
}

// Err is why the backend cannot continue: no root is in service, or one waits for its repair.
func (roots Set) Err() error {
	if err := roots.DamageErr(); err != nil {
		return err
	}
	if slices.ContainsFunc(roots, func(r *Root) bool { return r.Err() == nil }) {
		return nil
	}
	return roots[0].Err()
}

// DamageErr is ErrDamaged if a root waits for its repair.
func (roots Set) DamageErr() error {
	for _, r := range roots {
		if err := r.Err(); errors.Is(err, ErrDamaged) {
			return err
		}
	}
	return nil
}

// WritesWait reports whether a write waits for room, and so may hold any lock of writers for long.
func (roots Set) WritesWait() bool { return slices.ContainsFunc(roots, (*Root).WritesWait) }

// NoteLost records, durably on every root that is in service, that they continue without a root.
func (roots Set) NoteLost(id UUID, note record.Lost) error {
	noted := false
	var errs []error
	for _, o := range roots {
		if o.Err() != nil || o.UUID == id {
			continue
		}
		err := o.SetSync(record.LostKey(id), note.Encode())
		noted = noted || err == nil
		errs = append(errs, err)
	}
	if noted {
		return nil // a root that could not note it is out of service as well
	}
	return errors.Join(append(errs, roots.Err())...)
}
