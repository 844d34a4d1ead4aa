package shortcut

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/bits"
	"slices"

	"dorisgo/block"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// ranking finds a value of the sort column after which no row can be among the first ones, and narrows the
// scan's domain by it. Any rows can prove such a value, so it probes only the most promising units.
type ranking struct {
	*run
	*bepb.FirstRows
	order
	// regular are the values whose place in the result is known.
	regular domain.Set
	// leaders are the first values so far, one for each row or group. settle sorts them.
	leaders [][]byte
	// size is that of their values.
	size int
	// nulls counts the rows or groups of NULLs, if they come first.
	nulls int64
	// full says that there are enough of both. last is then the last leader, unless the NULLs alone are enough.
	full   bool
	last   []byte
	probed map[*tablescan.Unit]bool
	// columns are those that a probe reads, the sort column first.
	columns []int
}

// filterCost is about as many rows as could be read in the time that a call of Source.Filter takes.
const filterCost = 1 << 15

func (r *run) firstRows(ctx context.Context, first *bepb.FirstRows) error {
	k := &ranking{run: r, FirstRows: first, order: r.orderBy(*first.Column, first.Descending), probed: map[*tablescan.Unit]bool{}}
	k.regular, k.columns = domain.NotNull(k.typ), []int{k.column}
	if first.Regular != nil {
		k.regular = schema.SetFromPB(first.Regular, r.Scan.Columns)
	}
	for _, c := range r.Table.Shortcut.Tested {
		if int(c) != k.column {
			k.columns = append(k.columns, int(c))
		}
	}
	k.sortTablets(r.closed)
	for len(r.closed) > 0 && r.credit > 0 {
		units, err := r.openMore(ctx)
		if err != nil {
			return err
		}
		if err := k.sortUnits(ctx, units); err != nil {
			return err
		}
		tablescan.ExpectSome(units)
		if err := k.probeAll(ctx, units); err != nil {
			return err
		}
	}
	return nil
}

// probeAll probes the last units of the scan, for as long as that narrows it.
func (k *ranking) probeAll(ctx context.Context, units []*tablescan.Unit) error {
	for len(units) > 0 && k.credit > 0 {
		values, n, err := k.probe(ctx, units)
		if values == nil {
			return err
		}
		full, last := k.full, k.last
		k.offer(values)
		switch {
		case !k.full:
			units = units[n:]
			continue
		case full && bytes.Equal(last, k.last):
			k.credit = 0
		}
		if err := k.narrow(ctx); err != nil {
			return err
		}
		units = k.Scan.Units
		for len(units) > 0 && k.probed[units[0]] {
			units = units[1:]
		}
	}
	return nil
}

// probe reads the sort column of the rows that meet the query's conditions, in the first n units.
// It returns nil to give up.
func (k *ranking) probe(ctx context.Context, units []*tablescan.Unit) (_ *block.Column, n int, _ error) {
	rows, filtered := new(block.Block), k.Table.Shortcut.Filter != ""
	for ; n == 0 || filtered && n < len(units) && rows.Rows() < filterCost/8 && rows.Bytes() < maxBytes && k.credit > 0; n++ {
		b := new(block.Block)
		if err := k.read(ctx, units[n], b); err != nil {
			return nil, 0, err
		}
		if n == 0 {
			rows = b
		} else {
			rows.AppendBlock(b)
		}
	}
	if !filtered || rows.Rows() == 0 {
		return rows.Col(0), n, nil
	}
	cols := make([]value.Column, len(k.columns))
	for i, c := range k.columns {
		cols[i] = k.Scan.Columns[c]
	}
	k.credit -= filterCost
	rows, err := k.Filter(ctx, cols, rows)
	if err != nil {
		k.credit = 0 // the query will fail by itself, if it comes to need that row
		return nil, 0, context.Cause(ctx)
	}
	return rows.Col(0), n, nil
}

func (k *ranking) read(ctx context.Context, u *tablescan.Unit, b *block.Block) error {
	rows, err := k.reader.Probe(ctx, u)
	if err != nil {
		return err
	}
	k.probed[u], k.credit = true, k.credit-len(rows)-u.Rows/8
	if k.Scan.Words != nil { // the scan would search these texts with several threads
		k.credit -= u.Rows / 2
	}
	if len(rows) > 0 && !k.typ.IsVar() { // have it cached, since the narrowed scan tests it again
		if _, err := u.Vector(ctx, k.column); err != nil {
			return err
		}
	}
	return k.reader.ReadRows(ctx, u, b, k.columns, rows)
}

// offer ranks the values of some rows.
func (k *ranking) offer(values *block.Column) {
	if k.NullsFirst {
		k.nulls += int64(values.NullCount())
	}
	if k.Groups {
		k.nulls = min(k.nulls, 1)
	}
	var previous []byte
	for i, n := 0, values.Len(); i < n && k.nulls < k.Count && k.size <= maxBytes; i++ {
		row := i
		if k.descending { // most columns that are sorted by rise within a unit
			row = n - 1 - i
		}
		v := values.Raw(row)
		switch {
		case k.full && k.compare(v, k.last) >= 0, values.IsNull(row):
		case k.Groups && previous != nil && k.compare(previous, v) <= 0 && !k.apart(previous, v):
		case k.regular.Overlaps(v, v):
			previous = bytes.Clone(v)
			k.leaders, k.size = append(k.leaders, previous), k.size+len(v)
			if int64(len(k.leaders)) > 2*k.Count {
				k.settle()
			}
		}
	}
	if int64(len(k.leaders))+k.nulls >= k.Count {
		k.settle()
	}
	if k.size > maxBytes {
		k.credit = 0
	}
}

// settle keeps only the leaders that count. With a large LIMIT or OFFSET, that costs far more than the reads.
func (k *ranking) settle() {
	k.credit -= len(k.leaders) * bits.Len(uint(len(k.leaders))) / 2
	slices.SortFunc(k.leaders, k.compare)
	kept, wanted, size := k.leaders[:0], int(max(0, k.Count-k.nulls)), 0
	for _, v := range k.leaders {
		if len(kept) < wanted && (!k.Groups || len(kept) == 0 || k.apart(kept[len(kept)-1], v)) {
			kept, size = append(kept, v), size+len(v)
		}
	}
	k.leaders, k.size, k.full = kept, size, len(kept) == wanted
	if k.full && wanted > 0 {
		k.last = kept[wanted-1]
	}
}

// apart reports whether the sort key of b is sure to come after that of a.
func (k *ranking) apart(a, b []byte) bool {
	var room [8]byte
	return k.compare(k.reach(room[:0], a), b) < 0
}

// reach is the last value whose sort key may not come after that of v. It may use the memory of dst.
func (k *ranking) reach(dst, v []byte) []byte {
	if k.Reach == 0 {
		return v
	}
	most := int64(uint64(1)<<(8*len(v)-1) - 1)
	n := min(value.Int64FromBytes(v), most-k.Reach) + k.Reach
	if k.descending {
		n = max(value.Int64FromBytes(v), -most-1+k.Reach) - k.Reach
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(n))[:len(v)]
}

// narrow takes the rows that come too late out of the scan.
func (k *ranking) narrow(ctx context.Context) error {
	late := k.regular
	if k.nulls < k.Count {
		late = domain.Intersection(late, k.values(domain.Greater, k.reach(nil, k.last)))
	}
	late.Null = !k.NullsFirst || !k.Scan.Columns[k.column].Nullable
	k.keepTablets(k.column, late.Complement())
	before := len(k.Scan.Units)
	err := k.Scan.Narrow(ctx, k.column, late.Complement())
	if !k.Ties && !k.Groups && k.Regular == nil {
		k.Scan.Units = slices.DeleteFunc(k.Scan.Units, func(u *tablescan.Unit) bool { return !k.probed[u] && k.onlyTies(ctx, u) })
	}
	k.Saved += before - len(k.Scan.Units)
	return err
}

// onlyTies reports whether a unit is known to have no row that comes before the last leader.
func (k *ranking) onlyTies(ctx context.Context, u *tablescan.Unit) bool {
	if k.nulls >= k.Count {
		return true
	}
	s, err := u.Stats(ctx, k.column)
	return err == nil && s.Bounded && (s.Nulls == 0 || !k.NullsFirst) && k.compare(k.start(&s), k.last) >= 0
}
