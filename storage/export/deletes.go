package export

import (
	"context"
	"iter"
	"sort"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// deadSet has the rows of a rowset that delete marks or the predicates of DELETEs hide.
type deadSet struct {
	positionSet
	// It holds for the versions in [changed, through].
	changed, through int64
	// lookups counts how often addresses had to be found in the rowset's file.
	lookups int
	index   *rowio.AddressIndex
}

// findDead brings the dead rows of all rowsets to the job's version.
func (j *job) findDead(ctx context.Context) error {
	unique := j.Unique()
	if !unique && j.Deletes == nil && len(j.deadSets) == 0 {
		return nil
	}
	sets := make(map[*tablet.Rowset]*deadSet, len(j.Rowsets))
	for _, rs := range j.Rowsets {
		d, alive := j.deadSets[rs], max(rs.Start-1, rs.Purged)
		if d == nil {
			d = &deadSet{through: alive}
		} else if j.Version < d.changed {
			d.positionSet, d.changed, d.through = positionSet{}, 0, alive
		}
		sets[rs] = d
	}
	j.deadSets = sets
	if unique {
		return j.findMarked(ctx)
	}
	return j.findMatched(ctx)
}

// deadIn counts and lists the dead rows of a piece.
func (j *job) deadIn(p *piece) (count int64, _ iter.Seq[int64]) {
	for _, rs := range p.sources {
		if d := j.deadSets[rs]; d != nil {
			count += d.count
		}
	}
	return count, func(yield func(int64) bool) {
		var first int64
		for _, rs := range p.sources {
			for position := range j.deadSets[rs].all {
				if !yield(first + position) {
					return
				}
			}
			first += rs.Rows
		}
	}
}

// findMarked reads the delete marks that are new to some rowset.
func (j *job) findMarked(ctx context.Context) error {
	known := j.Version
	for _, d := range j.deadSets {
		known = min(known, d.through)
	}
	marked := map[*tablet.Rowset][]pk.Row{}
	err := j.Index.Dead(j.DB, known+1, j.Version, func(row pk.Row, died int64) {
		if rs := tablet.Holder(j.Rowsets, row, died); rs != nil && died > j.deadSets[rs].through {
			marked[rs], j.deadSets[rs].changed = append(marked[rs], row), max(j.deadSets[rs].changed, died)
		}
	})
	if err != nil {
		return err
	}
	for rs, d := range j.deadSets {
		if err := j.mark(ctx, rs, d, marked[rs]); err != nil {
			return err
		}
		d.through = max(d.through, j.Version)
	}
	return nil
}

// mark adds rows of a rowset to its set.
func (j *job) mark(ctx context.Context, rs *tablet.Rowset, d *deadSet, rows []pk.Row) (err error) {
	if !rs.Addressed() || len(rows) == 0 {
		for _, row := range rows {
			d.add(int64(row.Position()))
		}
		return nil
	}
	// A reader that comes only once does not pay for an index.
	d.lookups++
	if d.lookups == 2 {
		if d.index, err = j.indexAddresses(ctx, rs); err != nil {
			return err
		}
	}
	missing := make(map[pk.Row]struct{})
	for _, row := range rows {
		if position, ok := d.index.Find(row); ok {
			d.add(position)
		} else {
			missing[row] = struct{}{}
		}
	}
	if len(missing) == 0 {
		return nil
	}
	err = j.addresses(ctx, rs, func(row pk.Row, position int64) bool {
		if _, ok := missing[row]; ok {
			d.add(position)
			delete(missing, row)
		}
		return len(missing) > 0
	})
	if err == nil && len(missing) > 0 {
		return corrupt("rowset %s lacks %d rows that are marked as deleted", rs.ID, len(missing))
	}
	return err
}

// findMatched tests each rowset with the DELETEs that are new to it.
func (j *job) findMatched(ctx context.Context) error {
	var versions []int64
	for _, rs := range j.Rowsets {
		if rs.Delete != nil {
			versions = append(versions, rs.End)
		}
	}
	for _, rs := range j.Rowsets {
		// The predicates of a rowset are the last ones of the tablet.
		d, predicates := j.deadSets[rs], j.Deletes[rs]
		untried := len(versions) - sort.Search(len(versions), func(i int) bool { return versions[i] > d.through })
		predicates = predicates[max(len(predicates)-untried, 0):]
		if len(predicates) > 0 {
			d.changed = max(d.changed, versions[len(versions)-1])
			if err := j.match(ctx, rs, d, predicates); err != nil {
				return err
			}
		}
		d.through = max(d.through, j.Version)
	}
	return nil
}

// match adds the rows that predicates match to a rowset's set.
func (j *job) match(ctx context.Context, rs *tablet.Rowset, d *deadSet, predicates []block.Predicate) error {
	tested := block.Tested(predicates)
	if err := j.spend(ctx, rs.Bytes*int64(len(tested))/int64(len(rs.Columns)), matchWork); err != nil {
		return err
	}
	var first int64
	for b, err := range j.Read(ctx, rs, tested) {
		if err != nil {
			return err
		}
		matched, err := b.Matched(tested, predicates)
		if err != nil {
			return err
		}
		for i, dead := range matched {
			if dead {
				d.add(first + int64(i))
			}
		}
		first += int64(b.Rows())
	}
	return nil
}
