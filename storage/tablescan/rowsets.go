package tablescan

import (
	"cmp"
	"context"
)

// OpenRowsets is Open for some rowsets of tablets that need no folding, or for files derived from those.
func OpenRowsets(ctx context.Context, cache *Cache, rowsets []Rowset, r Request) (*Scan, error) {
	s, err := Open(ctx, cache, nil, r)
	for i := 0; i < len(rowsets) && err == nil; i++ {
		if src := (&source{Rowset: rowsets[i], scan: s}); src.Rows > 0 {
			err = cmp.Or(context.Cause(ctx), src.failed(s.add(ctx, src)))
		}
	}
	return s, err
}

// Rowsets returns those that the Units are parts of.
func (s *Scan) Rowsets() (rowsets []Rowset) {
	seen := map[*source]bool{}
	for i, u := range s.Units {
		if (i == 0 || u.source != s.Units[i-1].source) && !seen[u.source] {
			seen[u.source], rowsets = true, append(rowsets, u.Rowset())
		}
	}
	return rowsets
}

// Undivided is the Division that leaves nothing to the engine, and so gives no row outside the domain.
func (s *Scan) Undivided(ctx context.Context) (d Division, _ error) {
	e, err := s.sample(ctx, s.Units)
	for _, u := range s.Units {
		d.add(u, e)
	}
	return d, err
}
