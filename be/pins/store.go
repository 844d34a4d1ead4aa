package pins

import (
	"context"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/export"
)

// store is where files come from.
type store interface {
	storage.Publisher
	// files is export.Exporter.Files.
	files(ctx context.Context, req export.Request) ([]dataFile, error)
	// space is the size of all disks, and whether one is nearly full.
	space() (capacity int64, short bool)
}

// handle is an *export.Handle.
type handle interface {
	Open() (filesum.File, error)
	Retired() bool
	Release()
}

// file is a file with a handle, which its owner releases.
type file struct {
	handle      handle
	name        string
	rows, bytes int64
}

// dataFile is an export.File.
type dataFile struct {
	file
	// deletes has no handle if all rows are alive.
	deletes      file
	columns      []parquet.ColumnStats
	splitOffsets []int64
}

// describe is the file as frontends get it.
func (f *dataFile) describe(tabletID int64) *bepb.PinnedFile {
	out := &bepb.PinnedFile{TabletId: tabletID, Name: f.name, Rows: f.rows, Bytes: f.bytes, SplitOffsets: f.splitOffsets, Columns: make([]*bepb.ColumnStats, len(f.columns))}
	if d := f.deletes; d.handle != nil {
		out.Deletes = &bepb.PinnedDeletes{Name: d.name, Rows: d.rows, Bytes: d.bytes}
	}
	all := make([]bepb.ColumnStats, len(f.columns))
	for i := range f.columns {
		c, s := &f.columns[i], &all[i]
		s.UniqueId, s.Bytes, s.Lower, s.Upper = c.UniqueID, c.Bytes, c.Lower, c.Upper
		s.Nulls = &c.Nulls
		if c.NaNs >= 0 {
			s.Nans = &c.NaNs
		}
		out.Columns[i] = s
	}
	return out
}

// engine is the store of a backend.
type engine struct {
	*storage.Engine
	exporter *export.Exporter
}

func (e engine) files(ctx context.Context, req export.Request) ([]dataFile, error) {
	plain, err := e.exporter.Files(ctx, req)
	files := make([]dataFile, len(plain))
	for i, f := range plain {
		files[i] = dataFile{fileOf(f.Data), fileOf(f.Deletes), f.Columns, f.SplitOffsets}
	}
	return files, err
}

func fileOf(h *export.Handle) file {
	if h == nil {
		return file{}
	}
	return file{h, h.Name, h.Rows, h.Bytes}
}

// space calls a disk nearly full at twice the floor, so that pins go before loads are refused.
func (e engine) space() (capacity int64, short bool) {
	for _, d := range e.Disks() {
		capacity += int64(d.Total)
		short = short || d.Total > 0 && int64(d.Avail) < 2*e.MinFreeBytes()
	}
	return capacity, short
}
