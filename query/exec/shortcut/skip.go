package shortcut

import (
	"context"
	"math/bits"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/storage/tablescan"
)

// startsOf has a unit's bound in each of the orders, or nil where none of its rows counts.
// The whole is nil if a bound is not known.
func (s *summary) startsOf(ctx context.Context, u *tablescan.Unit) ([][]byte, error) {
	starts := make([][]byte, len(s.orders))
	var by vector.Stats
	for i, e := range s.Extremes {
		result, err := u.Stats(ctx, int(e.Result))
		if err == nil && (i == 0 || e.By != s.Extremes[i-1].By) {
			by, err = u.Stats(ctx, int(e.By))
		}
		switch {
		case err != nil:
			return nil, err
		case result.Nulls == result.Rows, by.Nulls == by.Rows:
		case !by.Bounded:
			return nil, nil
		default:
			starts[i] = notNil(s.orders[i].start(&by))
		}
	}
	return starts, nil
}

// fileVisits counts a file's units so far. passed, if it is set, are bounds that beat none of its groups.
type fileVisits struct {
	units  uint
	passed [][]byte
}

// fileAddsNothing is addsNothing for all keys of a unit's file, which spares looking at each of its row groups.
// After a failure it tries again ever more rarely.
func (s *summary) fileAddsNothing(ctx context.Context, u *tablescan.Unit, starts [][]byte) (bool, error) {
	if len(s.keys) != 1 || starts == nil || int64(u.Rows) == u.Rowset().Rows {
		return false, nil
	}
	visits := s.files[u.Rowset()]
	if visits.passed != nil && !s.beats(starts, visits.passed) {
		return true, nil
	}
	visits.units++
	s.files[u.Rowset()] = visits
	if visits.units == 1 || bits.OnesCount(visits.units) > 1 {
		return false, nil
	}
	values, err := u.FileDictionary(ctx, s.keys[0])
	if values == nil {
		return false, err
	}
	if !s.addsNothing(block.Of(values), starts) {
		return false, nil
	}
	s.files[u.Rowset()] = fileVisits{visits.units, starts}
	return true, nil
}

// addsNothing reports whether the groups of some keys are all known, with extremes that starts does not beat.
func (s *summary) addsNothing(keys *block.Block, starts [][]byte) bool {
	// Successive units often have the same series, so what was found for their keys is tried first.
	s.encoded = block.AppendEncoded(s.encoded[:0], keys)
	passed, known := s.passed[string(s.encoded)]
	if known && !s.beats(starts, passed) {
		return true
	}
	for row := range keys.Rows() {
		s.key = s.key[:0]
		for i := range s.keys {
			s.key = keys.Col(i).AppendKey(s.key, row)
		}
		if best, ok := s.groups[string(s.key)]; (!ok || s.beats(starts, best)) && s.inDomain(keys, row) {
			return false
		}
	}
	if s.passedBytes < maxBytes/4 {
		s.passed[string(s.encoded)], s.passedBytes = starts, s.passedBytes+groupBytes+len(s.encoded)+extremeBytes*len(starts)
	}
	return true
}

// beats reports whether a has a value that comes before that of b in any of the orders. With Ties, a tie counts too.
func (s *summary) beats(a, b [][]byte) bool {
	if s.Ties {
		return b[0] == nil || a[0] != nil && s.orders[0].compare(a[0], b[0]) <= 0
	}
	for i, v := range a {
		if v != nil && (b[i] == nil || s.orders[i].compare(v, b[i]) < 0) {
			return true
		}
	}
	return false
}

// notNil tells an empty text from no value.
func notNil(v []byte) []byte {
	if v == nil {
		return []byte{}
	}
	return v
}
