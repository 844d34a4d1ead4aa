package duck

import (
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"dorisgo/block/parquet"
)

// trace finds out which chunks of a file a query reads. DuckDB's own profile cannot tell.
type trace struct {
	extents []parquet.Extent
	note    func(parquet.Extent)
}

var lastTrace atomic.Uint64

// Trace has note called, when the query's Rows are closed, for each of the file's extents that the query
// has read. The file needs a Source. Only on Linux the reads are seen; elsewhere all extents count.
func (f *File) Trace(extents []parquet.Extent, note func(parquet.Extent)) {
	// Reads are watched by path, so a spelling of its own keeps this query's apart from those of others.
	dir, name := filepath.Split(f.Path)
	f.Path = dir + strings.NewReplacer("0", "./", "1", ".//").Replace(strconv.FormatUint(lastTrace.Add(1), 2)) + name
	f.trace = trace{extents, note}
}
