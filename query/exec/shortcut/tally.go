package shortcut

import (
	"bytes"
	"context"
	"hash/maphash"
	"runtime"
	"sync/atomic"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

const (
	// Beyond maxTallied rows, the keys would displace the whole cache, and the engine has more threads.
	maxTallied = 1 << 26
	// A goroutine pays for itself from tallyRows rows on.
	tallyRows = 1 << 17
)

// tally counts the rows for each value of the only key, a text. The first row of a group gets the
// group's weight, and meets the statement's conditions as all others do.
func (r *run) tally(ctx context.Context, s *bepb.Summary) error {
	units, err := r.open(ctx, len(r.closed))
	if err != nil || r.openRows > maxTallied {
		return err
	}
	var taken atomic.Int64
	counters := make([]counter, min(1+r.openRows/tallyRows, runtime.GOMAXPROCS(0), maxReducers))
	err = r.sideBySide(ctx, len(counters), func(i int) (err error) {
		c := &counters[i]
		groups := textNumbers{block.NewColumn(r.Scan.Columns[s.Keys[0]].Type), make([]slot, 64)}
		*c = counter{key: int(s.Keys[0]), reader: r.Scan.NewReader(), groups: groups, rows: block.New(value.Types(r.Scan.Columns))}
		for err == nil && len(c.counts) <= fewGroups+r.openRows/groupRows && c.size() <= maxBytes/len(counters) {
			n := int(taken.Add(1))
			if n > len(units) {
				break
			}
			err = c.add(ctx, units[n-1])
		}
		return err
	})
	if err != nil {
		return err
	}
	r.Saved = min(int(taken.Load()), len(units))
	r.Scan.Units = units[r.Saved:]
	for i := range counters {
		counters[i].appendTo(r.Rows, int(*s.Weight))
	}
	return nil
}

// counter is one goroutine's share of a tally.
type counter struct {
	key    int
	reader *tablescan.Reader
	// groups has the places in counts and in rows.
	groups textNumbers
	counts []int64
	rows   *block.Block
	// firsts are the rows of the current unit that begin a group, and ofCode has 1 more than the group of each code that has occurred there.
	firsts, codes, ofCode []int32
	read                  block.Block
}

func (c *counter) size() int { return 2*c.rows.Bytes() + groupBytes*len(c.counts) }

func (c *counter) add(ctx context.Context, u *tablescan.Unit) error {
	rows, err := c.reader.Select(ctx, u)
	if err != nil || len(rows) == 0 {
		return err
	}
	keys, err := u.Vector(ctx, c.key)
	if err != nil {
		return err
	}
	c.firsts = c.firsts[:0]
	c.count(keys, rows)
	if err := c.reader.ReadRows(ctx, u, &c.read, nil, c.firsts); err != nil {
		return err
	}
	c.rows.AppendBlock(&c.read)
	return nil
}

// count looks up each value of a dictionary only once.
func (c *counter) count(keys *vector.Vector, rows []int32) {
	dictionary := keys.Dictionary()
	if dictionary == nil {
		for _, row := range rows {
			group := c.groupOf(keys.Column(), row, row)
			c.counts[group]++
		}
		return
	}
	c.codes, c.ofCode = keys.Codes(c.codes, rows), append(c.ofCode[:0], make([]int32, dictionary.Len())...)
	for i, code := range c.codes {
		if c.ofCode[code] == 0 {
			c.ofCode[code] = 1 + c.groupOf(dictionary, code, rows[i])
		}
		c.counts[c.ofCode[code]-1]++
	}
}

// groupOf finds the group of one of some values, which a row has. It adds the group if it is new.
func (c *counter) groupOf(values *block.Column, at, row int32) int32 {
	group := c.groups.number(values, int(at))
	if int(group) == len(c.counts) {
		c.counts, c.firsts = append(c.counts, 0), append(c.firsts, row)
	}
	return group
}

func (c *counter) appendTo(b *block.Block, weight int) {
	for column := range b.NumCols() {
		if column != weight {
			b.Col(column).AppendColumn(c.rows.Col(column))
		}
	}
	for _, n := range c.counts {
		b.Col(weight).AppendInt64(n)
	}
	b.EndRows(len(c.counts))
}

// textNumbers counts through distinct texts and NULL. It is faster than a map, whose keys lie scattered in memory.
type textNumbers struct {
	texts *block.Column
	// slots is a hash table with linear probing, which is at most half full.
	slots []slot
}

// slot has 1 more than the number of a text, or 0.
type slot struct {
	hash  uint32
	after int32
}

var textSeed = maphash.MakeSeed()

// number gives a value of c the next number if it has none.
func (t *textNumbers) number(c *block.Column, row int) int32 {
	text := c.Raw(row)
	hash, mask := uint32(maphash.Bytes(textSeed, text)), uint32(len(t.slots)-1)
	at := hash & mask
	for ; t.slots[at].after != 0; at = (at + 1) & mask {
		n := int(t.slots[at].after - 1)
		if t.slots[at].hash == hash && bytes.Equal(t.texts.Raw(n), text) && (len(text) > 0 || t.texts.IsNull(n) == c.IsNull(row)) {
			return int32(n)
		}
	}
	t.texts.AppendFrom(c, row)
	t.slots[at] = slot{hash, int32(t.texts.Len())}
	if 2*t.texts.Len() > len(t.slots) {
		t.grow()
	}
	return int32(t.texts.Len() - 1)
}

func (t *textNumbers) grow() {
	old := t.slots
	t.slots = make([]slot, 2*len(old))
	mask := uint32(len(t.slots) - 1)
	for _, s := range old {
		if s.after == 0 {
			continue
		}
		at := s.hash & mask
		for t.slots[at].after != 0 {
			at = (at + 1) & mask
		}
		t.slots[at] = s
	}
}
