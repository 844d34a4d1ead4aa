package exec

import (
	"context"
	"errors"
	"io"
	"sync"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fulltext"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
)

// candidate is a file of a relation, and what its word filters say of a search.
type candidate struct {
	storage.File
	filtered bool
	excluded []parquet.RowRange
}

// left is the number of rows that may be needed.
func (c *candidate) left() int64 {
	n := c.Rows
	for _, r := range c.excluded {
		n -= r.To - r.From
	}
	return n
}

// The engine spends time on each row group of a file, even on those that it skips. So the groups that
// filters leave are sifted here if they have at most siftBytes, and at most one in siftShare of the rows.
// More are better left to the engine, which has threads, and knows the statement's other conditions.
const (
	siftBytes = 32 << 20
	siftShare = 4
)

// addFiles adds files to a relation, of which only the rows that meet words are needed. words may be nil.
func (f *fragment) addFiles(ctx context.Context, in *duck.TableInput, files []storage.File, words *fulltext.Condition) {
	candidates := make([]candidate, len(files))
	var rows, left, leftBytes int64
	for i := range files {
		c := &candidates[i]
		if c.File = files[i]; words != nil && ctx.Err() == nil {
			f.search.consult(ctx, c, words)
		}
		if c.filtered {
			rows, left, leftBytes = rows+c.Rows, left+c.left(), leftBytes+c.left()*(c.RowBytes/c.Rows)
		}
	}
	for i := range candidates {
		switch c := &candidates[i]; {
		case c.filtered && c.left() == 0:
		case c.filtered && leftBytes <= siftBytes && left*siftShare <= rows:
			in.Rows = then(in.Rows, f.sift(ctx, c, in.Columns, words))
		default:
			scan := duck.File{
				Path: c.Path, Source: c.Source, Columns: c.Columns, Rows: c.Rows, RowBytes: c.RowBytes,
				Deleted: c.Deleted, Except: c.Dead, ExceptBy: rowfile.AddressColumns, Without: c.Without,
			}
			scan.Skip(c.excluded)
			in.Files = append(in.Files, scan)
		}
	}
}

// searchCache spares searches the footers of files. A search needs the filters of all files, but
// the far larger footers only of those in which it finds something.
type searchCache struct {
	filters fileCache[*parquet.WordFilters]
	footers fileCache[*parquet.Reader]
}

// consult asks a file's filters. If it cannot be read, the scan will say why.
func (s *searchCache) consult(ctx context.Context, c *candidate, words *fulltext.Condition) {
	file, err := filesum.Open(ctx, c.Path, c.Source)
	if err != nil {
		return
	}
	defer file.Close()
	filters, ok := s.filters.get(c.Path)
	if !ok {
		r, err := s.open(file, &c.File)
		switch {
		case errors.Is(err, parquet.ErrForeign):
			filters = &parquet.WordFilters{}
		case err != nil:
			return
		default:
			filters = r.WordFilters()
		}
		s.filters.put(c.Path, filters, filters.MemSize())
	}
	c.excluded = filters.Excluded(file, words)
	c.filtered = filters.Serve(words) && c.Rows > 0
}

func (s *searchCache) open(file io.ReaderAt, f *storage.File) (*parquet.Reader, error) {
	if r, ok := s.footers.get(f.Path); ok {
		return r.From(file), nil
	}
	r, err := parquet.Open(file, f.Bytes, f.Columns)
	if err == nil {
		s.footers.put(f.Path, r.From(nil), r.MemSize())
	}
	return r, err
}

// fileCache keeps something for each of some files, which never change under one path.
type fileCache[T any] struct {
	mu     sync.Mutex
	byPath map[string]cached[T]
	bytes  int
}

type cached[T any] struct {
	value T
	bytes int
}

const fileCacheBytes = 16 << 20

func (c *fileCache[T]) get(path string) (T, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry, ok := c.byPath[path]
	return entry.value, ok
}

// put evicts at random: searches go through all files in turn, which defeats an order by last use.
func (c *fileCache[T]) put(path string, value T, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byPath == nil {
		c.byPath = map[string]cached[T]{}
	}
	if _, known := c.byPath[path]; known || bytes > fileCacheBytes {
		return
	}
	c.bytes += bytes
	for other, old := range c.byPath {
		if c.bytes <= fileCacheBytes {
			break
		}
		delete(c.byPath, other)
		c.bytes -= old.bytes
	}
	c.byPath[path] = cached[T]{value, bytes}
}
