package tablescan

import (
	"context"
	"errors"
	"slices"
	"sort"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
)

// Fetch is storage.Options.Fetch. Once a row group is cached, reading one of its rows decodes no others.
func (c *Cache) Fetch(ctx context.Context, t *storage.Snapshot, f rowio.Fetch) (done bool, _ error) {
	s := &source{Rowset: Rowset{t, f.Rowset}, scan: &Scan{Request: Request{Columns: f.Columns}, cache: c}}
	footer, err := s.footer(ctx)
	if err == nil {
		s.layout, err = s.scan.layoutOf(s.Columns, nil)
	}
	if err != nil {
		return false, s.failed(err)
	}
	found, err := s.locate(ctx, footer.Groups(), f.Rows)
	if err != nil || !eachOnce(found, len(f.Rows)) {
		return false, s.failed(err)
	}
	reader, b := s.scan.NewReader(), new(block.Block)
	for _, in := range found {
		if err := errors.Join(context.Cause(ctx), reader.ReadRows(ctx, &in.Unit, b, nil, in.rows)); err != nil {
			return false, err
		}
		if err := f.Put(b, in.wanted); err != nil {
			return false, err
		}
	}
	return true, nil
}

// located are some rows of a unit, and for each its index among the wanted ones.
type located struct {
	Unit
	rows   []int32
	wanted []int
}

func (l *located) add(row, wanted int) {
	l.rows, l.wanted = append(l.rows, int32(row)), append(l.wanted, wanted)
}

// eachOnce reports whether each of n wanted rows has exactly one match. A row always matches itself, so
// then no match is a collision of hashes.
func eachOnce(found []*located, n int) bool {
	matches := make([]int, n)
	for _, in := range found {
		for _, i := range in.wanted {
			matches[i]++
		}
	}
	return !slices.ContainsFunc(matches, func(m int) bool { return m != 1 })
}

// locate looks for each row in the row groups that may have its key.
func (s *source) locate(ctx context.Context, groups []parquet.Group, wanted []rowio.Wanted) (found []*located, err error) {
	var end int64
	for number, g := range groups {
		end += int64(g.Rows)
		from := sort.Search(len(wanted), func(i int) bool { return wanted[i].Key >= g.Low })
		to := sort.Search(len(wanted), func(i int) bool { return wanted[i].Key > g.High })
		if from >= to {
			continue
		}
		in := &located{Unit: Unit{First: end - int64(g.Rows), Rows: g.Rows, source: s, number: int32(number)}}
		if s.Addressed() {
			err = in.byHash(ctx, wanted[from:to], from)
		} else {
			in.byPosition(wanted[from:to], from)
		}
		if err := errors.Join(err, context.Cause(ctx)); err != nil {
			return nil, err
		}
		found = append(found, in)
	}
	return found, nil
}

// byPosition is for the file of a load, where an address has the row's position. first is the index of wanted[0].
func (l *located) byPosition(wanted []rowio.Wanted, first int) {
	last := -1
	for i, w := range wanted {
		if row := int(int64(w.Position()) - l.First); row > last && row < l.Rows {
			l.add(row, first+i)
			last = row
		}
	}
}

// byHash is byPosition for a merged file, which stores the addresses.
func (l *located) byHash(ctx context.Context, wanted []rowio.Wanted, first int) error {
	hashes, err := l.addressHashes(ctx)
	if err != nil {
		return err
	}
	// The filter keeps nearly all rows away from the map.
	const filterSize = 1 << 12
	var filter [filterSize]bool
	indexes := make(map[uint32]int, len(wanted))
	for i, w := range wanted {
		h := hashAddress(w.Row)
		filter[h%filterSize], indexes[h] = true, first+i
	}
	for row, h := range hashes {
		if !filter[h%filterSize] {
			continue
		}
		if i, ok := indexes[h]; ok {
			l.add(row, i)
		}
	}
	return nil
}

// addressHashes take a quarter of the memory of the addresses themselves.
func (u *Unit) addressHashes(ctx context.Context) ([]uint32, error) {
	return cached(u.source, u.source.key(addressesKind, u.number, 0), func() ([]uint32, int, error) {
		f := u.source.file(ctx)
		defer f.close()
		b, err := u.stored(f, rowfile.AddressColumns, vector.All(u.Rows))
		if err != nil {
			return nil, 0, err
		}
		hashes := make([]uint32, u.Rows)
		for i := range hashes {
			hashes[i] = hashAddress(pk.Row{Version: b.Col(0).Int64(i), N: b.Col(1).Int64(i)})
		}
		return hashes, 4 * len(hashes), nil
	})
}

func hashAddress(row pk.Row) uint32 {
	const odd = 0x9e3779b97f4a7c15
	return uint32((uint64(row.Version)*odd ^ uint64(row.N)) * odd >> 32)
}
