package tablescan

import (
	"context"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/internal/filesum"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// source reads a rowset for a scan, through the cache.
type source struct {
	Rowset
	scan   *Scan
	layout *layout
	// folds says that the tablet needs folding, listed how many of the rowset's units were not ruled out.
	folds  bool
	listed int
	// split says that the scan needs split documents of the file, which the engine cannot read.
	split bool
}

// Inline reports whether the rowset has no file.
func (r Rowset) Inline() bool { return r.Kind == rowset.Inline }

// failed is for the errors that leave the package.
func (s *source) failed(err error) error {
	switch {
	case err == nil:
		return nil
	case !s.Inline() && !s.Cold():
		err = fmt.Errorf("file %s: %w", s.Tablet.Store.Path(s.ID), err)
	}
	return &Error{s.TabletID, err}
}

func (s *source) key(k kind, unit, column int32) key {
	return key{rowset: s.Rowset.Rowset, kind: k, chunkID: chunkID{unit, column}}
}

// file is a rowset's file, which the first read opens. It belongs to one goroutine.
type file struct {
	ctx    context.Context
	source *source
	opened filesum.File
}

func (s *source) file(ctx context.Context) *file { return &file{ctx: ctx, source: s} }

func (f *file) open() error {
	if f.opened != nil {
		return nil
	}
	s := f.source
	stored := s.Tablet.Store.File(s.Rowset.Rowset)
	sums, err := cached(s, s.key(sumsKind, 0, 0), func() (filesum.Sums, int, error) {
		sums, err := stored.Source.Sums(f.ctx)
		return sums, len(sums.Blocks), err
	})
	if err == nil {
		f.opened, err = filesum.OpenWith(f.ctx, stored.Path, stored.Source, sums)
	}
	if remote, ok := f.opened.(*cold.File); ok {
		remote.Planned = true
	}
	return err
}

// ReadAt implements io.ReaderAt.
func (f *file) ReadAt(p []byte, at int64) (int, error) {
	if err := f.open(); err != nil {
		return 0, err
	}
	return f.opened.ReadAt(p, at)
}

func (f *file) close() {
	if f.opened != nil {
		f.opened.Close()
	}
}

type footerOf struct {
	source *source
	reader *parquet.Reader
}

// footer has no file to read from.
func (s *source) footer(ctx context.Context) (*parquet.Reader, error) {
	if last := s.scan.footer.Load(); last != nil && last.source == s {
		return last.reader, nil
	}
	r, err := cached(s, s.key(footerKind, 0, 0), func() (*parquet.Reader, int, error) {
		f := s.file(ctx)
		defer f.close()
		r, err := parquet.Open(f, s.ParquetBytes(), s.Tablet.Store.File(s.Rowset.Rowset).Columns)
		if err != nil {
			return nil, 0, err
		}
		return r.From(nil), r.MemSize(), nil
	})
	if err == nil {
		s.scan.footer.Store(&footerOf{s, r})
	}
	return r, err
}

// outline is the little that every scan needs of a footer. An inline rowset's is empty.
type outline struct {
	// ends has the position after each row group.
	ends  []int64
	paths []string
	words *parquet.WordFilters
}

func (s *source) outline(ctx context.Context) (outline, error) {
	if s.Inline() {
		return outline{}, nil
	}
	return cached(s, s.key(outlineKind, 0, 0), func() (outline, int, error) {
		r, err := s.footer(ctx)
		if err != nil {
			return outline{}, 0, err
		}
		o, end := outline{paths: r.Paths(), words: r.WordFilters()}, int64(0)
		for _, g := range r.Groups() {
			end += int64(g.Rows)
			o.ends = append(o.ends, end)
		}
		return o, 8*cap(o.ends) + 128*len(o.paths) + o.words.MemSize(), nil
	})
}

// withoutWords returns the row groups that lack the words of the scan.
func (s *source) withoutWords(ctx context.Context, filters *parquet.WordFilters) ([]parquet.RowRange, error) {
	if s.scan.Words == nil || filters == nil || !filters.Serve(s.scan.Words) {
		return nil, nil
	}
	f := s.file(ctx)
	defer f.close()
	if err := f.open(); err != nil {
		return nil, err
	}
	return filters.Excluded(indexFile{f}, s.scan.Words), nil
}

// inlineVector reads a column of an inline rowset. That fetches and checks all of the rowset's bytes,
// so it caches the scan's other columns too.
func (s *source) inlineVector(ctx context.Context, c *value.Column) (*vector.Vector, error) {
	cache := s.scan.cache
	found, ok := cache.get(s.key(vectorKind, 0, c.UniqueID)).(*vector.Vector)
	if ok {
		return found, nil
	}
	places := []int{block.PlaceOf(s.Columns, c.UniqueID)}
	for _, other := range s.layout.columns {
		if other.stored != nil && !s.folds && cache.get(s.key(vectorKind, 0, other.stored.UniqueID)) == nil {
			places = append(places, block.PlaceOf(s.Columns, other.stored.UniqueID))
		}
	}
	slices.Sort(places)
	places = slices.Compact(places)
	blocks, err := s.Tablet.InlineColumns(ctx, s.Rowset.Rowset, places)
	for i, b := range blocks {
		id, v := s.Columns[places[i]].UniqueID, vector.Plain(b.Col(0))
		cache.put(s.key(vectorKind, 0, id), s.Tablet.Handle(), v, v.MemSize())
		if id == c.UniqueID {
			found = v
		}
	}
	return found, err
}
