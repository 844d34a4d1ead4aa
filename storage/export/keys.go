package export

import (
	"context"
	"slices"
	"sort"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// keyBytes is about the memory that sorting a key takes, beside two copies of it.
const keyBytes = 48

// keySet has keys as parquet.Group has them.
type keySet struct {
	columns []value.Column
	sorted  []string
	key     []byte
	// at is the place in sorted of the key that was looked up last.
	at int
}

// of encodes a row of the key columns. It is valid until the next call.
func (k *keySet) of(b *block.Block, row int) []byte {
	k.key = k.key[:0]
	for i := range k.columns {
		k.key = b.Col(i).AppendKey(k.key, row)
	}
	return k.key
}

// has is fastest if it is asked in the order of the keys, as they are in layers.
func (k *keySet) has(key []byte) bool {
	if k.at < len(k.sorted) && k.sorted[k.at] < string(key) {
		k.at++
	}
	if k.at < len(k.sorted) && k.sorted[k.at] < string(key) || k.at > 0 && k.sorted[k.at-1] >= string(key) {
		k.at = sort.Search(len(k.sorted), func(i int) bool { return k.sorted[i] >= string(key) })
	}
	return k.at < len(k.sorted) && k.sorted[k.at] == string(key)
}

// fill makes it the set of the keys of rows, and returns one row for each.
func (k *keySet) fill(rows *block.Block) []int32 {
	var text, last []byte
	order, ends := rows.SortPermutation(rowset.KeyColumns(k.columns)), make([]int, 0, rows.Rows())
	for _, row := range order {
		if key := k.of(rows, int(row)); string(key) != string(last) {
			text = append(text, key...)
			last, order[len(ends)] = text[len(text)-len(key):], row
			ends = append(ends, len(text))
		}
	}
	all, start := string(text), 0
	k.sorted = make([]string, len(ends))
	for i, end := range ends {
		k.sorted[i], start = all[start:end], end
	}
	slices.Sort(k.sorted) // only NaNs can be out of order
	return order[:len(ends)]
}

// meets reports whether a row group may have one of the keys.
func (k *keySet) meets(g parquet.Group) bool {
	i, _ := slices.BinarySearch(k.sorted, g.Low)
	return i < len(k.sorted) && k.sorted[i] <= g.High
}

func highestKey(layers []layer) (high string) {
	for _, l := range layers {
		for _, g := range l.reader.Groups() {
			high = max(high, g.High)
		}
	}
	return high
}

// keysOf leaves out the keys above high, which are most where they begin with a time. It returns nil
// if the others would take more memory than Options.LargeWorkBytes.
func (j *job) keysOf(ctx context.Context, runs []rowfile.Run, high string) (*keySet, error) {
	k := &keySet{columns: rowset.Keys(j.req.Columns)}
	rows, room := block.New(value.Types(k.columns)), int(j.e.opts.LargeWorkBytes)
	size := func() int { return 2*rows.Bytes() + keyBytes*rows.Rows() }
	for _, r := range runs {
		blocks := func(yield func(*block.Block, error) bool) { yield(r.Rows.Project(r.Columns, k.columns)) }
		if r.Rows == nil {
			blocks = j.Store.Codec.Read(ctx, r.File, k.columns)
		}
		for b, err := range blocks {
			if err != nil {
				return nil, err
			}
			rows.AppendBlock(b.Where(func(i int) bool { return string(k.of(b, i)) <= high }))
			if size() <= room {
				continue
			}
			// Keys may repeat. A quarter must be gained, or each further block would cost a sort.
			rows = rows.Gather(k.fill(rows))
			if size() > room-room/4 {
				return nil, nil
			}
		}
	}
	k.fill(rows)
	return k, nil
}
