package tablescan

import (
	"context"
	"math/bits"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/internal/bitmap"
	"dorisgo/value"
)

// Unit is a row group or an inline rowset. Its statistics, dictionaries and vectors include dead rows.
type Unit struct {
	// First is the position of its first row in its rowset, Rows the number of rows that it stores.
	First int64
	Rows  int

	source *source
	number int32
	// covered has a bit for each of the scan's first 64 filters that all rows are known to pass.
	covered uint64
	// found has the rows that passed the scan's domain and words when a Probe searched their texts. A domain only narrows.
	found bitmap.Bitmap
	// texts may have the searched values of those rows.
	texts *foundTexts
	// A cold unit that is expected has a place in a plan.
	plan  *readAhead
	place int
}

// Rowset is the one that the unit is a part of.
func (u *Unit) Rowset() Rowset { return u.source.Rowset }

// Bytes is about how much memory all its stored columns and LongDefaults take in a block.
func (u *Unit) Bytes() int64 {
	return int64(u.Rows)*(u.source.Bytes/u.source.Rows+1) + u.LongDefaults()
}

// LongDefaults is how many bytes its rows get from columns that were added later, if those would make a local file Unlisted.
func (u *Unit) LongDefaults() int64 {
	if n := u.source.layout.defaultBytes(); n > maxDefaultBytes {
		return int64(u.Rows) * int64(n)
	}
	return 0
}

// Covered reports whether statistics prove that the scan needs each of the unit's live rows.
func (u *Unit) Covered() bool {
	return u.source.scan.Words == nil && bits.OnesCount64(u.covered) == len(u.source.scan.filters)
}

// Stats describe a column, in the type that the scan gives it.
func (u *Unit) Stats(ctx context.Context, column int) (vector.Stats, error) {
	all, err := u.source.stats(ctx, &u.source.layout.columns[column])
	if err != nil {
		return vector.Stats{}, u.source.failed(err)
	}
	s := *all.of(u.number)
	if s.Nulls == s.Rows {
		s.Nulls = int64(u.Rows)
	}
	s.Rows = int64(u.Rows)
	return s, nil
}

// Dictionary has the distinct values of a column, NULL too if it occurs. It is nil for a row group that stores none.
func (u *Unit) Dictionary(ctx context.Context, column int) (*block.Column, error) {
	f := u.source.file(ctx)
	defer f.close()
	c, find := &u.source.layout.columns[column], u.dictionary
	if u.source.Inline() && c.stored != nil {
		find = u.distinct
	}
	v, err := find(f, c)
	if v == nil {
		return nil, u.source.failed(err)
	}
	return v.Column(), nil
}

// Vector has all values of a column.
func (u *Unit) Vector(ctx context.Context, column int) (*vector.Vector, error) {
	f := u.source.file(ctx)
	defer f.close()
	v, err := u.vector(f, &u.source.layout.columns[column])
	return v, u.source.failed(err)
}

func (u *Unit) key(k kind, c *column) key {
	out := u.source.key(k, u.number, c.stored.UniqueID)
	out.as = c.as
	return out
}

func (u *Unit) chunk(ctx context.Context, c *column) (parquet.Chunk, error) {
	r, err := u.source.footer(ctx)
	if err == nil && u.source.Cold() {
		err = u.fetchAhead(ctx)
	}
	if err != nil {
		return parquet.Chunk{}, err
	}
	return r.Chunk(int(u.number), c.stored)
}

// measured adapts a vector, which may be nil, to cached.
func measured(v *vector.Vector, err error) (*vector.Vector, int, error) {
	if v == nil {
		return nil, 0, err
	}
	return v, v.MemSize(), err
}

func (u *Unit) dictionary(f *file, c *column) (*vector.Vector, error) {
	if c.stored == nil || c.converted() || u.source.Inline() {
		return c.initial, nil
	}
	return cached(u.source, u.key(dictionaryKind, c), func() (*vector.Vector, int, error) {
		chunk, err := u.chunk(f.ctx, c)
		if err != nil {
			return nil, 0, err
		}
		return measured(chunk.Dictionary(f))
	})
}

func (u *Unit) vector(f *file, c *column) (v *vector.Vector, err error) {
	switch {
	case c.stored == nil:
		return vector.Repeat(c.initial, u.Rows), nil
	case u.source.Inline() && !c.converted():
		v, err = u.source.inlineVector(f.ctx, c.stored)
	default:
		v, err = cached(u.source, u.key(vectorKind, c), func() (*vector.Vector, int, error) { return measured(u.load(f, c)) })
	}
	u.count(c, v)
	return v, err
}

func (u *Unit) load(f *file, c *column) (*vector.Vector, error) {
	if c.converted() || c.parts != nil {
		values := block.NewColumn(c.wanted.Type)
		if err := u.gather(f, values, c, vector.All(u.Rows)); err != nil {
			return nil, err
		}
		return vector.Plain(values), nil
	}
	chunk, err := u.chunk(f.ctx, c)
	if err != nil {
		return nil, err
	}
	dictionary, ok := u.source.scan.cache.get(u.key(dictionaryKind, c)).(*vector.Vector)
	if !ok {
		dictionary, err = chunk.Dictionary(f)
	}
	if err != nil {
		return nil, err
	}
	return chunk.Vector(f, dictionary)
}

// A chunk is worth caching for its values if at most one row in sparse is needed, and it has at most
// maxCachedBytes. Otherwise decompressing it costs little beside the rest, or it would displace too much.
// A scan of few units, such as that of the newest rows, may fill one part in cacheShare with a column's larger chunks.
const (
	sparse         = 4
	maxCachedBytes = 1 << 20
	cacheShare     = 4
)

func (s *Scan) mayCache(chunk parquet.Chunk) bool {
	return chunk.PlainBytes() <= maxCachedBytes || s.left > 0 && chunk.PlainBytes()*int64(s.left) <= s.cache.limit()/cacheShare
}

// gather fills an empty column with the values of some rows.
func (u *Unit) gather(f *file, dst *block.Column, c *column, rows []int32) error {
	if places := u.texts.placesOf(c, rows); places != nil {
		dst.Gather(u.texts.values, places)
		return nil
	}
	if c.parts != nil && !u.has(c) {
		return u.assemble(f, dst, c, rows)
	}
	if c.converted() && !u.has(c) {
		values, err := u.converted(f, c, rows)
		if err == nil {
			dst.AppendColumn(values)
		}
		return err
	}
	if c.stored != nil && !u.source.Inline() && !u.has(c) {
		chunk, err := u.chunk(f.ctx, c)
		if err != nil {
			return err
		}
		worthCaching := u.source.scan.cachesSets && c.stored.Type.IsSet()
		if len(rows)*sparse <= u.Rows {
			worthCaching = u.source.scan.mayCache(chunk) || u.source.scan.mayCacheForPattern(c, chunk)
		}
		if !worthCaching {
			u.count(c, nil)
			return chunk.Read(f, dst, rows)
		}
	}
	v, err := u.vector(f, c)
	if err == nil {
		v.Gather(dst, rows)
	}
	return err
}

// has reports whether the vector of a stored column is cached.
func (u *Unit) has(c *column) bool { return u.source.scan.cache.get(u.key(vectorKind, c)) != nil }

func (u *Unit) converted(f *file, c *column, rows []int32) (*block.Column, error) {
	b, err := u.stored(f, []value.Column{*c.stored}, rows)
	if err != nil {
		return nil, err
	}
	return c.convert(b)
}

// stored returns some rows of columns that the rowset was written with.
func (u *Unit) stored(f *file, cols []value.Column, rows []int32) (*block.Block, error) {
	b := block.New(value.Types(cols))
	for i := range cols {
		if err := u.gather(f, b.Col(i), asStored(&cols[i]), rows); err != nil {
			return nil, err
		}
	}
	b.EndRows(len(rows))
	return b, nil
}
