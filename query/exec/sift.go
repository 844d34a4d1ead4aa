package exec

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fulltext"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

// siftedTexts hold the texts of a row group, of megabytes, while some of its rows are picked.
var siftedTexts = sync.Pool{New: func() any { return new(block.Block) }}

// sift yields, as rows of cols, the live rows of a file that may meet words.
func (f *fragment) sift(ctx context.Context, c *candidate, cols []value.Column, words *fulltext.Condition) rowBlocks {
	return func(yield func(*block.Block, error) bool) {
		fail := func(err error) { yield(nil, f.blame(f.pins, fmt.Errorf("cannot read %s: %w", c.Path, err))) }
		file, err := filesum.Open(ctx, c.Path, c.Source)
		if err != nil {
			fail(err)
			return
		}
		defer file.Close()
		r, err := f.search.open(file, &c.File)
		if err != nil {
			fail(err)
			return
		}
		s, end := newSifter(r, c, cols, words), int64(0)
		for i, g := range r.Groups() {
			start := end
			end += int64(g.Rows)
			if slices.ContainsFunc(c.excluded, func(x parquet.RowRange) bool { return x.From <= start && start < x.To }) {
				continue
			}
			b, err := s.group(i, start)
			if err != nil {
				fail(err)
				return
			}
			f.profile.own.RowsRead += int64(g.Rows - b.Rows()) // the profile counts the others as they pass
			if err := context.Cause(ctx); err != nil {
				yield(nil, err)
				return
			}
			if b.Rows() > 0 && !yield(b, nil) {
				return
			}
		}
		f.profile.own.Files++
	}
}

// sifter reads the texts of a row group first, and its other columns only if a row needs them.
type sifter struct {
	r     *parquet.Reader
	file  *storage.File
	sieve *fulltext.Sieve
	// texts and others are the columns that are read of the file, wanted those of the result.
	texts, others, wanted []value.Column
}

func newSifter(r *parquet.Reader, c *candidate, cols []value.Column, words *fulltext.Condition) *sifter {
	s := &sifter{r: r, file: &c.File, wanted: cols}
	needed := slices.Concat(cols, block.Tested(c.Without))
	if c.Dead != nil {
		needed = append(needed, rowfile.AddressColumns...)
	}
	var ids []int32
	for _, col := range r.Stored(needed) {
		if col.Type.IsVar() && words.Mentions(col.UniqueID) {
			s.texts, ids = append(s.texts, col), append(ids, col.UniqueID)
		} else {
			s.others = append(s.others, col)
		}
	}
	s.sieve = fulltext.NewSieve(words, ids)
	return s
}

// group returns the rows of a group that begins at a position.
func (s *sifter) group(group int, position int64) (_ *block.Block, err error) {
	texts := siftedTexts.Get().(*block.Block)
	defer siftedTexts.Put(texts)
	texts.Reuse(value.Types(s.texts))
	if err := s.r.ReadGroup(texts, group, s.texts); err != nil {
		return nil, err
	}
	var rows []int32
	for row := range texts.Rows() {
		if !s.sieve.Passes(func(column int) []byte { return texts.Col(column).Raw(row) }) {
			continue
		}
		if _, deleted := slices.BinarySearch(s.file.Deleted, uint32(position)+uint32(row)); !deleted {
			rows = append(rows, int32(row))
		}
	}
	if rows == nil {
		return block.New(value.Types(s.wanted)), nil
	}
	others := block.New(value.Types(s.others))
	if err := s.r.ReadRows(others, group, s.others, rows); err != nil {
		return nil, err
	}
	have, b := slices.Concat(s.texts, s.others), texts.Gather(rows).Beside(others)
	if s.file.Dead != nil {
		b = withoutDead(b, s.file.Dead)
	}
	if len(s.file.Without) > 0 {
		if b, err = b.Without(have, s.file.Without); err != nil {
			return nil, err
		}
	}
	return b.Project(have, s.wanted)
}

// withoutDead leaves out the rows whose addresses dead has. They are the last columns of both.
func withoutDead(b, dead *block.Block) *block.Block {
	address := func(b *block.Block, row int) [2]int64 {
		return [2]int64{b.Col(b.NumCols() - 2).Int64(row), b.Col(b.NumCols() - 1).Int64(row)}
	}
	live := make(map[[2]int64]bool, b.Rows())
	for row := range b.Rows() {
		live[address(b, row)] = true
	}
	for row := range dead.Rows() {
		delete(live, address(dead, row))
	}
	return b.Gather(slices.DeleteFunc(b.SortPermutation(nil), func(row int32) bool { return !live[address(b, int(row))] }))
}
