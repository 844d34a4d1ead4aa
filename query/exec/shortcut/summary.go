package shortcut

import (
	"bytes"
	"context"
	"runtime"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// summary collects a row for each group, and the rows with its extremes. It visits the most promising
// units first, and skips those that can add nothing to any group that they may have.
type summary struct {
	*run
	*bepb.Summary
	keys []int
	// orders has one for each of Extremes.
	orders []order
	// groups has, by encoded keys, the first value so far in each of the orders, nil for none.
	groups map[string][][]byte
	// size is about how much memory the groups and their rows take.
	size int
	// passed has, by the encoded keys of skipped units, bounds that beat none of their groups.
	passed      map[string][][]byte
	passedBytes int
	files       map[tablescan.Rowset]fileVisits
	// saved and left are the units that were not reduced. missed counts the rows left since the last saved one.
	saved        map[*tablescan.Unit]bool
	left         []*tablescan.Unit
	missed       int
	reducers     []*reducer
	key, encoded []byte
}

const (
	// smallUnit is how many rows are worth reducing even if their keys are not known beforehand.
	smallUnit = 1 << 15
	// Reading a unit was fruitless unless the groups grew by more than one in growth.
	growth = 128
	// Beyond fewGroups, the engine is faster unless the scan has groupRows for each group.
	fewGroups, groupRows = 1 << 13, 128
	// maxReducers bounds the units that are read at once.
	maxReducers = 8
	// groupBytes and extremeBytes are about the memory for an entry of summary.groups.
	groupBytes, extremeBytes = 96, 24
)

func (r *run) summarize(ctx context.Context, spec *bepb.Summary) error {
	s := &summary{run: r, Summary: spec, groups: map[string][][]byte{}, passed: map[string][][]byte{}}
	s.files, s.saved = map[tablescan.Rowset]fileVisits{}, map[*tablescan.Unit]bool{}
	for _, k := range spec.Keys {
		s.keys = append(s.keys, int(k))
	}
	for _, e := range spec.Extremes {
		s.orders = append(s.orders, r.orderBy(e.By, e.Greatest))
	}
	if s.orders != nil {
		s.orders[0].sortTablets(r.closed)
		fromBothEnds(r.closed, s.orders)
	}
	for len(r.closed) > 0 {
		units, err := r.openMore(ctx)
		if err == nil && s.orders != nil {
			err = s.orders[0].sortUnits(ctx, units)
			fromBothEnds(units, s.orders)
		}
		if err != nil {
			return err
		}
		r.Scan.Units, s.left = slices.Clip(r.Scan.Units[:len(r.Scan.Units)-len(units)]), nil
		tablescan.ExpectSome(units)
		if err := s.visit(ctx, units); err != nil {
			return err
		}
		s.giveBack(units)
		s.dropTablets()
	}
	return nil
}

// giveBack returns the units that are left to the scan. If they are most of a file, it returns the file's
// other units too: the engine reads only whole files, but faster, and a row may come twice.
func (s *summary) giveBack(units []*tablescan.Unit) {
	if s.left == nil {
		return
	}
	left, balance := map[*tablescan.Unit]bool{}, map[tablescan.Rowset]int{}
	for _, u := range s.left {
		left[u] = true
		balance[u.Rowset()] += 2
	}
	for _, u := range units {
		balance[u.Rowset()]--
	}
	for _, u := range units {
		if !left[u] && balance[u.Rowset()] <= 0 {
			continue
		}
		s.Scan.Units = append(s.Scan.Units, u)
		if s.saved[u] {
			s.Saved--
		}
	}
}

// save notes that a unit need not be read.
func (s *summary) save(u *tablescan.Unit) { s.saved[u], s.Saved, s.missed = true, s.Saved+1, 0 }

// leave notes that the scan must read a unit.
func (s *summary) leave(u *tablescan.Unit) { s.left, s.missed = append(s.left, u), s.missed+u.Rows }

// fromBothEnds alternates between the ends of a list in the first order, if the opposite order is wanted too.
func fromBothEnds[T any](list []T, orders []order) {
	if !slices.Contains(orders, order{orders[0].column, orders[0].typ, !orders[0].descending}) {
		return
	}
	for i, x := range slices.Clone(list) {
		list[min(2*i, 2*(len(list)-i)-1)] = x
	}
}

// dropTablets forgets the partitions that cannot add to the only group.
func (s *summary) dropTablets() {
	var wanted []domain.Set
	for i, best := range s.groups[""] {
		if best == nil || s.orders[i].column != s.orders[0].column {
			return
		}
		matters := domain.Less
		if s.Ties {
			matters |= domain.Equal
		}
		wanted = append(wanted, s.orders[i].values(matters, best))
	}
	if wanted != nil {
		s.keepTablets(s.orders[0].column, domain.Union(wanted...))
	}
}

// visit skips or reduces each unit, or else leaves it.
func (s *summary) visit(ctx context.Context, units []*tablescan.Unit) error {
	var batch []*tablescan.Unit
	for _, u := range units {
		read, err := s.consider(ctx, u)
		if err != nil {
			return err
		}
		if read {
			batch = append(batch, u)
		}
		// Batches start small, since the first units often make the others needless.
		if len(batch) > min(len(s.reducers), 2*runtime.GOMAXPROCS(0), maxReducers-1) {
			if err := s.reduce(ctx, batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return s.reduce(ctx, batch)
}

// consider does what it can without a unit's rows, and reports whether they should be reduced.
func (s *summary) consider(ctx context.Context, u *tablescan.Unit) (read bool, _ error) {
	if s.size > maxBytes || s.tooManyGroups() || s.missed > 4*patience {
		s.leave(u)
		return false, nil
	}
	starts, err := s.startsOf(ctx, u)
	if err != nil {
		return false, err
	}
	done, err := s.fileAddsNothing(ctx, u, starts)
	if done || err != nil {
		s.save(u)
		return false, err
	}
	keys, exact, err := s.keysOf(ctx, u)
	done = keys != nil && starts != nil && s.addsNothing(keys, starts)
	if !done && keys != nil && exact {
		done, err = s.addKnown(ctx, u, keys)
	}
	switch {
	case err != nil:
	case done:
		s.save(u)
	case s.credit > 0 && (keys != nil || u.Rowset().Inline() || u.Rows <= smallUnit):
		return true, nil
	default: // other row groups like this one could not be skipped either
		s.leave(u)
	}
	return false, err
}

// tooManyGroups assumes that the closed tablets are as large as the open ones.
func (s *summary) tooManyGroups() bool {
	return len(s.groups) > fewGroups+s.openRows/s.opened*(s.opened+len(s.closed))/groupRows
}

// addKnown makes rows of a unit's exact keys and its statistics, if they can stand in for its own.
func (s *summary) addKnown(ctx context.Context, u *tablescan.Unit, keys *block.Block) (bool, error) {
	stats := make([]vector.Stats, len(s.Scan.Columns))
	known, err := s.describe(ctx, u, s.Summary, stats)
	if !known {
		return false, err
	}
	b := block.New(value.Types(s.Scan.Columns))
	if s.keys == nil {
		s.standIn(b, s.Summary, stats, 0)
	}
	for n := b.Rows(); n < keys.Rows(); n++ {
		for column := range stats {
			if i := slices.Index(s.keys, column); i >= 0 {
				b.Col(column).AppendFrom(keys.Col(i), n)
			} else {
				s.appendBound(b, column, &stats[column], false)
			}
		}
		b.EndRow()
	}
	s.merge(b)
	return true, nil
}

// reduce reads units side by side, and merges their rows in order.
func (s *summary) reduce(ctx context.Context, units []*tablescan.Unit) error {
	for len(s.reducers) < len(units) {
		s.reducers = append(s.reducers, &reducer{s: s, reader: s.Scan.NewReader()})
	}
	if err := s.sideBySide(ctx, len(units), func(i int) error { return s.reducers[i].reduce(ctx, units[i]) }); err != nil {
		return err
	}
	for _, r := range s.reducers[:len(units)] {
		before := len(s.groups)
		s.merge(&r.rows)
		if len(s.groups) <= before+before/growth {
			s.credit -= r.effort
		}
	}
	return nil
}

// tiesWith reports whether a row has a value in the only order. nil stands for NULL.
func (s *summary) tiesWith(by *block.Column, row int, v []byte) bool {
	if by.IsNull(row) || v == nil {
		return by.IsNull(row) && v == nil
	}
	return s.orders[0].compare(by.Raw(row), v) == 0
}

// merge keeps the rows that begin a group, or beat one of its extremes. With Ties it also keeps those that tie.
func (s *summary) merge(b *block.Block) {
	if len(s.groups) == 0 {
		s.groups = make(map[string][][]byte, b.Rows())
	}
	kept := b.Where(func(row int) bool {
		s.key = b.AppendKey(s.key[:0], s.keys, row)
		best, known := s.groups[string(s.key)]
		if !known {
			best = make([][]byte, len(s.orders))
			s.groups[string(s.key)], s.size = best, s.size+groupBytes+len(s.key)+extremeBytes*len(best)
		}
		var copied []byte
		for i, e := range s.Extremes {
			by := b.Col(int(e.By))
			if by.IsNull(row) || b.Col(int(e.Result)).IsNull(row) || best[i] != nil && s.orders[i].compare(by.Raw(row), best[i]) >= 0 {
				continue
			}
			if copied == nil || !bytes.Equal(copied, by.Raw(row)) {
				copied = append([]byte{}, by.Raw(row)...)
			}
			best[i] = copied
		}
		return !known || copied != nil || s.Ties && s.tiesWith(b.Col(s.orders[0].column), row, best[0])
	})
	s.Rows.AppendBlock(kept)
	s.size += kept.Bytes()
}
