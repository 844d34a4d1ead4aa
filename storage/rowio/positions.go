package rowio

import (
	"context"
	"sync/atomic"

	"dorisgo/block"
	"dorisgo/internal/bitmap"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
)

// Delete marks name rows by address, and scans need their positions. In a merged file only the
// address columns relate the two.

// mergedFile is what the dead sets of all versions of a file share.
type mergedFile struct {
	// searched counts the addresses that were read for want of an index.
	searched atomic.Int64
	index    atomic.Pointer[AddressIndex]
	// reserved is the memory for the index. The cache's lock guards it.
	reserved int64
}

// DeadCount is the number of a rowset's rows that were replaced, or deleted by key.
func (s *Live) DeadCount(rs *tablet.Rowset) int64 {
	if d := s.dead[rs]; d != nil {
		return d.count
	}
	return 0
}

// DeadPositions returns the positions of those rows, or nil if there are none. The caller must not change them.
func (s *Live) DeadPositions(ctx context.Context, rs *tablet.Rowset) (bitmap.Bitmap, error) {
	d := s.dead[rs]
	if d == nil {
		return nil, nil
	}
	known, err := s.knownPositions(ctx, rs)
	if known != nil || err != nil {
		return known, err
	}
	positions, first := bitmap.New(int(rs.Rows)), 0
	for b, err := range s.Read(ctx, rs, rowfile.AddressColumns) {
		if err != nil {
			return nil, s.noted(err)
		}
		d.search(b, positions, first)
		first += b.Rows()
	}
	d.file.searched.Add(rs.Rows)
	d.positions.Store(&positions)
	d.groups.Clear()
	return positions, nil
}

// DeadIn is DeadPositions for a row group or its start, whose rows count from 0 here and from first in the file. Unless
// the answer is known, it calls addresses for the rowfile.AddressColumns of all those rows.
func (s *Live) DeadIn(ctx context.Context, rs *tablet.Rowset, first, rows int, addresses func() (*block.Block, error)) (bitmap.Bitmap, error) {
	d, group := s.dead[rs], [2]int{first, rows}
	if d == nil {
		return nil, nil
	}
	if found, ok := d.groups.Load(group); ok {
		return found.(bitmap.Bitmap), nil
	}
	known, err := s.knownPositions(ctx, rs)
	if known != nil || err != nil {
		return known.Cut(first, rows), err
	}
	b, err := addresses()
	if err != nil {
		return nil, err
	}
	positions := bitmap.New(rows)
	d.search(b, positions, 0)
	d.file.searched.Add(int64(rows))
	if positions.Count() == 0 {
		positions = nil
	}
	d.groups.Store(group, positions)
	return positions, nil
}

// search marks the dead rows of a block in positions, from first on. Its last columns are addresses.
func (d *deadSet) search(b *block.Block, positions bitmap.Bitmap, first int) {
	parts, addresses := partFinder[bitmap.Bitmap]{parts: d.parts}, addressesIn(b)
	for i := range b.Rows() {
		if row := addresses.at(i); parts.of(row).Has(int(row.Position())) {
			positions.With(first + i)
		}
	}
}

// knownPositions returns nil if the file has to be searched for its dead rows, of which it has some.
func (s *Live) knownPositions(ctx context.Context, rs *tablet.Rowset) (bitmap.Bitmap, error) {
	d := s.dead[rs]
	if !rs.Addressed() {
		return d.asLoaded(rs), nil
	}
	if d.positions.Load() == nil {
		if err := s.indexIfDue(ctx, rs, d.file); err != nil {
			return nil, s.noted(err)
		}
		d.locate()
	}
	if positions := d.positions.Load(); positions != nil {
		return *positions, nil
	}
	return nil, nil
}

// indexIfDue gives a file an index once searches have cost as much as that does, which is two passes.
func (s *Live) indexIfDue(ctx context.Context, rs *tablet.Rowset, f *mergedFile) error {
	const passesUntilRetry = 16
	searched := f.searched.Load()
	if s.cache == nil || searched < 2*rs.Rows || f.index.Load() != nil {
		return nil
	}
	first := f.searched.CompareAndSwap(searched, -passesUntilRetry*rs.Rows)
	if !first {
		return nil
	}
	reserve := func(bytes int64) bool { return s.cache.reserve(s.deadKey(), f, bytes) }
	x, err := IndexAddresses(rs.Rows, s.cache.indexRoom(), reserve, func(visit AddressVisitor) error { return s.Addresses(ctx, rs, visit) })
	if err != nil {
		reserve(0)
		return err
	}
	f.index.Store(x)
	return nil
}

// locate sets the positions, if the file has an index.
func (d *deadSet) locate() {
	x := d.file.index.Load()
	if x == nil {
		return
	}
	var positions bitmap.Bitmap
	for part, rows := range d.parts {
		s := x.parts[part]
		for n := range rows.All {
			if position, ok := x.in(s, int64(n)); ok {
				positions = positions.With(int(position))
			}
		}
	}
	d.positions.Store(&positions)
	d.groups.Clear()
}
