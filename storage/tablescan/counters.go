package tablescan

import (
	"context"
	"errors"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/storage"
	"dorisgo/value"
)

// Counters note which chunks were read, from the disk or from the cache. Looking at statistics,
// dictionaries or word filters does not count. The zero value is ready for concurrent use.
type Counters struct {
	mu sync.Mutex
	// read has the size of each column of an inline rowset. Footers have the sizes in files.
	read map[Rowset]map[chunkID]int
}

// noColumn stands for a read that is not of one column.
const noColumn = -1

func (c *Counters) note(rs Rowset, id chunkID, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.read == nil {
		c.read = map[Rowset]map[chunkID]int{}
	}
	if c.read[rs] == nil {
		c.read[rs] = map[chunkID]int{}
	}
	c.read[rs][id] = bytes
}

// count notes that a column was read, into v if that is set.
func (u *Unit) count(c *column, v *vector.Vector) {
	counters, bytes := u.source.scan.Counters, 0
	if counters == nil {
		return
	}
	if v != nil && u.source.Inline() {
		bytes = len(v.Column().Data())
	}
	counters.note(u.Rowset(), chunkID{u.number, c.stored.UniqueID}, bytes)
}

// NoteExtent notes a chunk that was read without a Reader.
func (c *Counters) NoteExtent(rs Rowset, e parquet.Extent) {
	c.note(rs, chunkID{int32(e.Group), e.UniqueID}, 0)
}

// NoteInline notes an inline rowset that was decoded whole, without a Reader.
func (c *Counters) NoteInline(rs Rowset) { c.note(rs, chunkID{column: noColumn}, int(rs.Bytes)) }

// NoteColumns notes that all row groups of a file were read for some columns, of which the file may have none.
func (c *Counters) NoteColumns(rs Rowset, l parquet.Layout, columns []value.Column) {
	for _, e := range l.Extents {
		c.note(rs, chunkID{int32(e.Group), noColumn}, 0)
		if block.PlaceOf(columns, e.UniqueID) >= 0 {
			c.NoteExtent(rs, e)
		}
	}
}

// Layout is parquet.ReadLayout for a rowset's file.
func (c *Cache) Layout(ctx context.Context, rs Rowset) (parquet.Layout, error) {
	src := &source{Rowset: rs, scan: &Scan{cache: c}}
	l, err := cached(src, src.key(extentsKind, 0, 0), func() (parquet.Layout, int, error) {
		f := src.file(ctx)
		defer f.close()
		l, err := parquet.ReadLayout(f, rs.ParquetBytes())
		return l, 8*cap(l.Rows) + 32*cap(l.Extents), err
	})
	return l, src.failed(err)
}

// Count says how many of something were read, and how many were not.
type Count struct{ Read, Skipped int64 }

func (c *Count) add(read bool) {
	if read {
		c.Read++
	} else {
		c.Skipped++
	}
}

// Totals sum up Counters.
type Totals struct {
	// Rows are those of the units that were read, Bytes the stored size of the chunks.
	Rows, Bytes              int64
	Files, RowGroups, Inline Count
	// Partitions has the ids of those of which something was read.
	Partitions map[int64]bool
}

// Totals compares what was read with what some tablets have.
func (c *Counters) Totals(ctx context.Context, cache *Cache, tablets []*storage.Snapshot) (Totals, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	sum := Totals{Partitions: map[int64]bool{}}
	for _, t := range tablets {
		for _, stored := range t.Rowsets {
			rs := Rowset{t, stored}
			read := c.read[rs]
			switch {
			case rs.Rows == 0:
				continue
			case rs.Inline():
				sum.addInline(rs, read)
			default:
				l, err := cache.Layout(ctx, rs)
				if err := errors.Join(err, context.Cause(ctx)); err != nil {
					return sum, err
				}
				sum.addFile(l, read)
			}
			if read != nil {
				sum.Partitions[t.PartitionID] = true
			}
		}
	}
	return sum, nil
}

// Read sums up only what was read, and so needs no other file's footer. It leaves out a file whose footer fails.
func (c *Counters) Read(ctx context.Context, cache *Cache) (sum Totals) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for rs, read := range c.read {
		if rs.Inline() {
			sum.addInline(rs, read)
		} else if l, err := cache.Layout(ctx, rs); err == nil {
			sum.addFile(l, read)
		}
	}
	return sum
}

func (t *Totals) addInline(rs Rowset, read map[chunkID]int) {
	t.Inline.add(read != nil)
	if read != nil {
		t.Rows += rs.Rows
	}
	for _, bytes := range read {
		t.Bytes += int64(bytes)
	}
}

func (t *Totals) addFile(l parquet.Layout, read map[chunkID]int) {
	groups := make([]bool, len(l.Rows))
	for i := range groups {
		_, groups[i] = read[chunkID{int32(i), noColumn}]
	}
	for _, e := range l.Extents {
		if _, ok := read[chunkID{int32(e.Group), e.UniqueID}]; ok {
			groups[e.Group], t.Bytes = true, t.Bytes+e.To-e.From
		}
	}
	t.Files.add(slices.Contains(groups, true))
	for i, read := range groups {
		t.RowGroups.add(read)
		if read {
			t.Rows += l.Rows[i]
		}
	}
}
